#include "kafka/config_help.h"

#include <algorithm>

namespace walrus::kafka {
namespace {

constexpr std::string_view kAsProduced = "Has no effect: batches are stored as their producer has compressed them.";
constexpr std::string_view kTunesFiles = "Has no effect: it tunes the files of Apache Kafka.";
constexpr std::string_view kOwnRate = "Has no effect: repair has a rate limit of its own.";
constexpr std::string_view kOneFormat = "Has no effect: there is one record format.";
constexpr std::string_view kUploadsAtOnce = "Has no effect: with a bucket, every sealed segment is uploaded at once.";
constexpr std::string_view kSyncs = "With any value, every record is synced before it is acknowledged.";
constexpr std::string_view kPacedBySize =
    "Always 0: the size of a group decides how often its partitions are assigned.";
constexpr std::string_view kAssignsInline = "Always false: the coordinator assigns on its own thread.";
constexpr std::string_view kHeartbeats = "The time between a member's heartbeats.";
constexpr std::string_view kSession = "The time without a heartbeat after which a member is removed.";

constexpr ConfigHelp kConfigHelp[] = {
    // Of topics.
    {"cleanup.policy", "Whether old records are deleted, compacted, or both.", "log.cleanup.policy"},
    {"compression.gzip.level", kAsProduced, "compression.gzip.level"},
    {"compression.lz4.level", kAsProduced, "compression.lz4.level"},
    {"compression.type", kAsProduced, "compression.type"},
    {"compression.zstd.level", kAsProduced, "compression.zstd.level"},
    {"delete.retention.ms", "How long compaction keeps a tombstone.", "log.cleaner.delete.retention.ms"},
    {"errors.deadletterqueue.group.enable", "If set to false, the topic takes no dead letters."},
    {"file.delete.delay.ms", kTunesFiles, "log.segment.delete.delay.ms"},
    {"flush.messages", kSyncs, "log.flush.interval.messages"},
    {"flush.ms", kSyncs, "log.flush.interval.ms"},
    {"follower.replication.throttled.replicas", kOwnRate},
    {"index.interval.bytes", kTunesFiles, "log.index.interval.bytes"},
    {"leader.replication.throttled.replicas", kOwnRate},
    {"local.retention.bytes", "With a bucket: the bytes of sealed segments that a partition keeps on the nodes.",
     "log.local.retention.bytes"},
    {"local.retention.ms", "With a bucket: how long a sealed segment stays on the nodes.", "log.local.retention.ms"},
    {"max.compaction.lag.ms", "The time after which a record is compacted, whatever the dirty ratio.",
     "log.cleaner.max.compaction.lag.ms"},
    {"max.decompressed.message.bytes", "The largest record in a compressed batch.", "max.decompressed.message.bytes"},
    {"max.message.bytes", "The largest batch that a Kafka client may send, after compression.", "message.max.bytes"},
    {"message.downconversion.enable", kOneFormat},
    {"message.format.version", kOneFormat},
    {"message.timestamp.after.max.ms", "How far a record's timestamp may be after the node's time.",
     "log.message.timestamp.after.max.ms"},
    {"message.timestamp.before.max.ms", "How far a record's timestamp may be before the node's time.",
     "log.message.timestamp.before.max.ms"},
    {"message.timestamp.difference.max.ms", "How far a record's timestamp may be from the node's time, either way."},
    {"message.timestamp.type", "Whether records have their producer's time or the node's.",
     "log.message.timestamp.type"},
    {"min.cleanable.dirty.ratio", "The uncompacted share of a partition at which compaction begins.",
     "log.cleaner.min.cleanable.ratio"},
    {"min.compaction.lag.ms", "How long a record is safe from compaction.", "log.cleaner.min.compaction.lag.ms"},
    {"min.insync.replicas", "With fewer replicas than this, writes are refused. At most a majority.",
     "min.insync.replicas"},
    {"preallocate", kTunesFiles, "log.preallocate"},
    {"remote.copy.lag.bytes", kUploadsAtOnce, "log.remote.copy.lag.bytes"},
    {"remote.copy.lag.ms", kUploadsAtOnce, "log.remote.copy.lag.ms"},
    {"remote.log.copy.disable", kUploadsAtOnce},
    {"remote.log.delete.on.disable", kUploadsAtOnce},
    {"remote.storage.enable", "If set to false, no further segments of the topic are evicted from the nodes."},
    {"retention.bytes", "The size of a partition above which its oldest segments are deleted; -1: no limit.",
     "log.retention.bytes"},
    {"retention.ms", "The age at which a sealed segment is deleted; -1: never.", "log.retention.ms"},
    {"segment.bytes", "The size at which a segment is sealed.", "log.segment.bytes"},
    {"segment.index.bytes", kTunesFiles, "log.index.size.max.bytes"},
    {"segment.jitter.ms", kTunesFiles, "log.roll.jitter.ms"},
    {"segment.ms", "The age of its first record at which a segment is sealed.", "log.roll.ms"},
    {"unclean.leader.election.enable", "Has no effect: only an operator can give up acknowledged records.",
     "unclean.leader.election.enable"},
    // Of groups.
    {"consumer.assignment.interval.ms", kPacedBySize, "group.consumer.assignment.interval.ms"},
    {"consumer.assignor.offload.enable", kAssignsInline, "group.consumer.assignor.offload.enable"},
    {"consumer.heartbeat.interval.ms", kHeartbeats, "group.consumer.heartbeat.interval.ms"},
    {"consumer.session.timeout.ms", kSession, "group.consumer.session.timeout.ms"},
    {"errors.deadletterqueue.copy.record.enable", "Whether a dead letter has the key and value of its record."},
    {"errors.deadletterqueue.topic.name", "The topic for records that a share group gives up."},
    {"share.assignment.interval.ms", kPacedBySize, "group.share.assignment.interval.ms"},
    {"share.assignor.offload.enable", kAssignsInline, "group.share.assignor.offload.enable"},
    {"share.auto.offset.reset", "Where a share group begins to read a topic."},
    {"share.delivery.count.limit", "How often a record is delivered before it is given up.",
     "group.share.delivery.count.limit"},
    {"share.heartbeat.interval.ms", kHeartbeats, "group.share.heartbeat.interval.ms"},
    {"share.isolation.level", "Always read_committed."},
    {"share.partition.max.record.locks", "How many records of a partition may be in flight.",
     "group.share.partition.max.record.locks"},
    {"share.record.lock.duration.ms", "How long a member may keep a record without acknowledging it.",
     "group.share.record.lock.duration.ms"},
    {"share.renew.acknowledge.enable", "Whether members may renew their locks."},
    {"share.session.timeout.ms", kSession, "group.share.session.timeout.ms"},
    // Of brokers alone.
    {"auto.create.topics.enable", "Whether an unknown topic is created at its first use."},
    {"broker.id", "The id of this node."},
    {"broker.rack", "The rack of this node."},
    {"default.replication.factor", "The replicas of a new topic."},
    {"delete.topic.enable", "Whether topics can be deleted."},
    {"fetch.max.bytes", "The most bytes in the response to a Fetch."},
    {"group.coordinator.rebalance.protocols", "The kinds of groups that are served."},
    {"group.initial.rebalance.delay.ms", "How long a new classic group waits for more members."},
    {"group.max.session.timeout.ms", "The longest session of a classic group's member."},
    {"group.max.size", "The most members of a group."},
    {"group.min.session.timeout.ms", "The shortest session of a classic group's member."},
    {"log.cleaner.enable", "Whether topics can be compacted."},
    {"log.dirs", "The data directory of this node."},
    {"node.id", "The id of this node."},
    {"num.partitions", "The partitions of a new topic."},
    {"offset.metadata.max.bytes", "The most bytes of metadata with a committed offset."},
    {"offsets.retention.minutes", "How long the offsets of an unused group are kept."},
    {"socket.request.max.bytes", "The largest request."},
    {"transaction.max.timeout.ms", "The longest timeout that a transactional producer may ask for."},
    {"transactional.id.expiration.ms", "How long an unused transactional id is kept."},
};

}  // namespace

const ConfigHelp* find_config_help(std::string_view name) {
  const auto* const found = std::ranges::find_if(kConfigHelp, [name](const ConfigHelp& help) {
    return help.name == name || (!name.empty() && help.broker_name == name);
  });
  return found == std::end(kConfigHelp) ? nullptr : found;
}

}  // namespace walrus::kafka
