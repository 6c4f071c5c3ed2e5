// Shares the memory for the members of a shard's groups among clients, so that one client cannot take all of it.
//
// A group is charged to the client that last made it grow. A request fits if the bytes of all groups, plus those of its
// source once more, plus those of its connection once more, stay within the capacity. So a source can fill half of what
// the others leave, and a connection a third (docs/internals/adr/0043). Pure; one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "base/memory_pools.h"
#include "consumer_groups/group_messages.h"

namespace walrus::consumer_groups {

class GroupBudget {
 public:
  static constexpr std::size_t kSmallGrowth = std::size_t{32} << 10;

  /// The bytes of one group. They are freed with it; the budget outlives it.
  class Charge {
   public:
    explicit Charge(GroupBudget& budget) : budget_(budget) {}
    Charge(const Charge&) = delete;
    Charge& operator=(const Charge&) = delete;
    ~Charge() { resize(0); }

    void resize(std::size_t bytes);
    void transfer_to(const Sender& sender);
    const Sender& sender() const { return sender_; }

   private:
    friend GroupBudget;
    GroupBudget& budget_;
    Sender sender_;  // at first nobody: groups from other coordinators share one allowance
    std::size_t bytes_ = 0;
  };

  /// A ninth of `max_bytes` is a reserve beyond the capacity, only for small requests, so that large requests do not
  /// shut out the other programs of their own source.
  explicit GroupBudget(std::size_t max_bytes = kLargestMemory.group_members) : max_bytes_(max_bytes) {}

  std::size_t bytes() const { return total_; }
  std::size_t max_bytes() const { return max_bytes_; }
  std::size_t capacity() const { return max_bytes_ - max_bytes_ / 9; }
  bool fits(const Sender& sender, std::size_t growth) const { return fits_without(0, sender, growth); }
  /// For a request that does not fit: whether it would fit if its connection were charged for no group but `group`,
  /// which may be null.
  bool is_own_excess(const Sender& sender, std::size_t growth, const Charge* group) const;

 private:
  /// Like fits(), as if the connection were charged `forgiven` bytes less.
  bool fits_without(std::size_t forgiven, const Sender& sender, std::size_t growth) const;

  const std::size_t max_bytes_;
  std::size_t total_ = 0;
  // Bytes charged to each source and connection. Entries with 0 bytes are removed.
  std::map<std::string, std::size_t> by_source_;
  std::map<std::uint64_t, std::size_t> by_connection_;
};

}  // namespace walrus::consumer_groups
