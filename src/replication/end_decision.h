// Decides the end of a segment whose leader is lost, from the responses of its fenced replicas. Pure; any thread.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "replication/segment_follower.h"

namespace walrus::replication {

struct RecoveryOptions;

/// The last response of each replica that has responded to the fence.
using FenceResponses = std::map<NodeId, FenceResponse>;

struct DecidedEnd {
  Offset end;
  NodeId source;  ///< a replica that has all records below the end
};

/// A suspect replica may have lost records. Its response counts only where an operator has given up the lost ones.
bool counts(const RecoveryOptions& options, const FenceResponse& response);

/// The end, once enough replicas have responded, this node's own among them. Of E replicas with quorum Q every
/// acknowledged record is on at least one of any E-Q+1, so the largest durable end among E-Q+1 responses covers them
/// all. Where data may be lost, all replicas that are not gone have to respond.
std::optional<DecidedEnd> decide_end(const RecoveryOptions& options, const FenceResponses& responses);

/// The replicas that have not responded, and for which a restarted replica still waits. Empty if there are enough
/// responses of replicas that were not restarted. decide_end() finds no end while any replica is awaited.
std::vector<NodeId> awaited_after_restart(const RecoveryOptions& options, const FenceResponses& responses);

/// False if a restarted replica may have forgotten an acknowledged record past `end`. Such a record would be only on a
/// replica that is silent, or whose records the others have no space for.
bool is_confirmed(const RecoveryOptions& options, const FenceResponses& responses, Offset end);

/// Whether `end` loses no acknowledged record, although a replica may have more: E-Q+1 sound replicas have responded
/// with a durable end of at most `end`, so no quorum had a later record. For disks that have no space for a copy up to
/// the largest end.
bool may_end_at(const RecoveryOptions& options, const FenceResponses& responses, Offset end);

/// The number of replicas that must have all records below the end before that end is proposed: a quorum, or all that
/// are sound and not gone if those are fewer. Repair makes new replicas of sealed segments, and of no others.
std::size_t needed_holders(const RecoveryOptions& options, const FenceResponses& responses);

}  // namespace walrus::replication
