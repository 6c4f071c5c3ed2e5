// What is counted, and the run of it in this process.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace walrus::budget {

/// The verbs from kProduce on are Kafka's; kConsume is its Fetch. kFetch, kProduce and kConsume are counted by record.
/// kStream is a Produce and the waiting Fetch that gets its batches, counted by batch.
enum class Verb : std::uint8_t {
  kPut,
  kGet,
  kFetch,
  kProduce,
  kConsume,
  kMetadata,
  kListOffsets,
  kOffsetCommit,
  kHeartbeat,
  kShareFetch,
  kStream,
};

struct Workload {
  std::string name;
  std::size_t connections = 1;
  std::size_t depth = 1;
  std::size_t topics = 1;
  std::uint32_t partitions = 1;  ///< of each topic
  std::size_t shards = 1;
  std::size_t nodes = 1;    ///< each has a replica of every partition
  std::size_t batches = 1;  ///< of each Produce of kStream
  Verb verb = Verb::kPut;
  bool system_calls = true;  ///< whether they are counted; false where the log's timing decides their number
};

const std::vector<Workload>& workloads();
const Workload* find_workload(const std::string& name);

struct Counted {
  std::uint64_t requests = 0;  ///< or records
  std::uint64_t allocations = 0;
  std::uint64_t messages = 0;  ///< between shards
};

/// Runs the workload for `turns` turns, after as many that are not counted; in a turn each connection has `depth`
/// requests answered. An empty directory means the disk in memory. System calls are marked for a tracer. Ends the
/// program when something goes wrong.
Counted serve(const Workload& workload, std::uint64_t turns, const std::filesystem::path& directory);

}  // namespace walrus::budget
