// The paths of the files in a node's directory. base/state_files.h has the table of all but these. Pure; any thread.
//
//   shard_<k>/wal/<slot>.wal                 write-ahead log of one shard (docs/internals/format/wal.md)
//   topics/<partition>/<segment>.log         the batches of a segment (docs/internals/format/segment.md)
//   topics/<partition>/<segment>.idx         its sparse index (docs/internals/format/index.md)
//   topics/<partition>/<segment>.suspect     what is damaged in the segment, if anything is
//   shard_<k>/wal/probe, topics/probe_<k>    temporary files that test a disk after it has failed
//   quarantine/                              damaged data that recovery has taken out of use
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "storage/segment.h"

namespace walrus::storage::layout {

std::string shard_directory(const std::string& node, std::uint64_t shard);
std::string wal_directory(const std::string& node, std::uint64_t shard);
std::string wal_slot(const std::string& wal_directory, std::uint64_t slot);
std::string wal_checkpoint(const std::string& wal_directory);

std::string node_promises(const std::string& node);
std::string promises_lost_at(const std::string& node);
std::string shard_promises(const std::string& node, std::uint64_t shard);

std::string node_lengths(const std::string& node);
std::string shard_lengths(const std::string& node, std::uint64_t shard);

std::string witness_directory(const std::string& node);
std::string shard_witness(const std::string& node, std::uint64_t shard);
std::string raft_witness(const std::string& node);

std::string identity(const std::string& node);
std::string identity_copy(const std::string& node);

std::string scrub_time(const std::string& node);

std::string topics_directory(const std::string& node);
std::string topic_directory(const std::string& node, PartitionId partition);
std::string segment_log(const std::string& node, SegmentKey key);
std::string segment_index(const std::string& node, SegmentKey key);
std::string segment_suspect(const std::string& node, SegmentKey key);
std::string producers(const std::string& node, PartitionId partition, std::uint64_t slot);

std::string quarantine_directory(const std::string& node);

/// The two files that test a failed disk: one beside the shard's WAL, and one among the segments.
std::array<std::string, 2> probe_files(const std::string& node, std::uint64_t shard);

/// The number in a name; nothing when the name has another form.
std::optional<std::uint64_t> parse_shard(std::string_view name);    ///< "shard_3"
std::optional<std::uint64_t> parse_topic(std::string_view name);    ///< "17"
std::optional<std::uint64_t> parse_slot(std::string_view name);     ///< "000003.wal"
std::optional<std::uint64_t> parse_segment(std::string_view name);  ///< "4.log"

}  // namespace walrus::storage::layout
