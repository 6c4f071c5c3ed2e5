// Every bound in one place, except those that depend on the memory (memory_pools.h). For a limit that users can
// configure, this is the default.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace walrus::limits {

using namespace std::chrono_literals;

inline constexpr std::size_t kKiB = 1024;
inline constexpr std::size_t kMiB = 1024 * kKiB;

// The text protocol.
inline constexpr std::size_t kMaxFrameBytes = 64 * kKiB;  ///< default of --max-frame-bytes
/// An oversize frame up to this size is skipped; a longer one closes the connection.
inline constexpr std::size_t kMaxSkippedFrameBytes = 16 * kMiB;
inline constexpr std::size_t kMaxTopicNameBytes = 249;              ///< as in Kafka
inline constexpr std::size_t kMaxNegotiatedFrameBytes = 64 * kMiB;  ///< max of HELLO's max_frame=, with enough memory
/// The largest request on a node with little memory. A record of the largest size fits.
inline constexpr std::size_t kMinMaxRequestBytes = 17 * kMiB;
/// Bytes per second; a slower large frame yields its memory to waiting ones.
inline constexpr std::size_t kSlowestLargeFrame = 256 * kKiB;
inline constexpr std::size_t kMaxRecordBytes = 16 * kMiB;     ///< key, value and headers together
inline constexpr std::uint32_t kMaxWriteRecords = 1'000'000;  ///< of one MPUT
inline constexpr std::uint32_t kMaxRecordHeaders = 1'000;
inline constexpr std::uint32_t kMaxTopicsListed = 1'000;     ///< in one reply to TOPICS
inline constexpr std::size_t kMaxPipelinedRequests = 8192;   ///< per connection; at this bound reading pauses
inline constexpr std::size_t kMaxPipelinedBytes = 4 * kMiB;  ///< request and reply bytes held per connection
/// Requests in flight on one shard, other than writes and reads of records. Those of closed connections count, too.
inline constexpr std::size_t kMaxRequestFlows = 100'000;
/// Each connection may buffer this much, however much the other connections use.
inline constexpr std::size_t kFairClientBytes = 64 * kKiB;
/// Replaces kFairClientBytes, kClientReadBytes and kMaxFrameBytes while a shard's connections have too many buffers.
inline constexpr std::size_t kTightClientBytes = 4 * kKiB;
/// What a connection without TLS takes in the node and in the kernel, with kTightClientBytes of input.
inline constexpr std::size_t kConnectionBytes = 12 * kKiB;
inline constexpr std::size_t kTlsConnectionBytes = 48 * kKiB;  ///< the same with TLS, also during its handshake
/// What a batch of a Produce takes besides its bytes, until the response.
inline constexpr std::size_t kBatchOverheadBytes = 1 * kKiB;
inline constexpr std::size_t kClientReadBytes = 128 * kKiB;  ///< read buffer, one per shard
/// A shard admits as many writes as it completes in this time; the others wait in their sockets.
inline constexpr auto kWriteDelayTarget = 100ms;
inline constexpr std::size_t kMaxConnections = 16'384;  ///< default of --max-connections, per node
inline constexpr auto kPartialFrameTimeout = 30s;       ///< a client silent this long in mid-frame is closed
inline constexpr auto kStalledReplyTimeout = 60s;       ///< a client that reads nothing this long is closed
/// A connection whose other machine answers nothing is probed after kKeepAliveIdle, and closed after kVanishedAfter.
inline constexpr auto kKeepAliveIdle = 60s;
inline constexpr auto kKeepAliveInterval = 10s;
inline constexpr auto kVanishedAfter = 120s;
/// How long a client may take to read the last reply before the connection is closed.
inline constexpr auto kLingerTimeout = 2s;
inline constexpr auto kGoodbyeTime = 100ms;  ///< at a clean stop: from the last outcome to closing connections
inline constexpr auto kDrainTimeout = 5s;    ///< how long a clean stop waits for requests in flight
/// How long a request waits for a reachable leader, so that its error comes within 5 s.
inline constexpr auto kLeaderWaitTimeout = 4500ms;

// Reading without GET.
inline constexpr std::uint32_t kReadBytes = 1 * kMiB;        ///< default of bytes=
inline constexpr std::uint32_t kMaxReadBytes = 4 * kMiB;     ///< max of bytes=
inline constexpr std::uint32_t kMaxReadRecords = 1'000'000;  ///< max and default of max=
inline constexpr auto kMaxReadWait = 300s;                   ///< the longest wait=
inline constexpr std::size_t kWaitingReadBytes = 4 * kKiB;   ///< counted for each request that waits for records
inline constexpr auto kGroupReadTurn = 1s;  ///< a waiting group read polls the leader for this long, then asks again
inline constexpr auto kMaxWatchWait = 30s;  ///< how long a WATCH request waits at the leader for new records
inline constexpr std::uint64_t kMaxOffset = (1ull << 63) - 1;  ///< the largest that a record batch can hold
/// Bytes read at a time for a group; also the max size of one reply to a group read.
inline constexpr std::size_t kGroupReadBytes = 256 * kKiB;
inline constexpr std::size_t kMaxGroups = 1'000;                     ///< per partition, besides share groups
inline constexpr std::size_t kMaxGroupsPerProposal = 1'000;          ///< groups whose positions share one Raft entry
inline constexpr std::size_t kMaxGroupBytesPerProposal = 48 * kKiB;  ///< bytes of groups in one Raft entry
/// Max records above a work queue's position that are done or have failed.
inline constexpr std::size_t kMaxQueueExceptions = 4'096;
inline constexpr std::uint32_t kMaxLeases = 10'000;   ///< in flight per work queue
inline constexpr auto kMaxLeaseTime = 12h;            ///< also the longest delay before a redelivery
inline constexpr auto kLeaseTime = 30s;               ///< default of visible=
inline constexpr std::uint32_t kMaxAttempts = 1'000;  ///< of one record, before it is a dead letter

// The admin port.
inline constexpr std::size_t kMaxHttpConnections = 1'024;
/// The last free connections serve only health checks and /metrics.
inline constexpr std::size_t kMonitoringConnections = 64;
/// The client port, which walrus-cli uses, takes this many connections even if Kafka's clients have reached the limit.
inline constexpr std::size_t kOperatorConnections = 8;
inline constexpr std::size_t kMaxHttpHeadBytes = 16 * kKiB;
inline constexpr std::size_t kMaxHttpRecordsBytes = 24 * kMiB;     ///< of a body with records
inline constexpr std::size_t kMaxHttpParametersBytes = 64 * kKiB;  ///< of any other body
inline constexpr auto kHttpHeadTimeout = 5s;
inline constexpr auto kHttpBodyTimeout = 120s;
inline constexpr auto kHttpIdleTimeout = 60s;
inline constexpr std::size_t kMaxHttpPartitions = 256;    ///< max partitions that one request reads
inline constexpr std::uint32_t kMaxHttpRecords = 10'000;  ///< in one response
inline constexpr std::size_t kMaxScanBytes = 64 * kMiB;   ///< max bytes that one request searches
inline constexpr auto kMaxScanTime = 2s;                  ///< max time that one request searches
inline constexpr auto kTailHeartbeat = 15s;
inline constexpr auto kTokenLife = 12h;
inline constexpr auto kTokenCacheTime = 30s;        ///< how long nodes other than its issuer cache a token
inline constexpr std::size_t kMaxTokens = 4'096;    ///< max tokens that a node has issued
inline constexpr std::size_t kMaxUserTokens = 64;   ///< max tokens that a node has issued to one user
inline constexpr std::size_t kMetricsTopics = 500;  ///< default of --metrics-topics

// Storage.
inline constexpr std::size_t kDirectAlignment = 4 * kKiB;
inline constexpr std::size_t kWalFileBytes = 64 * kMiB;
inline constexpr std::size_t kWalWritesInFlight = 4;
inline constexpr std::size_t kWalSmallWritesInFlight = 2;  ///< small writes in flight at most
/// From this size on a write is large; small ones in flight slow each other down.
inline constexpr std::size_t kWalSmallWrite = 16 * kKiB;
/// With LoopWrites::kSmall, the loop itself executes smaller writes.
inline constexpr std::size_t kWalLoopWrite = 64 * kKiB;
inline constexpr std::size_t kWalMaxGroups = 64;  ///< groups of appends being written or waiting for a sync
inline constexpr std::size_t kWalMaxWriteBytes = 1 * kMiB;
inline constexpr std::size_t kWalSpareFiles = 2;                  ///< pre-written files kept for reuse, per shard
inline constexpr std::size_t kWalBusySpareFiles = 16;             ///< replaces kWalSpareFiles while the WAL is busy
inline constexpr std::size_t kWalMaxLiveFiles = 64;               ///< per shard; then the WAL accepts no more
inline constexpr std::size_t kWalPrewriteChunkBytes = 1 * kMiB;   ///< zeros written ahead of an idle WAL
inline constexpr std::size_t kWalPrewriteAheadBytes = 16 * kMiB;  ///< max zeros written ahead of a busy WAL
inline constexpr std::size_t kWalPrewriteStepBytes = 4 * kMiB;    ///< one write of zeros, at most
inline constexpr std::size_t kWalBypassBytes = 512 * kKiB;        ///< from this size on a batch bypasses the WAL
/// Replaces kWalBypassBytes while the disk's bandwidth limits the writers, and counts all batches that wait together.
inline constexpr std::size_t kSaturatedBypassBytes = 128 * kKiB;
/// Approximate max bytes of a segment that bypass the WAL and wait for one sync.
inline constexpr std::size_t kWalBypassRunBytes = 4 * kMiB;
inline constexpr std::size_t kWalBypassMaxFlushes = 256;  ///< with more writes and syncs queued, nothing bypasses
inline constexpr auto kWalQuietDelay = 10s;  ///< after this long without a write the WAL shrinks to what it needs
/// After a segment is deleted, the WAL files that may have its records are replaced after this delay, but at most once
/// in kWalErasePauseFactor times this delay.
inline constexpr auto kWalEraseDelay = 10s;
inline constexpr int kWalErasePauseFactor = 30;
inline constexpr auto kWalMarkDelay = 100ms;          ///< from a burst's last write to the mark that says it is durable
inline constexpr auto kStorageRetryInterval = 500ms;  ///< between two checks for space on a full disk
inline constexpr std::size_t kMaxUnwrittenBytes = 16 * kMiB;  ///< durable but not yet in segment files, per shard
/// A segment is written out when this much of it is unwritten.
inline constexpr std::size_t kSegmentWriteBytes = 768 * kKiB;
/// A segment file is synced when this much was written since the last sync.
inline constexpr std::size_t kSegmentSyncBytes = 16 * kMiB;
/// Segments are synced once the WAL contains this many bytes for each of them.
inline constexpr std::size_t kSegmentWorthSyncBytes = 512 * kKiB;
/// Max full WAL files kept while segments accumulate kSegmentWorthSyncBytes.
inline constexpr std::size_t kWalMaxKeptFiles = 8;
inline constexpr std::size_t kSegmentReadBytes = 1 * kMiB;       ///< max size of one read of a file
inline constexpr std::size_t kSegmentReadAheadBytes = 1 * kMiB;  ///< read ahead for a sequential reader
/// With at least this number of small files or directories, a stop and a recovery sync them together.
inline constexpr std::size_t kMinSyncedTogether = 256;
inline constexpr std::size_t kSegmentFlushesInFlight = 16;  ///< segments written and synced at a time, per shard
inline constexpr std::size_t kOpenSegmentFiles = 512;       ///< file handles kept open, per shard
inline constexpr std::size_t kIndexIntervalBytes = 64 * kKiB;
inline constexpr std::size_t kMaxBatchBytes = 1 * kMiB;     ///< target of a batch made of single PUTs
inline constexpr std::size_t kCopiedBatchBytes = 2 * kKiB;  ///< smaller batches are copied, which saves an allocation
/// Size of a segment of an embedded store's catalog; at this bound the next one begins.
inline constexpr std::size_t kCatalogSegmentBytes = 4 * kMiB;
inline constexpr std::size_t kMaxStagedBatchBytes = 16 * kMiB;  ///< of one call of the embedded store
/// Unsynced records go to the WAL when there are this many bytes of them.
inline constexpr std::size_t kLazyHandoverBytes = 256 * kKiB;
/// Unsynced records go to the WAL at most this long after the first one.
inline constexpr auto kLazyHandoverDelay = 1ms;
inline constexpr std::uint64_t kMaxSegmentEntries = 1'000'000;             ///< default of WALRUS_MAX_SEGMENT_ENTRIES
inline constexpr std::uint64_t kMaxSegmentEntriesSetting = 1'000'000'000;  ///< max of a topic's segment_entries

// The Kafka protocol.
inline constexpr std::size_t kMaxKafkaFrameBytes = 64 * kMiB;  ///< of a request; a longer one closes the connection
inline constexpr std::size_t kMaxDecompressedBatchBytes = 32 * kMiB;     ///< of a compressed batch, once decompressed
inline constexpr std::size_t kMaxDecompressedRequestBytes = 256 * kMiB;  ///< of all batches of one Produce
inline constexpr std::size_t kMaxRequestItems = 20'000;  ///< topics, groups, users or ACLs that a request is about
/// Max length of a topic name in a request, even an unknown one.
inline constexpr std::size_t kMaxRequestNameBytes = 1 * kKiB;
inline constexpr auto kMaxProduceWait = 300s;                  ///< a longer timeout_ms is cut to this
inline constexpr std::uint32_t kMaxPartitions = 4'096;         ///< of a topic
inline constexpr std::size_t kMaxClusterPartitions = 100'000;  ///< of a cluster, before a topic gets no more partitions
// The defaults of a topic's configs, as in Kafka.
inline constexpr std::int64_t kSegmentBytes = std::int64_t{1} << 30;     ///< segment.bytes
inline constexpr std::int64_t kMinSegmentBytes = std::int64_t{1} << 20;  ///< min of segment.bytes
inline constexpr std::chrono::milliseconds kSegmentAge = 7 * 24h;        ///< segment.ms
inline constexpr std::uint32_t kMessageBytes = 1'048'588;                ///< max.message.bytes
inline constexpr std::int64_t kTimestampAheadMs = 3'600'000;             ///< message.timestamp.after.max.ms
inline constexpr std::size_t kMaxTopicConfigBytes = 16 * kKiB;  ///< names and values of a topic's Kafka configs
inline constexpr auto kInactiveGroupTime = 7 * 24h;             ///< a Kafka group that is unused so long is inactive
inline constexpr auto kEmptyGroupLife = 10min;                  ///< of a consumer group without members and offsets
/// Without --share-group-retention-ms, an unused share group is safe so long, and the configs of a missing group
/// expire after it. Long enough for a job that runs monthly.
inline constexpr auto kShareGroupLife = 35 * 24h;
/// The first members of a group tend to start together, so the first rebalance waits until none has joined this long.
inline constexpr auto kInitialRebalanceDelay = 500ms;

// Idempotent producers.
inline constexpr std::size_t kMaxProducerNameBytes = 249;
/// Max named producers (verb PRODUCER) per cluster; at this bound the one that was silent for longest is forgotten.
inline constexpr std::size_t kMaxProducers = 65'536;
/// Max named producers that a partition remembers; it forgets the one silent for longest.
inline constexpr std::size_t kMaxPartitionProducers = 1'024;
inline constexpr std::size_t kMaxKafkaProducers = 100'000;  ///< max Kafka producers of a partition
/// Each partition may have this many Kafka producers, until the shard has twice its limit; then one.
inline constexpr std::size_t kMinKafkaProducers = 32;
inline constexpr auto kKafkaProducerLife = 24h;  ///< default of --producer-id-expiration-ms, as in Kafka
/// Replaces kKafkaProducerLife near a bound on producers; above clients' default retry time.
inline constexpr auto kKafkaProducerRetryTime = 10min;
/// Recent batches per producer whose retries are detected, as in Kafka.
inline constexpr std::size_t kProducerBatches = 5;

// Transactions.
inline constexpr std::size_t kMaxTransactionalIdBytes = 1 * kKiB;
inline constexpr auto kTransactionalIdLife = 7 * 24h;  ///< default of --transactional-id-expiration-ms, as in Kafka
inline constexpr std::chrono::milliseconds kMaxTransactionTimeout = 15min;  ///< default of --transaction-max-timeout-ms
/// Max transactions of one transactional id that are open, or wait for markers.
inline constexpr std::size_t kMaxUnfinishedTransactions = 64;
inline constexpr std::size_t kMaxPartitionTransactions = 8'192;  ///< max unfinished transactions in one partition
/// Max partitions and groups of all unfinished transactions.
inline constexpr std::size_t kMaxTransactionEntries = 500'000;
inline constexpr std::size_t kMaxTransactionGroups = 64;  ///< of one transaction
/// A segment with transactions rolls at this size, since a new leader may have to read it.
inline constexpr std::uint64_t kTransactionalSegmentBytes = 256 * kMiB;

// Logins and ACLs.
inline constexpr std::uint32_t kMinScramIterations = 4'096;   ///< min for a password's hash, as in Kafka
inline constexpr std::uint32_t kMaxScramIterations = 16'384;  ///< max for a password's hash, as in Kafka
inline constexpr std::uint32_t kScramIterations = 8'192;      ///< default of `walrus-cli user`
inline constexpr std::size_t kSaltBytes = 16;
inline constexpr std::size_t kMaxSaltBytes = 256;  ///< of a salt chosen by another program
inline constexpr std::size_t kMaxPasswordBytes = 1 * kKiB;
inline constexpr std::size_t kMaxUsers = 10'000;
inline constexpr std::size_t kMaxAcls = 20'000;
/// Max size of a request from a client that has yet to log in.
inline constexpr std::size_t kMaxUnauthenticatedFrameBytes = 8 * kKiB;
/// A frame or HTTP head with a token may exceed its usual limit by this much.
inline constexpr std::size_t kMaxOidcTokenBytes = 32 * kKiB;
inline constexpr std::size_t kMaxOidcGroups = 1'000;  ///< of a token
inline constexpr std::size_t kMaxOidcKeys = 64;
inline constexpr std::size_t kMaxOidcResponseBytes = 1 * kMiB;
inline constexpr std::size_t kMaxOidcNameBytes = 512;  ///< of a token's user, with the prefix
inline constexpr std::size_t kMaxOidcWaiting = 1'024;  ///< max tokens to be checked; half as many per address
/// Max authorization codes to be exchanged; half as many per address.
inline constexpr std::size_t kMaxOidcSignIns = 32;
inline constexpr auto kOidcClockSkew = 30s;  ///< how long before its JWT claim nbf a token is accepted
inline constexpr auto kOidcRequestTimeout = 5s;
inline constexpr auto kOidcKeysRefresh = 1h;
inline constexpr auto kOidcKeysRetry = 10s;  ///< after a failure; also how often a file of keys is read
/// Min time between reads of the keys for tokens that no key fits; well within kLoginTimeout.
inline constexpr auto kOidcKeysPause = 2s;
inline constexpr auto kOidcKeysLife = 24h;  ///< how long the last keys stay valid while the provider is down
inline constexpr auto kLoginTimeout = 10s;  ///< from the connection on, for TLS and login together
inline constexpr std::size_t kMaxPasswordChecks = 4'096;         ///< max checks waiting for the checker's thread
inline constexpr std::size_t kMaxAddressPasswordChecks = 1'024;  ///< max waiting checks per client address
inline constexpr auto kFirstLoginDelay = 100ms;  ///< before a wrong password is rejected; doubles with each one
inline constexpr auto kMaxLoginDelay = 2s;
inline constexpr auto kSuspectLoginInterval = 5ms;   ///< between attempts of a user and address after a failure
inline constexpr auto kSuspectTime = 1min;           ///< how long a failed login is remembered
inline constexpr std::size_t kMaxSuspects = 10'000;  ///< users and addresses whose wrong passwords a shard remembers

// Between nodes.
inline constexpr std::size_t kMaxPeerMessageBytes = 80 * kMiB;
inline constexpr std::size_t kMaxPeerQueuedBytes = 32 * kMiB;  ///< per connection; at this bound sending fails at once
inline constexpr auto kPeerConnectTimeout = 2s;                ///< TCP and hello together
inline constexpr auto kPeerReconnectMin = 20ms;                ///< doubles with each failure
inline constexpr auto kPeerReconnectMax = 500ms;
inline constexpr auto kPeerPingInterval = 500ms;  ///< something is sent at least this often
inline constexpr auto kPeerSilenceLimit = 2s;     ///< a connection silent for this long is closed
/// Fewer bytes than this, without a complete frame, count as silence.
inline constexpr std::size_t kPeerMinProgressBytes = 128 * kKiB;
/// Two processes that share a node id for this long mean a copied data directory.
inline constexpr auto kPeerConflictLimit = 3s;
inline constexpr std::size_t kMaxPeerHandshakes = 256;    ///< connections that have not said hello yet
inline constexpr std::size_t kPeerReadBytes = 64 * kKiB;  ///< read buffer per connection
inline constexpr std::uint32_t kMaxReplicas = 7;          ///< of a segment
inline constexpr std::uint32_t kReplicas = 3;             ///< default of --replication-factor
inline constexpr auto kHeartbeatInterval = 100ms;
inline constexpr auto kSuspectAfter = 1s;
/// How long a leader waits for a quorum that makes no progress, before it calls an outcome unknown.
inline constexpr auto kQuorumTimeout = 1s;
/// Replaces kQuorumTimeout while the replicas make progress with other records.
inline constexpr auto kSlowQuorumTimeout = 30s;
/// How long a follower may lag before the next segment is opened without it.
inline constexpr auto kFollowerTimeout = 2s;
/// A segment with too few replicas is rolled at this age, if there are nodes for more.
inline constexpr auto kRegrowDelay = 10s;
inline constexpr auto kReturnDelay = 1s;      ///< replaces kRegrowDelay right after a node has come or gone
inline constexpr auto kHandOverTimeout = 5s;  ///< how long a stopping node waits for others to lead its partitions
inline constexpr auto kSlowAfter = 1s;        ///< a node is degraded once its disk or CPU is slow for this long
inline constexpr auto kDegradedPause = 10s;   ///< a node stays degraded for this long after the last symptom
/// Max to which kDegradedPause grows for a node that is repeatedly too slow.
inline constexpr auto kMaxDegradedPause = 10min;
inline constexpr std::uint64_t kBalanceBytesPerSecond = 8 * kMiB;  ///< rate at which a shard copies from fuller nodes
inline constexpr std::uint64_t kBalanceSlackBytes = 16 * kMiB;     ///< a node this close to its share copies nothing
inline constexpr auto kCursorFlushInterval = 100ms;
inline constexpr auto kCallTimeout = 5s;

// Free disk space (storage/volume.h).
/// The part of a node's reserved disk space that only two files of the Raft log, and the small files that a start
/// replaces, may use.
inline constexpr std::uint64_t kLastReserveBytes = 4 * kMiB;
inline constexpr std::uint64_t kRaftLogReserveBytes = 16 * kMiB;  ///< for the Raft log up to the next snapshot
inline constexpr std::uint64_t kUpkeepReserveBytes = 8 * kMiB;    ///< at least, for failovers and transaction markers
inline constexpr std::uint64_t kReserveInodes = 128;              ///< at least; half of them are for Raft
/// Without --disk-reserve-bytes the reserve is a hundredth of the volume, but no more than this.
inline constexpr std::uint64_t kMaxDefaultReserveBytes = 256 * kMiB;
inline constexpr std::uint64_t kStoreReserveBytes = 1 * kMiB;  ///< the reserve of an embedded store
inline constexpr std::uint64_t kStoreReserveInodes = 16;
/// Extra disk space that writers may not use while topics are compacted: for a whole segment and its way through the
/// WAL. At most a tenth of the volume.
inline constexpr std::uint64_t kCompactionReserveBytes = 1280 * kMiB;
/// A node with less space for records counts as full. The rest is for the writes that come before all nodes know that.
inline constexpr std::uint64_t kFullBelowBytes = 8 * kMiB;
inline constexpr std::uint64_t kFullBelowInodes = 16;

// Repair.
inline constexpr std::size_t kRepairChunkBytes = 1 * kMiB;    ///< copied or verified at a time
inline constexpr std::size_t kRepairCopiesInFlight = 2;       ///< per shard
inline constexpr std::size_t kRepairSegmentsPerTick = 2'000;  ///< checked in each kRepairInterval
inline constexpr auto kRepairInterval = 100ms;
inline constexpr auto kRepairGrace = 30s;  ///< how long a node may be down before its replicas are rebuilt elsewhere
inline constexpr auto kRestartWait = 30s;  ///< how long a restarted node waits for others that may have later writes
inline constexpr auto kRepairTurn = 60s;   ///< how long one node tries to restore a replica before the next one does
inline constexpr auto kRepairRetryDelay = 5s;    ///< between two attempts to copy a segment
inline constexpr auto kScrubInterval = 24h * 7;  ///< default of --scrub-interval-s

// Retention and compaction.
/// Retention deletes whole segments. With this many in a partition, it exceeds its bound by at most a quarter.
inline constexpr std::uint64_t kRetentionShares = 4;
inline constexpr std::int64_t kDeleteRetentionMs = 86'400'000;  ///< default of delete.retention.ms, as in Kafka
inline constexpr double kMinDirtyRatio = 0.5;                   ///< default of min.cleanable.dirty.ratio, as in Kafka
inline constexpr std::size_t kKeyMapBytes = 128 * kMiB;         ///< default of --cleaner-map-bytes; one map per node
inline constexpr std::size_t kSmallKeyMapBytes = 1 * kMiB;      ///< each pass may have a map of this size
inline constexpr std::size_t kPassesInFlight = 4;               ///< per shard
inline constexpr std::size_t kMaxAssignedPasses = 32;           ///< per node, running or waiting
inline constexpr std::size_t kCleanerReadBytes = 256 * kKiB;
inline constexpr std::size_t kCleanerStepBytes = 64 * kKiB;  ///< bytes cleaned before the loop serves clients again
inline constexpr std::uint64_t kCleanedSegmentBytes = 128 * kMiB;  ///< segments are merged up to this size
inline constexpr std::size_t kMaxTombstoneCheckpoints = 16;        ///< per partition

// Mirrors.
inline constexpr std::size_t kMaxMirrors = 16;
inline constexpr std::size_t kMaxMirrorServers = 32;          ///< max servers that an operator names for a source
inline constexpr std::size_t kMaxMirrorNotices = 50;          ///< of a mirror; the last one counts the rest
inline constexpr std::size_t kMaxPromotionBytes = 16 * kMiB;  ///< of all records of promotions; the oldest go first
/// Max keys of a compacted partition that only one side of a comparison has.
inline constexpr std::size_t kMaxComparedKeys = 1'000'000;
inline constexpr std::size_t kMaxSourceBrokers = 512;
/// Max size of a source's response; a shard receives at most twice as much at a time.
inline constexpr std::size_t kMaxSourceResponseBytes = 64 * kMiB;
inline constexpr std::size_t kMaxSourceElements = 1'000'000;       ///< of all arrays of a response
inline constexpr std::uint64_t kMaxSourceGap = 1'000'000'000'000;  ///< offsets in a row without a record
inline constexpr std::chrono::milliseconds kMirrorRefresh = 30s;   ///< default of a mirror's refresh_ms
inline constexpr std::chrono::milliseconds kMirrorOffsetsInterval = 5s;
inline constexpr std::chrono::milliseconds kLongestPromotion = 1min;    ///< max duration, after its verification
inline constexpr std::chrono::milliseconds kLongestComparison = 10min;  ///< of `mirror verify`, after its wait
inline constexpr std::chrono::milliseconds kLongestReversal = 10min;    ///< of `mirror reverse`, after its wait
/// Replaces kLongestComparison with --records.
inline constexpr std::chrono::milliseconds kLongestRecordComparison = 168h;

// Metadata.
inline constexpr std::uint64_t kMetadataBytes = 1024 * kMiB;     ///< default of --metadata-bytes
inline constexpr std::uint64_t kMaxMetadataBytes = 1536 * kMiB;  ///< its max: a checkpoint is one protobuf message
inline constexpr std::uint64_t kMetadataWarningPercent = 80;     ///< of the budget
/// A partition with at least this number of segments on nodes rolls as seldom as it can.
inline constexpr std::size_t kManySegments = 50'000;
inline constexpr std::size_t kMaxCommandBytes = 256 * kKiB;  ///< one Raft entry; a work queue at all its bounds fits
inline constexpr std::size_t kMaxVoters = 5;
inline constexpr std::size_t kMaxNodes = 256;
/// Max proposals pending on one node, for its own clients and for other nodes.
inline constexpr std::size_t kMaxProposals = 65'536;
inline constexpr std::size_t kMaxProposalBytes = 32 * kMiB;  ///< max bytes of the proposals pending on one node
inline constexpr std::size_t kRaftLogFileBytes = 1 * kMiB;   ///< pre-written
/// About the size of one message with entries or a part of a snapshot.
inline constexpr std::size_t kRaftMessageBytes = 1 * kMiB;
inline constexpr std::size_t kRaftInflightEntries = 512;  ///< sent to a member that has not acknowledged them yet
inline constexpr std::size_t kMaxRaftSnapshotBytes = 2047 * kMiB;
inline constexpr std::uint64_t kSnapshotThresholdEntries = 1024;
/// Entries older than the snapshot, kept for slow followers.
inline constexpr std::uint64_t kSnapshotTrailingEntries = 8192;
inline constexpr std::size_t kSnapshotTrailingBytes = 8 * kMiB;  ///< max bytes of the trailing entries
inline constexpr std::size_t kMaxShards = 8;
inline constexpr auto kMonitorInterval = 10'000ms;  ///< default of WALRUS_MONITOR_CHECK_MS

}  // namespace walrus::limits
