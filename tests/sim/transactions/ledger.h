// Judges transactions by what their clients do and see, without looking at the metadata (T1 to T6 of
// docs/internals/invariants.md). Nearly every observation implies an outcome: a record that is read was committed, and
// one that is skipped was aborted. Two observations that disagree are a violation, in whichever order they come.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "storage/transaction_batch.h"

namespace walrus::sim {

class Ledger {
 public:
  /// A transaction's number, from 1. The values of its records begin with it, and it is the offset that it commits.
  using Number = std::uint64_t;
  using Records = std::map<std::int64_t, std::string>;  ///< values by offset
  /// Stands for the records that belong to no transaction.
  static constexpr Number kPlain = 0;

  static Number transaction_of(std::string_view value);

  void set_compacted(const std::string& topic) { topics_[topic].compacted = true; }
  bool compacted(const std::string& topic) { return topics_[topic].compacted; }

  // Producers. The instances of a transactional id count from 0. Its group has the same name.
  std::size_t instances(const std::string& id) { return ids_[id].instances; }
  /// A new instance has its epoch. `earlier`: instances() when it asked for that.
  std::size_t initialized(const std::string& id, std::size_t earlier);
  Number begin(const std::string& id, std::size_t instance);
  std::string next_value(Number transaction);
  void written(const std::string& topic, std::int64_t offset, const std::string& key, const std::string& value);
  void offset_written(Number transaction);
  void asks_to_commit(Number transaction);
  void told(Number transaction, bool committed);

  // Committed readers.
  void delivered(const std::string& topic, std::int64_t offset, const std::string& value);
  /// These are all the records from `from` up to `next`.
  void read(const std::string& topic, std::int64_t from, std::int64_t next, const Records& records);
  /// `closed`: the transaction of the producer's batches since its last marker, if the reader has seen one.
  void marker(const std::string& topic, std::int64_t offset, const storage::Marker& marker,
              std::optional<Number> closed);
  /// What the leader of the segment with this epoch would tell a reader now.
  void last_stable(const std::string& topic, Epoch epoch, std::int64_t offset);
  /// The transactions whose offsets were accepted so far.
  const std::set<Number>& offsets(const std::string& id) { return ids_[id].offsets; }
  /// `before`: offsets() when the request was sent.
  void stable_offset(std::int64_t offset, const std::set<Number>& before);
  /// Whether `records` has all records known to be committed, except those that compaction may have removed.
  bool has_all(const std::string& topic, const Records& records);
  /// These are the committed records of a restored cluster, by topic. Each transaction has to be there whole or not at
  /// all, and those that are `due` have to be there.
  void restored(const std::map<std::string, Records>& topics, std::set<Number> due);

  std::vector<std::string> groups() const;
  std::uint64_t count(bool committed) const;
  void found(std::string what);
  /// The first violation; empty when there was none.
  const std::string& violation() const { return violation_; }

 private:
  struct Transaction {
    std::string id;
    std::size_t instance = 0;
    bool asked_to_commit = false;
    std::optional<bool> committed = {};
    std::string evidence = {};
    std::map<std::string, std::int64_t> markers = {};  // by topic
  };
  struct Id {
    std::size_t instances = 0;
    std::size_t fenced = 0;  // instances below this number are fenced
    std::set<Number> offsets;
  };
  struct Record {
    Number transaction = 0;
    std::string key;
    std::string value;
  };
  struct Topic {
    bool compacted = false;
    std::map<std::int64_t, Record> records;       // acknowledged ones
    std::map<std::string, std::int64_t> offsets;  // the offset of each record, by value
    std::map<std::pair<ProducerId, std::uint32_t>, std::int64_t> markers;
    std::map<Epoch, std::int64_t> last_stable;
    std::int64_t stable = 0;  // the highest offset in last_stable
  };

  /// `evidence` begins with the invariant's name.
  void conclude(Number number, bool committed, const std::string& evidence);
  void passed(const std::string& topic, std::int64_t offset, Number transaction);
  bool replaced(const Topic& topic, std::int64_t offset) const;

  std::vector<Transaction> transactions_{{.asked_to_commit = true, .committed = true, .evidence = "I1: it is none"}};
  std::map<std::string, Id> ids_;
  std::map<std::string, Topic> topics_;
  std::uint64_t values_ = 0;
  std::string violation_;
};

}  // namespace walrus::sim
