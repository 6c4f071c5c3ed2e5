#include "backup/service/upload_repair.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "backup/format/damage_notes.h"
#include "backup/service/index_rebuild.h"
#include "backup/service/read_back.h"
#include "base/code_probe.h"
#include "base/log.h"
#include "metadata/state/backup/backup_claims.h"
#include "metadata/state/backup/lost_records.h"
#include "storage/record_batch.h"

namespace walrus::backup {
namespace {

using Verdict = UploadVerdict::Kind;

class UploadRepair {
 public:
  UploadRepair(const Context& context, PartitionId partition, metadata::SegmentInfo segment, io::RateLimit* limit)
      : context_(context), partition_(partition), segment_(std::move(segment)), limit_(limit) {}

  io::Flow<Result<UploadVerdict>> run(Offset from) {
    std::optional<Offset> rewritten;
    for (;;) {
      WALRUS_CO_ASSIGN(const auto damage,
                       co_await find_damage(context_, segment_, from, segment_.uploaded_end(), limit_));
      if (!damage) co_return verdict_;
      WALRUS_CO_TRY(co_await refresh());
      if (segment_.remote() && !damage->index && verdict_.kind == Verdict::kIntact) {
        const Status rebuilt = co_await rewrite_index(*damage);
        if (rebuilt) continue;
        if (!is_damage(rebuilt.error()) && rebuilt.error().code != ErrorCode::kRefused) co_return fail(rebuilt.error());
      }
      if (segment_.remote()) {
        if (damage->from == damage->to) co_return verdict_;  // a leader does without the producer snapshot
        WALRUS_CO_TRY(co_await report_lost(*damage));
        if (damage->to >= segment_.end) co_return verdict_;
        from = damage->to;
        continue;
      }
      if (verdict_.kind == Verdict::kIntact) ++context_.counters.damaged_uploads;
      // The next search reads the rewritten block again.
      bool is_rewritten = false;
      if (std::exchange(rewritten, damage->from) != damage->from) is_rewritten = co_await rewrite_object(*damage);
      if (!is_rewritten) {
        WALRUS_CO_TRY(co_await give_up(*damage));
        co_return UploadVerdict{Verdict::kGivenUp};
      }
      verdict_.kind = Verdict::kRepaired;
      from = damage->from;
    }
  }

 private:
  /// The objects of an upload that was replaced or trimmed meanwhile may have been swept.
  io::Flow<Status> refresh() {
    WALRUS_CO_TRY(co_await context_.barrier());
    view_ = context_.metadata.view();
    const metadata::PartitionPtr partition = view_->find_partition(partition_);
    const metadata::SegmentInfo* const now = partition ? partition->segments.find(segment_.id) : nullptr;
    if (now == nullptr || !now->upload || now->upload->recorded() != segment_.upload->recorded()) {
      co_return fail(ErrorCode::kConflict);
    }
    segment_ = *now;
    name_ = partition->name;
    start_ = partition->start();
    co_return Status();
  }

  /// False if the object cannot be written as it was.
  io::Flow<bool> rewrite_object(const UploadDamage& damage) {
    const metadata::Upload& upload = *segment_.upload;
    if (!damage.index || damage.from == damage.to || !may_rewrite()) co_return false;
    const UploadIndex& index = *damage.index;
    std::size_t i = index.find(damage.from);
    if (index[i].number == 0) co_return false;  // the object has the records of other partitions, too
    const std::string key = index[i].extent(upload).key;
    while (i > 0 && index[i].position > 0) --i;
    std::string object;
    for (; i < index.size() && index[i].extent(upload).key == key; ++i) {
      const Extent extent = index[i].extent(upload);
      if (extent.position != object.size()) co_return false;
      const Offset from = i > 0 ? index[i - 1].end : segment_.base;
      if (!co_await append_records(from, index[i].end, object)) co_return false;
      if (!check_extent(extent, std::string_view(object).substr(extent.position))) co_return false;
    }
    const std::size_t size = object.size();
    if (!co_await context_.bucket.put(key, std::move(object))) co_return false;
    context_.counters.uploaded_bytes += size;
    code_probe<"a damaged object of the bucket is written again">();
    log::warn("bucket: an object of topic {} was missing or damaged, and is written again ({})", name_,
              damage.error.message());
    co_return true;
  }

  /// The producer snapshot behind the index is lost with it, so the segment also gets an upload that has none.
  io::Flow<Status> rewrite_index(const UploadDamage& damage) {
    if (!may_rewrite() || segment_.upload->has_shared()) co_return fail(ErrorCode::kRefused);
    WALRUS_CO_ASSIGN(const std::string index, co_await rebuild_index(context_.bucket, segment_));
    WALRUS_CO_TRY(co_await context_.bucket.put(DataName::index_of(*segment_.upload).key(), index));
    ++context_.counters.damaged_uploads;
    verdict_.kind = Verdict::kRepaired;
    log::warn("bucket: an index of topic {} was missing or damaged, and is written again ({})", name_,
              damage.error.message());
    if (segment_.upload->producers_bytes() == 0) co_return Status();
    co_await note(damage);
    metadata::ChangeBackup change;
    metadata::Upload& upload = *change.mutable_upload() = *segment_.upload;
    upload.set_version(view_->version());
    upload.set_nonce(metadata::unique_random(context_.loop));
    upload.clear_producers_bytes();
    upload.clear_producers_crc();
    if (upload.partition() != partition_.value()) {
      co_return Status();  // the objects are those of a restored topic's original
    }
    if (co_await context_.bucket.put(DataName::index_of(upload).key(), index)) (void)co_await context_.propose(change);
    co_return Status();
  }

  bool may_rewrite() const {
    return may_write_objects(context_, *view_) && segment_.upload->timeline() == view_->backup().state.timeline();
  }

  io::Flow<Status> append_records(Offset from, Offset to, std::string& object) {
    while (from < to) {
      WALRUS_CO_ASSIGN(const storage::Batches batches,
                       co_await io::completion<Result<storage::Batches>>([&](auto done) {
                         context_.read_records({partition_, segment_.id}, from, std::move(done));
                       }));
      for (std::size_t i = 0; i < batches.size() && from < to; ++i) {
        WALRUS_CO_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(batches[i].view()));
        object.append(batches[i].view());
        from = header.end_offset();
      }
    }
    co_return Status();
  }

  io::Flow<Status> give_up(const UploadDamage& damage) {
    if (!may_write_objects(context_, *view_)) co_return fail(ErrorCode::kConflict);
    co_await note(damage);
    metadata::ChangeBackup change;
    metadata::Upload& nothing = *change.mutable_upload();
    nothing.set_timeline(view_->backup().state.timeline());
    nothing.set_partition(partition_.value());
    nothing.set_segment(segment_.id.value());
    nothing.set_version(view_->version());
    nothing.set_end(segment_.base.value());
    WALRUS_CO_TRY(co_await context_.propose(change));
    log::warn("bucket: an object of topic {} is missing or damaged, so segment {} is uploaded again ({})", name_,
              segment_.id, damage.error.message());
    co_return Status();
  }

  io::Flow<Status> report_lost(const UploadDamage& damage) {
    if (damage.to <= start_) co_return Status();  // nobody reads trimmed records
    const bool is_first = verdict_.kind != Verdict::kLost;
    verdict_ = {Verdict::kLost, is_first ? std::max(damage.from, start_) : verdict_.from, damage.to};
    const metadata::LostRecords* const known = lost_records_of(*view_, *view_->find_partition(partition_));
    co_await note(damage);
    if (known != nullptr && Offset(known->from()) <= verdict_.from && damage.to <= Offset(known->to())) {
      co_return Status();
    }
    if (is_first) {
      ++context_.counters.damaged_uploads;
      log::error("bucket: records of topic {} from offset {} on cannot be read, and no node has them ({})", name_,
                 verdict_.from, damage.error.message());
    }
    if (!view_->has(metadata::Feature::kCheckedUploads)) co_return Status();
    metadata::ChangeBackup change;
    change.mutable_lost()->set_partition(partition_.value());
    change.mutable_lost()->set_from(verdict_.from.value());
    change.mutable_lost()->set_to(damage.to.value());
    const auto reported = co_await context_.propose(change);
    co_return reported || reported.error().code == ErrorCode::kConflict ? Status() : fail(reported.error());
  }

  io::Flow<> note(const UploadDamage& damage) {
    if (!may_write_objects(context_, *view_) || std::exchange(noted_, damage.version) == damage.version) co_return;
    const metadata::Upload& upload = *segment_.upload;
    const DamageNote name{view_->backup().state.timeline(), upload.partition(), upload.segment(), damage.version,
                          upload.version()};
    co_await write_damage_note(context_.bucket, name);
  }

  const Context& context_;
  const PartitionId partition_;
  metadata::SegmentInfo segment_;
  io::RateLimit* const limit_;
  UploadVerdict verdict_;
  std::optional<std::uint64_t> noted_;
  // Set by refresh().
  metadata::ViewPtr view_;
  std::string name_;
  Offset start_;
};

}  // namespace

io::Flow<Result<UploadVerdict>> check_upload(const Context& context, PartitionId partition,
                                             metadata::SegmentInfo segment, Offset from, io::RateLimit* limit) {
  if (!segment.upload || segment.upload->objects() == 0) co_return UploadVerdict();
  UploadRepair repair(context, partition, std::move(segment), limit);
  co_return co_await repair.run(from);
}

bool may_write_objects(const Context& context, const metadata::View& view) {
  const metadata::BackupState& state = view.backup().state;
  return !state.drill() && !context.options.only_reads && state.location() == context.options.location &&
         metadata::reaches_bucket(view, context.options.self);
}

}  // namespace walrus::backup
