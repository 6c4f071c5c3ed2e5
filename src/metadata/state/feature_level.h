// The level of the metadata selects the commands and their effect on the state, so that nodes of different versions of
// walrusd apply the same log to the same state (docs/internals/adr/0012).
//
// The cluster has one active level (View::level()). Its leader raises it once every node supports a higher one; it
// never decreases. Code that applies commands checks only the active level, never kKnownLevel.
//
// To change what a command does, or to add a command or a field of one: raise kKnownLevel by one, unless that was done
// since the last release. ClusterState follows the new rule if the active level has reached it, and the old rule
// otherwise. A new command or field says in metadata.proto from which level on it may be used (since_level). The leader
// refuses it below that level (MetadataCore::accept_proposal()), since older programs stop at a command that they do
// not know, and ignore an unknown field.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"

namespace google::protobuf {
class Message;
}

namespace walrus::metadata {

/// The highest level that this program supports.
inline constexpr std::uint32_t kKnownLevel = 13;
/// From this level on no node can go back to a program that does not know the WAL's reference entries.
inline constexpr std::uint32_t kWalBypassLevel = 6;
/// From this level on all nodes keep producer snapshots, and uploads have one (docs/internals/adr/0072).
inline constexpr std::uint32_t kProducerSnapshotLevel = 11;
/// From this level on replicas are placed by the size of each disk, a draining node keeps those that have nowhere to
/// go, and a new disk does not replace one with the last replica of a segment (docs/internals/adr/0075).
inline constexpr std::uint32_t kDiskUseLevel = 12;
/// From this level on the budget counts the memory of leaders and replicas, too (docs/internals/adr/0081).
inline constexpr std::uint32_t kMemoryLevel = 13;

/// The error text for a node whose program knows only lower levels than the cluster's.
std::string newer_program_needed(std::uint32_t active, std::uint32_t known);

/// kUnsupported when the command, or a field in it, is not known here or belongs to a level above `active`.
Status allowed_at(std::uint32_t active, const google::protobuf::Message& command);

}  // namespace walrus::metadata
