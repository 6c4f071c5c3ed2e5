#include "storage/damage_marks.h"

#include <fmt/core.h>

#include "base/log.h"
#include "storage/layout.h"

namespace walrus::storage {

std::string DamageMarks::path_of(SegmentKey key) const {
  return fmt::format("{}/{}-{}.log", directory_, key.partition.value(), key.segment.value());
}

std::vector<SegmentKey> DamageMarks::list() const {
  std::vector<SegmentKey> keys;
  if (disk_ == nullptr) return keys;
  for (const std::string& name : disk_->list(directory_).value_or(std::vector<std::string>())) {
    const std::size_t dash = name.find('-');
    const auto partition = layout::parse_topic(name.substr(0, dash));
    const auto segment = layout::parse_segment(name.substr(dash + 1));
    if (partition && segment) keys.push_back({PartitionId(*partition), SegmentId(*segment)});
  }
  return keys;
}

void DamageMarks::add(SegmentKey key) const {
  if (disk_ == nullptr) return;
  const auto create = [&]() -> Status {
    WALRUS_TRY(disk_->make_durable_directories(directory_));
    WALRUS_TRY(disk_->open(path_of(key), {.mode = io::OpenOptions::Mode::kCreate}, nullptr));
    return disk_->sync_directory(directory_);
  };
  if (const Status created = create(); !created) {
    log::warn("scrub: a restart will forget the damage: {}", created.error().message());
  }
}

void DamageMarks::remove(SegmentKey key) const {
  if (disk_ != nullptr) (void)disk_->remove(path_of(key));
}

}  // namespace walrus::storage
