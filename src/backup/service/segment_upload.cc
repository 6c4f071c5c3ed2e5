#include "backup/service/segment_upload.h"

#include <algorithm>

#include "base/crc32c.h"
#include "metadata/state/backup/backup_claims.h"
#include "storage/segment/content_hash.h"

namespace walrus::backup {
namespace {

constexpr std::size_t kObjectBytes = 4 * kBlockBytes;
constexpr std::size_t kUploadReadBytes = kBlockBytes / 2;
/// A request costs about as much as storing this many bytes for the usual time that checkpoints are kept.
constexpr std::uint64_t kBytesOfARequest = kBlockBytes;
constexpr int kPutAttempts = 3;
constexpr auto kPutPause = std::chrono::milliseconds(500);

}  // namespace

void add_to_blocks(std::vector<Block>& blocks, const DataName& object, std::size_t position,
                   const storage::BatchHeader& header, std::string_view batch) {
  if (position == 0 || blocks.back().size >= kBlockBytes) {
    blocks.push_back({.hash = blocks.empty() ? 0 : blocks.back().hash,
                      .version = object.version,
                      .nonce = object.nonce,
                      .number = static_cast<std::uint32_t>(object.number),
                      .position = static_cast<std::uint32_t>(position)});
  }
  Block& block = blocks.back();
  block.end = header.end_offset();
  block.latest_ms = std::max(block.latest_ms, header.max_timestamp_ms);
  block.hash = storage::extend_hash(block.hash, header);
  block.size += header.size;
  block.crc = crc32c(batch, block.crc);
  block.last_batch_crc = header.crc;
}

SegmentUpload::SegmentUpload(const Context& context, io::RateLimit& limit, PartitionId partition,
                             metadata::SegmentInfo segment, Offset end, Read read, SharedBytes index)
    : context_(context),
      limit_(limit),
      segment_(std::move(segment)),
      end_(end),
      read_(std::move(read)),
      index_(std::move(index)) {
  const metadata::ViewPtr view = context.metadata.view();
  upload_.set_timeline(view->backup().state.timeline());
  upload_.set_partition(partition.value());
  upload_.set_segment(segment_.id.value());
  upload_.set_version(view->version());
  upload_.set_nonce(metadata::unique_random(context.loop));
}

void SegmentUpload::add_producers(std::string snapshot) {
  producers_ = std::move(snapshot);
  upload_.set_producers_bytes(static_cast<std::uint32_t>(producers_.size()));
  upload_.set_producers_crc(crc32c(producers_));
}

io::Flow<Result<std::optional<Tail>>> SegmentUpload::read_tail() {
  WALRUS_CO_TRY(co_await resume(SmallObjects::kKeep));
  while (next() < end_) {
    WALRUS_CO_ASSIGN(const auto batches, co_await read(next(), kUploadReadBytes));
    for (std::size_t i = 0; i < batches.size() && next() < end_; ++i) {
      if (object_.size() + batches[i].size() >= kBlockBytes) co_return std::nullopt;
      WALRUS_CO_TRY(add(batches[i].view()));
    }
  }
  if (object_.empty()) co_return std::nullopt;
  blocks_.back().number = 0;
  add_up_blocks();
  // A tail that grows by `pace` with each upload has been rewritten for size^2 / (2 * pace) bytes in all. Once that
  // costs more than a request, the tail gets an object of its own.
  const std::uint64_t before = segment_.upload ? segment_.upload->bytes() : 0;
  const std::uint64_t pace = upload_.bytes() - std::min(upload_.bytes(), before);
  if (object_.size() * object_.size() > 2 * pace * kBytesOfARequest) co_return std::nullopt;
  co_await io::delay(context_.loop, limit_.charge(object_.size(), context_.loop.now()));
  const metadata::ViewPtr view = context_.metadata.view();
  upload_.mutable_shared()->set_passed_ms(view->backup().state.passed_ms());
  if (view->has(metadata::Feature::kCheckedUploads)) upload_.mutable_shared()->set_block_bytes(blocks_.back().size);
  co_return Tail{upload_, std::move(blocks_), std::move(object_), std::move(producers_)};
}

io::Flow<Status> SegmentUpload::run() {
  const Status written = co_await write_records();
  if (written) co_return co_await record();
  // Delete what was written. The sweep could prove it dead only after a later attempt has succeeded, which never
  // happens with a damaged replica.
  std::vector<std::string> keys;
  for (auto name = DataName::index_of(upload_); ++name.number < object_number_;) keys.push_back(name.key());
  (void)co_await context_.bucket.remove(std::move(keys));
  co_return written;
}

io::Flow<Status> SegmentUpload::write_records() {
  WALRUS_CO_TRY(co_await resume(SmallObjects::kMerge));
  const bool resumed = !blocks_.empty();
  WALRUS_CO_TRY(co_await copy());
  // A restore cuts a segment without reading it, so a restored segment has the hash of a longer content, or none.
  const auto differs = [this] {
    return segment_.sealed() && !segment_.remote() && segment_.hash != 0 && blocks_.back().hash != segment_.hash;
  };
  if (differs() && resumed) {
    blocks_.clear();
    WALRUS_CO_TRY(co_await copy());
  }
  if (differs()) co_return fail(ErrorCode::kCorrupt, "the replica differs from what was sealed");
  co_return Status();
}

io::Flow<Result<storage::Batches>> SegmentUpload::read(Offset from, std::size_t max_bytes) {
  co_return co_await io::completion<Result<storage::Batches>>(
      [&](auto done) { read_(from, max_bytes, std::move(done)); });
}

/// Takes over those blocks of the recorded upload that are worth keeping.
io::Flow<Status> SegmentUpload::resume(SmallObjects small) {
  blocks_.clear();
  object_.clear();
  if (segment_.remote() || segment_.uploaded_end() <= segment_.base) co_return Status();
  const metadata::Upload& recorded = *segment_.upload;
  // A restored or recalled segment may have its objects in another folder.
  const bool is_own = DataName::folder_of(recorded) == DataName::folder_of(upload_);
  const bool adds_only_producers = !segment_.sealed() && segment_.uploaded_end() == end_ && !producers_.empty();
  const bool continues = adds_only_producers || segment_.uploaded_end() < end_ ||
                         (segment_.uploaded_end() == end_ && recorded.has_shared());
  if (!is_own || !continues || own_objects(recorded) == 0) co_return Status();
  if (!check_extent(Extent::index_of(recorded), index_.view())) {
    const auto bytes = co_await download(context_.bucket, Extent::index_of(recorded));
    if (!bytes) co_return is_damage(bytes.error()) ? Status() : fail(bytes.error());
    index_ = *bytes;
  }
  const UploadIndex index(index_);
  for (std::size_t i = 0; i < index.size() && index[i].number != 0; ++i) blocks_.push_back(index[i]);
  if (next() > end_ || (next() == end_ && !adds_only_producers)) blocks_.clear();  // a restore has cut the segment
  // A slow partition would get a tiny object at each checkpoint. Such objects are merged so that their sizes double.
  while (small == SmallObjects::kMerge && !blocks_.empty() && blocks_.back().position == 0 &&
         blocks_.back().size < kBlockBytes) {
    const Offset base = blocks_.size() > 1 ? blocks_[blocks_.size() - 2].end : segment_.base;
    if (next() - base > 2 * (end_ - next())) break;
    blocks_.pop_back();
  }
  if (blocks_.empty()) co_return Status();
  // With a weaker fsync policy, records may have been lost and their offsets given again.
  WALRUS_CO_ASSIGN(const auto last, co_await read(Offset(next().value() - 1), 1));
  WALRUS_CO_ASSIGN(const auto header, storage::parse_batch_header(last.front().view()));
  if (header.end_offset() != next() || header.crc != blocks_.back().last_batch_crc) blocks_.clear();
  co_return Status();
}

io::Flow<Status> SegmentUpload::copy() {
  while (next() < end_) {
    WALRUS_CO_ASSIGN(const auto batches, co_await read(next(), kUploadReadBytes));
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < batches.size() && next() < end_; ++i) {
      WALRUS_CO_TRY(add(batches[i].view()));
      bytes += batches[i].size();
      const bool full = object_.size() >= kObjectBytes && blocks_.back().size >= kBlockBytes;
      if (full || next() == end_) WALRUS_CO_TRY(co_await put(object_number_++, std::exchange(object_, {})));
    }
    co_await io::delay(context_.loop, limit_.charge(bytes, context_.loop.now()));
  }
  co_return Status();
}

Status SegmentUpload::add(std::string_view batch) {
  WALRUS_ASSIGN(const storage::BatchHeader header, storage::check_batch(batch));
  if (header.base_offset != next() || header.end_offset() > end_) {
    return fail(ErrorCode::kCorrupt, "a batch does not follow the previous one");
  }
  if (!blocks_.empty() && blocks_.back().size >= kBlockBytes) object_.reserve(kObjectBytes + kBlockBytes);
  DataName name = DataName::index_of(upload_);
  name.number = object_number_;
  add_to_blocks(blocks_, name, object_.size(), header, batch);
  object_.append(batch);
  return {};
}

/// Tries again, since a failure would waste all earlier objects of the upload.
io::Flow<Status> SegmentUpload::put(std::uint32_t number, std::string bytes) {
  DataName name = DataName::index_of(upload_);
  name.number = number;
  const object_store::Request request{
      .kind = object_store::Request::Kind::kPut, .key = name.key(), .body = SharedBytes(std::move(bytes))};
  for (int attempts = 1;; ++attempts) {
    const auto written = co_await context_.bucket.call(request);
    if (written) break;
    if (attempts == kPutAttempts) co_return fail(written.error());
    co_await io::delay(context_.loop, kPutPause);
  }
  context_.counters.uploaded_bytes += request.body.size();
  co_return Status();
}

void SegmentUpload::add_up_blocks() {
  upload_.set_end(end_.value());
  upload_.set_hash(segment_.sealed() || blocks_.empty() ? segment_.hash : blocks_.back().hash);
  upload_.set_objects(1);
  upload_.clear_bytes();
  upload_.clear_latest_ms();
  for (const Block& block : blocks_) {
    if (block.number != 0 && block.position == 0) upload_.set_objects(upload_.objects() + 1);
    upload_.set_bytes(upload_.bytes() + block.size);
    upload_.set_latest_ms(std::max(upload_.latest_ms(), block.latest_ms));
  }
}

io::Flow<Status> SegmentUpload::record() {
  add_up_blocks();
  index_ = SharedBytes(UploadIndex::encode(blocks_));
  upload_.set_index_bytes(static_cast<std::uint32_t>(index_.size()));
  upload_.set_index_crc(crc32c(index_.view()));
  WALRUS_CO_TRY(co_await put(0, std::string(index_.view()) + producers_));
  metadata::ChangeBackup change;
  *change.mutable_upload() = upload_;
  WALRUS_CO_TRY(co_await context_.propose(std::move(change)));
  co_return Status();
}

}  // namespace walrus::backup
