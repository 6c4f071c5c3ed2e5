// What a node knows to be wrong, and what an operator can do about it (docs/internals/adr/0056). `walrus-cli status`,
// the console and the gauges all show this list. Plain values; any thread.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace walrus {

/// How long a roll, a failover, a write or a thread may be slow before that counts as a problem.
inline constexpr auto kProblemAfter = std::chrono::seconds(5);

/// The numbers are sent between nodes.
enum class ProblemKind : std::uint8_t {
  kUnwritable,
  kUnreadable,
  kBadReplica,  ///< damaged, failed or lagging, while other replicas serve the clients
  kDiskFull,
  kDiskFailing,
  kDamagedFile,  ///< a file other than a segment's
  kRaftSuspended,
  kNotResponding,
  kOverloaded,
  kDeadLettersHeld,
  kConfigsUnconfirmed,  ///< after a forced promotion
};
inline constexpr std::array<std::string_view, 11> kProblemKindNames = {
    "unwritable",     "unreadable",     "bad_replica", "disk_full",         "disk_failing",       "damaged_file",
    "raft_suspended", "not_responding", "overloaded",  "dead_letters_held", "configs_unconfirmed"};

/// Any number of partitions, and the names of the first ones.
struct PartitionCount {
  static constexpr std::size_t kMaxNames = 10;

  std::uint64_t count = 0;
  std::vector<std::string> names = {};
  std::string last = {};  ///< a partition without a name above counts once if it is added several times in a row

  void add(std::string_view name);
  void add(const PartitionCount& more);
};

struct Problem {
  ProblemKind kind = ProblemKind::kUnwritable;
  std::string cause;   ///< begins in lower case; names no topic, since not every client may see those
  std::string advice;  ///< whole sentences
  PartitionCount partitions = {};
  std::map<std::string, double> writers = {};  ///< of kOverloaded: the bytes a second of each client
  double fullness = 0;                         ///< of kOverloaded: for what share of the time the resource was full

  /// The cause, followed by the heaviest writers.
  std::string full_cause() const;
  /// Clients get errors.
  bool critical() const { return kind == ProblemKind::kUnwritable || kind == ProblemKind::kUnreadable; }
  /// "2 partitions cannot be written to (a, b): <cause>", or the cause alone.
  std::string text() const;
};

/// A list in which problems with the same kind and cause are merged. Of several causes of overload, it keeps the
/// fullest.
class Problems {
 public:
  /// Causes beyond this limit are merged into the last entry of their kind.
  static constexpr std::size_t kMaxCausesOfKind = 8;

  void add(const Problem& problem);
  void add(const Problems& more);
  void add(ProblemKind kind, std::string_view partition, std::string_view cause, std::string_view advice);
  /// Adds to the writers of the overload, if there is one now or later.
  void add_writers(const std::map<std::string, double>& writers);
  /// Removes the partition names that `may_see` rejects. The counts stay.
  void keep_names_if(const std::function<bool(std::string_view partition)>& may_see);

  const std::vector<Problem>& list() const { return list_; }
  /// The number of partitions with this kind of problem or, if it concerns no partition, the number of its causes.
  std::uint64_t count(ProblemKind kind) const;

 private:
  Problem& entry_for(ProblemKind kind, std::string_view cause, std::string_view advice);

  std::vector<Problem> list_;
  std::map<std::string, double> writers_;  // until there is an overload
};

}  // namespace walrus
