#include "backup/format/upload_check.h"

#include <fmt/core.h>

#include <algorithm>

#include "storage/segment/content_hash.h"

namespace walrus::backup {
namespace {

constexpr std::size_t kReadsAtOnce = 32;
constexpr std::size_t kKeptSharedObjects = 8;

Status check_block(const SharedBytes& bytes, const Block& before, const Block& block) {
  WALRUS_ASSIGN(const auto batches, batches_in(bytes, before.end, block.end, SIZE_MAX));
  std::uint64_t hash = before.hash;
  for (const SharedBytes& batch : batches) {
    WALRUS_ASSIGN(const storage::BatchHeader header, storage::check_batch(batch.view()));
    hash = storage::extend_hash(hash, header);
  }
  return hash == block.hash ? Status()
                            : fail(ErrorCode::kCorrupt, fmt::format("other records from offset {} on", before.end));
}

Result<SharedBytes> part_of(const SharedBytes& object, const Extent& extent) {
  if (extent.position + extent.size > object.size()) return fail(ErrorCode::kCorrupt, extent.key + " is too short");
  return object.slice(extent.position, extent.size);
}

}  // namespace

io::Flow<Status> UploadCheck::check(const metadata::Snapshot& state, std::vector<std::string>& faults) {
  const auto add_fault = [&faults](const Segment& each) {
    faults.push_back(fmt::format("topic {} segment {}: {}", each.partition->name(), each.segment->id(),
                                 each.outcome.error().message()));
  };
  std::vector<Segment> segments;
  for (const auto& partition : state.topics()) {
    for (const auto& segment : partition.segments()) {
      if (!segment.has_upload()) continue;
      const Extent index = Extent::index_of(segment.upload());
      if (checked_.emplace(index.key, index.position).second) {
        segments.push_back({&partition, &segment});
      } else if (const Status outcome = earlier_outcome(index); !outcome) {
        add_fault({&partition, &segment, outcome});
      }
    }
  }
  // Segments that share an object have the same nonce, so this makes them adjacent.
  std::ranges::sort(segments, {}, [](const Segment& each) { return each.segment->upload().nonce(); });
  for (std::size_t first = 0; first < segments.size(); first += kReadsAtOnce) {
    const std::span some = std::span(segments).subspan(first, std::min(kReadsAtOnce, segments.size() - first));
    WALRUS_CO_TRY(co_await check_indexes(some));
    if (reads_records_) WALRUS_CO_TRY(co_await check_producers(some));
  }
  WALRUS_CO_TRY(co_await check_blocks());
  for (const Segment& each : segments) {
    if (each.outcome) continue;
    const Extent index = Extent::index_of(each.segment->upload());
    damaged_.emplace(Place(index.key, index.position), each.outcome.error());
    add_fault(each);
  }
  co_return Status();
}

Status UploadCheck::earlier_outcome(const Extent& extent) const {
  const auto found = damaged_.find({extent.key, extent.position});
  if (found == damaged_.end()) return {};
  return fail(found->second);
}

io::Flow<Status> UploadCheck::check_indexes(std::span<Segment> segments) {
  std::vector<Extent> extents;
  for (const Segment& each : segments) extents.push_back(Extent::index_of(each.segment->upload()));
  const auto found = co_await read(std::move(extents));
  for (std::size_t i = 0; i < segments.size(); ++i) {
    if (!found[i] && !is_fault_of_object(found[i].error())) co_return fail(found[i].error());
    Segment& each = segments[i];
    const metadata::Upload& upload = each.segment->upload();
    const Result<UploadIndex> index = found[i] ? read_index(upload, *found[i]) : fail(found[i].error());
    each.outcome = index ? note_needs(upload, *index) : fail(index.error());
    if (upload.end() == each.segment->base()) continue;  // only its producers are needed
    for (std::size_t n = 0; reads_records_ && each.outcome && n < index->size(); ++n) {
      const Extent extent = (*index)[n].extent(upload);
      if (!checked_.emplace(extent.key, extent.position).second) {
        each.outcome = earlier_outcome(extent);  // successive uploads of an open segment share blocks
        continue;
      }
      due_.push_back({&each, n > 0 ? (*index)[n - 1] : Block{.end = Offset(each.segment->base())}, (*index)[n]});
      if (due_.size() == kReadsAtOnce) WALRUS_CO_TRY(co_await check_blocks());
    }
  }
  co_return Status();
}

io::Flow<Status> UploadCheck::check_producers(std::span<Segment> segments) {
  std::vector<Segment*> due;
  std::vector<Extent> extents;
  for (Segment& each : segments) {
    if (!each.outcome || each.segment->upload().producers_bytes() == 0) continue;
    due.push_back(&each);
    extents.push_back(Extent::producers_of(each.segment->upload()));
  }
  const auto found = co_await read(std::move(extents));
  for (std::size_t i = 0; i < due.size(); ++i) {
    if (found[i]) continue;
    if (!is_fault_of_object(found[i].error())) co_return fail(found[i].error());
    due[i]->outcome = fail(ErrorCode::kCorrupt, "its producer snapshot: " + found[i].error().detail);
  }
  co_return Status();
}

Status UploadCheck::note_needs(const metadata::Upload& upload, const UploadIndex& index) {
  for (const std::string& key : index.keys(upload)) {
    const auto listed = objects_.find(key);
    if (listed == objects_.end()) return fail(ErrorCode::kNotFound, key);
    listed->second = true;
  }
  return {};
}

io::Flow<Status> UploadCheck::check_blocks() {
  const std::vector<DueBlock> due = std::exchange(due_, {});
  std::vector<Extent> extents;
  extents.reserve(due.size());
  for (const DueBlock& each : due) extents.push_back(each.block.extent(each.of->segment->upload()));
  const auto found = co_await read(std::move(extents));
  for (std::size_t i = 0; i < due.size(); ++i) {
    if (!found[i] && !is_fault_of_object(found[i].error())) co_return fail(found[i].error());
    const Status sound = found[i] ? check_block(*found[i], due[i].before, due[i].block) : fail(found[i].error());
    if (sound) {
      bytes_read_ += found[i]->size();
    } else {
      const Extent extent = due[i].block.extent(due[i].of->segment->upload());
      damaged_.emplace(Place(extent.key, extent.position), sound.error());
    }
    if (due[i].of->outcome) due[i].of->outcome = sound;
  }
  co_return Status();
}

io::Flow<std::vector<Result<SharedBytes>>> UploadCheck::read(std::vector<Extent> extents) {
  using object_store::Request;
  if (shared_.size() > kKeptSharedObjects) shared_.clear();
  const auto is_shared = [](const Extent& extent) { return DataName::parse(extent.key)->shared(); };
  std::vector<Request> requests;
  std::vector<std::size_t> request_of;  // for each extent; unused where shared_ has its object
  for (const Extent& extent : extents) {
    const auto same = is_shared(extent) ? std::ranges::find(requests, extent.key, &Request::key) : requests.end();
    request_of.push_back(static_cast<std::size_t>(same - requests.begin()));
    if (same != requests.end() || shared_.contains(extent.key)) continue;
    requests.push_back({.kind = Request::Kind::kGet,
                        .key = extent.key,
                        .position = is_shared(extent) ? 0 : extent.position,
                        .size = is_shared(extent) ? 0 : extent.size});
  }
  const auto responses = co_await io::gather<Result<object_store::Response>>(
      requests.size(), [&](std::size_t i, auto done) { bucket_.submit(requests[i], std::move(done)); });
  std::vector<Result<SharedBytes>> results;
  for (std::size_t i = 0; i < extents.size(); ++i) {
    const Extent& extent = extents[i];
    const auto kept = shared_.find(extent.key);
    const auto response =
        kept != shared_.end() ? object_store::Response{.body = kept->second} : responses[request_of[i]];
    Result<SharedBytes> bytes = response ? Result<SharedBytes>(response->body) : fail(response.error());
    if (bytes && is_shared(extent)) bytes = part_of(shared_[extent.key] = *bytes, extent);
    const Status sound = bytes ? check_extent(extent, bytes->view()) : Status();
    results.push_back(sound ? bytes : fail(sound.error()));
  }
  co_return results;
}

}  // namespace walrus::backup
