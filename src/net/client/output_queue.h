// Unsent bytes of one socket: text gathered in one buffer, interleaved with shared bytes that are sent without a copy.
//
// Happy path: append() the bytes to send, write pieces() with one system call, drop() as many as the socket accepted. A
// queue without shared bytes is one string and costs no more than that. Memory: the text keeps its capacity until
// release(); shared bytes are freed as soon as they are dropped. Text that has grown to kFullTextBytes becomes shared
// bytes, too: one growing string would keep what was sent of it, and leave a copy behind at each doubling.
//
// One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"

namespace walrus::net {

class OutputQueue {
 public:
  /// The caller appends text to the returned string, before it calls any other method of the queue.
  std::string& text() {
    if (text_.size() >= kFullTextBytes) share_text();
    return text_;
  }
  void append(SharedBytes bytes);

  bool empty() const { return size() == 0; }
  /// Bytes not dropped yet.
  std::size_t size() const { return text_.size() - text_dropped_ + shared_bytes_; }
  /// Like size(), but partly sent shared bytes count in full: they are still in memory.
  std::size_t buffered_bytes() const { return size() + front_sent_; }
  /// The next bytes to send, in order: at most kMaxPieces runs of bytes, valid until the queue changes.
  std::span<const std::string_view> pieces();
  /// The first `count` bytes were sent.
  void drop(std::size_t count);
  void clear();

  std::size_t allocated_bytes() const;
  /// Allocated for text that is not there.
  std::size_t spare_bytes() const { return text_.capacity() - text_.size() + text_dropped_; }
  /// Appends the unsent rest of each piece that is sent without a copy. Other queues may hold the same bytes.
  void list_shared(std::vector<std::string_view>& pieces) const;
  /// Frees the memory of an empty queue.
  void release();

  static constexpr std::size_t kFullTextBytes = std::size_t{240} * 1024;
  static constexpr std::size_t kMaxPieces = 64;  // Socket::kMaxPieces

 private:
  struct Shared {
    std::uint64_t text_before;  // bytes of text before it, since the beginning
    SharedBytes bytes;
  };
  std::uint64_t text_position() const { return text_erased_ + text_dropped_; }
  void drop_text(std::size_t count);
  void share_text();

  std::string text_;  // dropped up to text_dropped_
  std::size_t text_dropped_ = 0;
  std::uint64_t text_erased_ = 0;  // bytes of text that have left text_
  std::vector<Shared> shared_;     // dropped up to shared_dropped_
  std::size_t shared_dropped_ = 0;
  std::size_t shared_bytes_ = 0;  // unsent bytes in shared_
  std::size_t front_sent_ = 0;    // bytes already sent of the first remaining piece in shared_
  std::vector<std::string_view> pieces_;
};

}  // namespace walrus::net
