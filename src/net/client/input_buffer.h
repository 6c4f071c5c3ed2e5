// Bytes that were read from a socket and not consumed yet. Dropping a prefix only occasionally moves the rest.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace walrus::net {

class InputBuffer {
 public:
  std::string_view view() const { return std::string_view(bytes_).substr(taken_); }
  bool empty() const { return bytes_.empty(); }

  void append(std::string_view bytes) { bytes_.append(bytes); }
  void reserve(std::size_t bytes) { bytes_.reserve(bytes); }
  /// The first `count` bytes of view() were consumed.
  void drop(std::size_t count) {
    taken_ += count;
    if (taken_ == bytes_.size()) {
      bytes_.clear();
      taken_ = 0;
    } else if (taken_ > bytes_.size() / 2) {
      bytes_.erase(0, taken_);
      taken_ = 0;
    }
  }

  std::size_t allocated_bytes() const { return bytes_.capacity() > std::string().capacity() ? bytes_.capacity() : 0; }
  /// Frees what is allocated beyond view().
  void shrink() {
    std::string(view()).swap(bytes_);
    taken_ = 0;
  }
  /// Drops everything and frees the memory.
  void release() {
    std::string().swap(bytes_);  // assigning an empty string would keep the capacity
    taken_ = 0;
  }

 private:
  std::string bytes_;
  std::size_t taken_ = 0;  // consumed prefix; never all of bytes_, unless both are empty
};

}  // namespace walrus::net
