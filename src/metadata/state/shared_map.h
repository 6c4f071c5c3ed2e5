// A sorted map whose copies share memory. Its entries lie in small immutable leaves, and a write replaces one leaf. So
// a copy costs a pointer for each leaf, and the comparison with an earlier copy skips the leaves that both have.
//
// A write invalidates all iterators and references. Any thread may copy and read a map; only its sole owner may write.
#pragma once

#include <boost/iterator/iterator_facade.hpp>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <iterator>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

namespace walrus::metadata {

template <class Key, class Value>
class SharedMap {
 public:
  using Entry = std::pair<Key, Value>;

 private:
  static constexpr std::size_t kMaxLeafEntries = 24;
  using Leaf = std::vector<Entry>;  // never empty
  using LeafPtr = std::shared_ptr<const Leaf>;

 public:
  class Iterator : public boost::iterator_facade<Iterator, const Entry, boost::forward_traversal_tag> {
   public:
    Iterator() = default;

   private:
    friend class SharedMap;
    friend class boost::iterator_core_access;
    Iterator(const LeafPtr* leaf, std::ptrdiff_t position) : leaf_(leaf), position_(position) {}

    const Entry& dereference() const { return (*leaf_)->begin()[position_]; }
    bool equal(const Iterator& other) const { return leaf_ == other.leaf_ && position_ == other.position_; }
    void increment() {
      if (++position_ == std::ssize(**leaf_)) *this = {leaf_ + 1, 0};
    }

    const LeafPtr* leaf_ = nullptr;
    std::ptrdiff_t position_ = 0;
  };

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  bool contains(const auto& key) const { return find(key) != nullptr; }
  Iterator begin() const { return {leaves_.data(), 0}; }
  Iterator end() const { return {leaves_.data() + leaves_.size(), 0}; }

  /// Null when there is none.
  const Value* find(const auto& key) const {
    const Iterator entry = lower_bound(key);
    return entry != end() && entry->first == key ? &entry->second : nullptr;
  }

  /// A copy of the value; Value() when there is none.
  Value get(const auto& key) const {
    const Value* const found = find(key);
    return found != nullptr ? *found : Value();
  }

  Iterator lower_bound(const auto& key) const {
    if (leaves_.empty()) return end();
    const LeafPtr& leaf = leaves_[leaf_for(key)];
    const auto entry = lower_bound_in(*leaf, key);
    return entry == leaf->end() ? end() : Iterator(&leaf, entry - leaf->begin());
  }

  Iterator upper_bound(const auto& key) const {
    const Iterator entry = lower_bound(key);
    return entry != end() && entry->first == key ? std::next(entry) : entry;
  }

  /// A write. Adds the key if it is new.
  Value& operator[](const Key& key) {
    const std::size_t index = leaves_.empty() ? 0 : leaf_for(key);
    const auto leaf = std::make_shared<Leaf>();
    if (!leaves_.empty()) {
      leaf->reserve(leaves_[index]->size() + 1);
      *leaf = *leaves_[index];
    }
    auto entry = lower_bound_in(*leaf, key);
    if (entry == leaf->end() || entry->first != key) {
      entry = leaf->emplace(entry, key, Value());
      ++size_;
    }
    (leaves_.empty() ? leaves_.emplace_back() : leaves_[index]) = leaf;
    if (leaf->size() <= kMaxLeafEntries) return entry->second;
    const auto middle = leaf->begin() + kMaxLeafEntries / 2;
    const auto lower = std::make_shared<Leaf>(std::move_iterator(leaf->begin()), std::move_iterator(middle));
    const auto upper = std::make_shared<Leaf>(std::move_iterator(middle), std::move_iterator(leaf->end()));
    leaves_[index] = lower;
    leaves_.insert(leaves_.begin() + static_cast<std::ptrdiff_t>(index + 1), upper);
    return (entry < middle ? lower->begin() + (entry - leaf->begin()) : upper->begin() + (entry - middle))->second;
  }

  /// A write. Calls `change(key, value)` for each entry.
  void change_each(auto&& change) {
    for (LeafPtr& shared : leaves_) {
      const auto leaf = std::make_shared<Leaf>(*shared);
      for (auto& [key, value] : *leaf) change(std::as_const(key), value);
      shared = leaf;
    }
  }

  void erase(const Key& key) {
    if (find(key) == nullptr) return;
    const auto place = leaves_.begin() + static_cast<std::ptrdiff_t>(leaf_for(key));
    auto leaf = std::make_shared<Leaf>(**place);
    leaf->erase(lower_bound_in(*leaf, key));
    --size_;
    if (leaf->empty()) {
      leaves_.erase(place);
    } else {
      *place = std::move(leaf);
    }
  }

  /// Calls `visit(earlier, value)` for each value that differs from the one in `before`, in order. `earlier` is null
  /// for a new key.
  void each_changed(const SharedMap& before, auto&& visit) const {
    Iterator old = before.begin();
    const Iterator old_end = before.end();
    for (const LeafPtr& leaf : leaves_) {
      if (old != old_end && *old.leaf_ == leaf) {
        old = {old.leaf_ + 1, 0};
        continue;
      }
      for (const auto& [key, value] : *leaf) {
        while (old != old_end && old->first < key) ++old;
        const Value* const earlier = old != old_end && old->first == key ? &(old++)->second : nullptr;
        if (earlier == nullptr || *earlier != value) visit(earlier, value);
      }
    }
  }

 private:
  /// The index of the leaf that has the key, or would get it. REQUIRES: the map has a leaf.
  std::size_t leaf_for(const auto& key) const {
    const auto ends_before = [&key](const LeafPtr& leaf) { return leaf->back().first < key; };
    return static_cast<std::size_t>(std::partition_point(leaves_.begin(), leaves_.end() - 1, ends_before) -
                                    leaves_.begin());
  }
  static auto lower_bound_in(auto& leaf, const auto& key) {
    return std::ranges::lower_bound(leaf, key, std::less(), &Entry::first);
  }

  std::vector<LeafPtr> leaves_;
  std::size_t size_ = 0;
};

template <class Key>
using SharedSet = SharedMap<Key, std::monostate>;

}  // namespace walrus::metadata
