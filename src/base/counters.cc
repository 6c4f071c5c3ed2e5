#include "base/counters.h"

namespace walrus {

Traffic& Traffic::operator+=(const Traffic& other) {
  for (std::size_t direction = 0; direction < records.size(); ++direction) {
    records[direction] += other.records[direction];
    bytes[direction] += other.bytes[direction];
  }
  return *this;
}

Traffic& Counters::traffic_of(std::string_view partition) {
  const auto found = by_partition.find(partition);
  return found != by_partition.end() ? found->second : by_partition[std::string(partition)];
}

void Counters::add_traffic(FrontEnd protocol, Direction direction, std::string_view partition, std::uint64_t records,
                           std::uint64_t bytes) {
  TrafficCounter().add(*this, protocol, direction, partition, records, bytes);
}

void Counters::add_error(FrontEnd protocol, ErrorCode code) {
  ++errors[{.protocol = protocol, .name = error_name(code), .of_server = is_server_error(code)}];
}

Counters& Counters::operator+=(const Counters& other) {
  for (std::size_t protocol = 0; protocol < requests.size(); ++protocol) {
    for (std::size_t kind = 0; kind < kRequestClassNames.size(); ++kind) {
      requests[protocol][kind] += other.requests[protocol][kind];
    }
    by_protocol[protocol] += other.by_protocol[protocol];
  }
  wal_syncs += other.wal_syncs;
  replications += other.replications;
  loop_delays += other.loop_delays;
  for (const auto& [kind, count] : other.errors) errors[kind] += count;
  segments_sealed += other.segments_sealed;
  return *this;
}

}  // namespace walrus
