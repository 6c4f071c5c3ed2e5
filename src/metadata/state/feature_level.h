// The level of the metadata selects the commands and their effect on the state, so that nodes of different versions of
// walrusd apply the same log to the same state (docs/internals/adr/0012).
//
// The cluster has one active level (View::level()). Its leader raises it once every node supports a higher one; it
// never decreases. Code that applies commands checks only the active level, never kKnownLevel.
//
// To change what a command does, or to add a command or a field of one: raise kKnownLevel by one, unless that was done
// since the last release, and add a Feature. ClusterState follows the new rule if its view has that, and the old rule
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
inline constexpr std::uint32_t kKnownLevel = 16;

/// What the levels add. The value of a feature is the first level that has it. View::has() asks for one.
enum class Feature : std::uint8_t {
  kKafkaPort = 2,  ///< all nodes can read what Kafka's clients write, and record their Kafka addresses
  kConsumerGroups = 2,
  kUsers = 3,
  kBalance = 3,        ///< leaders and replicas move to nodes that have less than their share
  kDegradation = 3,    ///< degraded nodes are recorded
  kReadingGroups = 3,  ///< GroupInfo::reads is stored
  kListenersAndRacks = 4,
  kStoredMembers = 4,  ///< of consumer groups
  kHttpApi = 4,        ///< released programs without it know only lower levels
  kTransactions = 5,
  kCompaction = 5,
  kBackup = 5,
  kLeaderTransfer = 5,     ///< an open segment can get another leader
  kAssignedGroups = 5,     ///< groups whose coordinator assigns, group configs, and leases that are handed over
  kWalBypass = 6,          ///< no node can go back to a program that does not know the WAL's reference entries
  kSpareHolders = 6,       ///< a node that was no replica of a segment may be a holder at its seal
  kMorePartitions = 6,     ///< limits::kMaxClusterPartitions in place of 20,000
  kTruncations = 7,        ///< partitions remember their truncations
  kQueueUsers = 7,         ///< who has set a dead-letter topic is stored, and the topics of share groups
  kStoredReserve = 7,      ///< small groups have a reserve beyond kMaxStoredMembersBytes
  kGrantsToAnonymous = 7,  ///< what was granted to the anonymous user explicitly is stored
  kBucketClaims = 7,       ///< copies of a cluster notice each other in the bucket (ADR 42)
  kBudget = 8,             ///< it replaces the limits of single tables
  kSubscriptions = 8,      ///< all types of groups record theirs
  kBundles = 8,            ///< small batches of many partitions share a message between nodes
  /// Small uploads share objects, evicted segments can be recalled, and a partial checkpoint can take a partition's
  /// state from an earlier one.
  kSharedObjects = 8,
  kMirrors = 9,
  kTokens = 9,  ///< of OAuth: Principal::groups is stored
  kClusterDefaults = 10,
  kQuotas = 10,
  /// Each topic's leaders are spread over the nodes, not only those of all topics together.
  kTopicSpread = 10,
  kUnconfirmedSeals = 10,   ///< CompleteSealAndOpen can say that its end is unconfirmed
  kFirstAddAnywhere = 10,   ///< a transaction's first Add after an Init may come on any connection
  kUnnamedGroup = 10,       ///< it can have offsets. Java consumers before 2.2 use it when they have no `group.id`
  kRejoin = 10,             ///< a node may keep its disk and take a later Raft id (ADR 58)
  kDiskStates = 10,         ///< kDiskFailing exists, and the metadata does not grow on full disks (full_disks.h)
  kPromotions = 10,         ///< they are recorded, and how recently a mirror has seen the source's topics
  kProducerSnapshots = 11,  ///< all nodes keep them, and uploads have one (ADR 72)
  /// Replicas are placed by the size of each disk, a draining node keeps those that have nowhere to go, and a new disk
  /// does not replace one with the last replica of a segment (ADR 75).
  kDiskUse = 12,
  kUnstableNodes = 12,    ///< kUnstable and kLinkSlow exist, and a failover avoids the leader that has failed
  kPartitionMemory = 13,  ///< the budget counts the memory of leaders and replicas, too (ADR 81)
  kSegmentMemory = 14,    ///< and that of the replicas of sealed segments
  kChosenSettings = 14,   ///< a topic stores the settings that were chosen, and its defaults at creation (ADR 82)
  kOneGroupName = 14,     ///< a consumer group takes over the cursor of its name; the shared cursor's use is stored
  kSavedDeletions = 14,   ///< the deletion of a topic can wait for a checkpoint (ADR 83)
  kBacklogAges = 14,      ///< mirrored partitions remember which records their source had at first
  kKeptRetention = 15,    ///< a migrated topic's default at creation is no shorter than a retention that it has not set
  kCancelledDeletions = 15,    ///< a deletion that waits for a checkpoint can be cancelled
  kRestoredSharedCursor = 15,  ///< an unused shared cursor goes back when a trim is undone
  kGroupsOnFullDisks = 15,     ///< a new consumer group can read while the disks are full
  kOnlyWriterConsent = 15,     ///< nothing is deleted from a full bucket until an operator allows it
  kUnrelatedTimelines = 15,    ///< the backups of other clusters in the same bucket are recorded
  kCheckedUploads = 16,        ///< damaged uploads and the scrub of the bucket are recorded (ADR 89)
  kClusterSecret = 16,         ///< the cluster has a secret that its nodes prove to each other (ADR 90)
};

constexpr std::uint32_t level_of(Feature feature) { return static_cast<std::uint32_t>(feature); }
constexpr bool level_has(std::uint32_t level, Feature feature) { return level >= level_of(feature); }

/// The error text for a node whose program knows only lower levels than the cluster's.
std::string newer_program_needed(std::uint32_t active, std::uint32_t known);

/// kUnsupported when the command, or a field in it, is not known here or belongs to a level above `active`.
Status allowed_at(std::uint32_t active, const google::protobuf::Message& command);

}  // namespace walrus::metadata
