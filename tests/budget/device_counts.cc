#include "tests/budget/device_counts.h"

#include <fmt/core.h>

#include <array>
#include <chrono>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <sstream>
#include <stdexcept>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/memory_pools.h"
#include "io/disk_scheduler.h"
#include "storage/copy_backlog.h"
#include "storage/record_batch.h"
#include "storage/shard_store.h"
#include "tests/budget/budget_file.h"
#include "tests/budget/memory_disk.h"
#include "tests/fakes/sim_volume.h"

namespace walrus::budget {
namespace {

using namespace std::chrono_literals;

/// Bytes written and bytes read for each byte of the load, and operations for each MB of it.
using DeviceCosts = std::array<double, 3>;
constexpr Margin kDeviceMargin{.share = 0.05, .absolute = 0.005};
constexpr std::uint64_t kMb = 1'000'000;

void require(bool holds, const char* what) {
  if (!holds) throw std::runtime_error(what);
}

/// A node that leads `partitions` segments, whose batches have `records` records of 1 KiB.
class Node {
 public:
  Node(std::size_t partitions, std::size_t records, bool is_read, std::uint32_t shards = 1) {
    if (!is_read) volume_.discard_content();
    storage::BatchBuilder builder;
    for (std::size_t i = 0; i < records; ++i) builder.add(std::string(1'024, 'x'), 1);
    batch_ = builder.finish(Offset(0));
    const storage::EngineOptions engine{.read_ahead_bytes = kLargestMemory.read_ahead,
                                        .scheduler = std::make_shared<io::DiskScheduler>()};
    for (std::uint32_t shard = 0; shard < shards; ++shard) {
      stores_.push_back(storage::open_shard_store(volume_, loop_, {"/node", shard, engine}).value());
      stores_.back()->enable_wal_bypass();
    }
    for (std::size_t i = 0; i < partitions; ++i) {
      segments_.push_back(stores_[i % shards]->open_segment({PartitionId(i + 1), SegmentId(0)}, Offset(0)).value());
      segments_.back()->expect_readers();
    }
    positions_.resize(partitions);
  }

  void set_limits(testing_fakes::VolumeLimits limits) { volume_.set_limits(limits); }

  /// Appends to the partitions in turn, in a burst after each `pause`.
  std::uint64_t write_paced(std::uint64_t bytes_per_second, io::Duration time, io::Duration pause = 10ms) {
    std::uint64_t bytes = 0;
    for (std::uint64_t burst = 1; burst <= static_cast<std::uint64_t>(time / pause); ++burst) {
      while (bytes < bytes_per_second / (1s / pause) * burst) bytes += append(*segments_[next_++ % segments_.size()]);
      world_.run_for(pause);
    }
    return bytes;
  }

  /// Keeps so many batches of each partition in flight.
  std::uint64_t write_at_full_speed(std::uint64_t batches, io::Duration time) {
    const std::uint64_t records = storage::parse_batch_header(batch_)->records;
    std::uint64_t bytes = 0;
    for (const io::TimePoint end = world_.now() + time; world_.now() < end; world_.run_for(200us)) {
      if (!stores_.front()->writable()) continue;
      for (storage::Segment* const segment : segments_) {
        while (segment->end() - segment->durable_end() < batches * records) bytes += append(*segment);
      }
    }
    return bytes;
  }

  /// Each of the `producers` sends five batches to each partition, 2 ms after its last ones have become durable.
  std::uint64_t write_in_windows(std::size_t producers, io::Duration time) {
    windows_.resize(producers);
    std::uint64_t bytes = 0;
    for (const io::TimePoint end = world_.now() + time; world_.now() < end; world_.run_for(200us)) {
      for (Window& window : windows_) {
        for (std::size_t i = 0; i < window.ends.size(); ++i) {
          if (segments_[i]->durable_end() < window.ends[i]) window.next_at = world_.now() + 2ms;
        }
        if (world_.now() < window.next_at) continue;
        window.ends.clear();
        for (storage::Segment* const segment : segments_) {
          for (int batch = 0; batch < 5; ++batch) bytes += append(*segment);
          window.ends.push_back(segment->end());
        }
      }
    }
    return bytes;
  }

  /// As repair does, but without reading it back.
  std::uint64_t copy(std::uint64_t total_bytes) {
    storage::Segment& segment = *segments_.front();
    segment.set_copied_by(io::DiskClass::kRepair);
    while (segment.bytes() < total_bytes) {
      for (std::uint64_t chunk = batch_.size(); chunk < limits::kRepairChunkBytes;) chunk += append(segment);
      bool may_go_on = false;
      segment.when_caught_up(storage::kCopyBacklogBytes, [&] { may_go_on = true; });
      require(world_.run_until([&] { return may_go_on; }, 10s), "a copy does not catch up");
      world_.run_for(200us);
    }
    return segment.bytes();
  }

  /// Reads each partition from where the last call has ended.
  std::uint64_t read_to_end() {
    std::uint64_t bytes = 0;
    for (std::size_t i = 0; i < segments_.size(); ++i) {
      for (const Offset end = segments_[i]->durable_end(); positions_[i] < end;) {
        storage::Batches batches;
        segments_[i]->read(positions_[i], end, limits::kMiB, [&](auto read) { batches = std::move(read).value(); });
        require(world_.run_until([&] { return !batches.empty(); }, 10s), "a read does not end");
        bytes += total_size(batches);
        positions_[i] = storage::parse_batch_header(batches.back().view())->end_offset();
      }
    }
    return bytes;
  }

  void flush_and_drop_cache() {
    world_.run_for(3 * limits::kWalQuietDelay);
    volume_.drop_cache();
  }

  /// `load` returns its bytes. What the node writes within a second after it counts, too.
  DeviceCosts count(const std::function<std::uint64_t()>& load) {
    world_.run_for(1s);
    const auto before = volume_.counts();
    const auto bytes = static_cast<double>(load());
    world_.run_for(1s);
    const auto& after = volume_.counts();
    return {static_cast<double>(after.written_bytes - before.written_bytes) / bytes,
            static_cast<double>(after.read_bytes - before.read_bytes) / bytes,
            static_cast<double>(after.operations - before.operations) / bytes * kMb};
  }

 private:
  struct Window {
    std::vector<Offset> ends;  // by partition
    io::TimePoint next_at;
  };

  std::size_t append(storage::Segment& segment) {
    std::string batch = batch_;
    store_big<std::uint64_t>(batch.data(), segment.end().value());  // the CRC does not cover the offset
    require(segment.append(SharedBytes(std::move(batch))).has_value(), "an append was refused");
    return batch_.size();
  }

  io::SimWorld world_{1};
  io::SimLoop& loop_ = world_.make_loop("shard");
  MemoryDisk content_;
  testing_fakes::SimVolume volume_{world_, content_};
  std::vector<std::unique_ptr<storage::ShardStore>> stores_;
  std::vector<storage::Segment*> segments_;
  std::vector<Offset> positions_;
  std::vector<Window> windows_;  // by producer
  std::size_t next_ = 0;
  std::string batch_;
};

/// Each load of writes first runs until the WAL reuses its files.
DeviceCosts paced_writes(std::size_t partitions, std::size_t records, std::uint64_t rate, io::Duration time) {
  Node node(partitions, records, false);
  node.write_paced(rate, time);
  return node.count([&] { return node.write_paced(rate, time); });
}

DeviceCosts writes_at_full_speed(std::size_t records, std::uint64_t batches_in_flight) {
  Node node(12, records, false);
  node.write_paced(30 * kMb, 8s);
  return node.count([&] { return node.write_at_full_speed(batches_in_flight, 5s); });
}

/// If the two took turns, each run would have half the size, and the volume would be idle between the runs.
DeviceCosts second_producer_joins() {
  Node node(12, 15, false);
  node.write_paced(30 * kMb, 8s);
  node.write_in_windows(1, 3s);
  return node.count([&] { return node.write_in_windows(1, 1005ms) + node.write_in_windows(2, 8s); });
}

/// The writers of 16 KB batches saturate a disk that is not a cloud volume.
DeviceCosts writes_at_full_speed_on(testing_fakes::VolumeLimits disk) {
  Node node(12, 15, false);
  node.set_limits(disk);
  node.write_at_full_speed(10, 4s);
  return node.count([&] { return node.write_at_full_speed(10, 8s); });
}
constexpr testing_fakes::VolumeLimits kLocalSsd{600'000'000, 50'000, 200us, 0ms};
/// As one node's part of such a disk: it has bandwidth to spare when it runs out of syncs.
constexpr testing_fakes::VolumeLimits kSharedSsd{200'000'000, 1'500, 500us, 0ms};

/// As on one of three nodes: 300 requests a second, each with a record for a third of the partitions.
DeviceCosts small_batches(std::uint32_t shards) {
  Node node(99, 1, false, shards);
  node.write_paced(30 * kMb, shards * 7s);
  node.write_paced(11 * kMb, 1s, 3333us);
  return node.count([&] { return node.write_paced(11 * kMb, 8s, 3333us); });
}

DeviceCosts lagging_reader() {
  Node node(12, 15, true);
  node.write_paced(30 * kMb, 8s);
  node.read_to_end();
  return node.count([&] {
    std::uint64_t bytes = 0;
    for (int poll = 0; poll < 6; ++poll) {
      node.write_paced(20 * kMb, 500ms);
      bytes += node.read_to_end();
    }
    return bytes;
  });
}

DeviceCosts backlog() {
  Node node(4, 15, true);
  node.write_paced(20 * kMb, 3s);
  node.flush_and_drop_cache();
  return node.count([&] { return node.read_to_end(); });
}

DeviceCosts copy_of_a_segment() {
  Node node(1, 15, false);
  return node.count([&] { return node.copy(100 * kMb); });
}

const std::vector<std::pair<std::string, std::function<DeviceCosts()>>> kLoads = {
    {"16k-batches-at-30-mb-s", [] { return paced_writes(12, 15, 30 * kMb, 8s); }},
    {"16k-batches-full-speed", [] { return writes_at_full_speed(15, 10); }},
    {"16k-batches-one-producer", [] { return writes_at_full_speed(15, 5); }},
    {"16k-batches-two-producers", second_producer_joins},
    {"full-speed-on-local-ssd", [] { return writes_at_full_speed_on(kLocalSsd); }},
    {"full-speed-on-shared-ssd", [] { return writes_at_full_speed_on(kSharedSsd); }},
    {"900k-batches-full-speed", [] { return writes_at_full_speed(880, 1); }},
    {"1000-partitions-10-mb-s", [] { return paced_writes(1'000, 1, 10 * kMb, 60s); }},
    {"11-mb-s-on-1-shard", [] { return small_batches(1); }},
    {"11-mb-s-on-8-shards", [] { return small_batches(8); }},
    {"writer-and-late-reader", lagging_reader},
    {"backlog", backlog},
    {"copy-of-a-segment", copy_of_a_segment},
};

std::map<std::string, DeviceCosts> read_budget(const std::string& path) {
  std::map<std::string, DeviceCosts> budget;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    std::istringstream words(line);
    std::string name;
    DeviceCosts costs{};
    if (words >> name >> costs[0] >> costs[1] >> costs[2]) budget[name] = costs;
  }
  return budget;
}

}  // namespace

bool compare_device_counts(const std::string& budget_path, bool update) {
  const auto budget = read_budget(budget_path);
  std::string file =
      "# What a load costs a cloud volume at most (./dev bench budget compares, ./dev bench budget --update writes "
      "this file).\n"
      "# load, then bytes written and bytes read for each of its bytes, and operations for each of its MB\n";
  bool within = true;
  fmt::print("\n{:<26}{:>22}{:>24}{:>24}\n", "on a simulated volume", "written a byte", "read a byte",
             "operations a MB");
  for (const auto& [name, load] : kLoads) {
    const DeviceCosts costs = load();
    file += fmt::format("{:<26}{:8.3f}{:8.3f}{:8.1f}\n", name, costs[0], costs[1], costs[2]);
    require(update || budget.contains(name), "a load has no line in the budget of the device");
    fmt::print("{:<24}", name);
    for (std::size_t i = 0; i < costs.size(); ++i) {
      const double allowed = update ? costs[i] : budget.at(name)[i];
      const Verdict verdict = judge(costs[i], allowed, kDeviceMargin);
      within &= verdict != Verdict::kOver;
      const char* const remark = verdict == Verdict::kOver ? " OVER" : "";
      fmt::print("{:>24}", fmt::format("{:.2f} of {:.2f}{}", costs[i], allowed,
                                       verdict == Verdict::kWellBelow ? " below" : remark));
    }
    fmt::print("\n");
  }
  if (update) std::ofstream(budget_path) << file;
  return within;
}

}  // namespace walrus::budget
