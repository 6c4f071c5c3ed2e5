// Walks over the partitions of a view (View::partitions()), in an order that all views share. The view outlives it.
#pragma once

#include <iterator>
#include <memory>
#include <span>
#include <string_view>

namespace walrus::metadata {

/// Gives pairs of a name and its partition.
template <class Stripe>
class PartitionIterator {
 public:
  /// Begins after the name `after` in the first of `stripes`. REQUIRES: there is one.
  PartitionIterator(std::span<const std::shared_ptr<const Stripe>> stripes, std::string_view after)
      : stripes_(stripes), entry_(stripes.front()->partitions.upper_bound(after)) {
    skip_ends();
  }
  PartitionIterator begin() const { return *this; }
  std::default_sentinel_t end() const { return {}; }
  bool operator==(std::default_sentinel_t) const { return stripes_.empty(); }
  const auto& operator*() const { return *entry_; }
  PartitionIterator& operator++() {
    ++entry_;
    skip_ends();
    return *this;
  }

 private:
  void skip_ends() {
    while (entry_ == stripes_.front()->partitions.end()) {
      stripes_ = stripes_.subspan(1);
      if (stripes_.empty()) return;
      entry_ = stripes_.front()->partitions.begin();
    }
  }

  std::span<const std::shared_ptr<const Stripe>> stripes_;  // the one of entry_, and those that follow
  decltype(Stripe::partitions)::Iterator entry_;
};

}  // namespace walrus::metadata
