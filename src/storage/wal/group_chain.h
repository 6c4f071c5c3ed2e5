// Links the groups (writes) of a WAL into one sequence: their numbers, in each header the CRC of the group before, and
// the flags that tell recovery of failed writes and of promises. Loop thread only.
#pragma once

#include <cstdint>
#include <utility>

#include "storage/wal/wal_files.h"
#include "storage/wal/wal_format.h"

namespace walrus::storage {

class GroupChain {
 public:
  void begin(std::uint64_t log_id, std::uint64_t first_group) {
    log_id_ = log_id;
    next_group_ = first_group;
  }

  std::uint64_t log_id() const { return log_id_; }
  std::uint64_t next_group() const { return next_group_; }

  /// Appends the group in `buffer` to the chain: completes `header`, and writes it to the buffer. `durable`: the last
  /// group that is known to be durable.
  void append(char* buffer, wal::GroupHeader& header, std::uint64_t file, WalFiles::FirstLive first_live,
              std::uint64_t durable) {
    header.previous_crc = last_crc_;
    header.log_id = log_id_;
    header.file = file;
    header.group = next_group_++;
    header.durable = durable;
    header.first_live_file = first_live.file;
    header.first_live_group = first_live.group;
    if (void_from_ != 0 && !std::exchange(restart_issued_, true)) {
      header.flags |= wal::kFlagRestart;
      header.void_from = void_from_;
    }
    promise_flag_ |= header.flags & wal::kFlagPromises;
    header.flags |= promise_flag_;
    wal::seal_group(buffer, header);
    last_crc_ = header.crc;
  }

  /// The groups from `group` on are void; the next group records that.
  void fail_from(std::uint64_t group) {
    if (void_from_ == 0) void_from_ = group;
    restart_issued_ = false;
  }
  void on_durable(const wal::GroupHeader& header) {
    if ((header.flags & wal::kFlagRestart) != 0) void_from_ = 0;
  }

 private:
  std::uint64_t log_id_ = 0;
  std::uint64_t next_group_ = 1;
  std::uint32_t last_crc_ = 0;
  std::uint64_t void_from_ = 0;     // the first group that failed; 0 when a restart group has been durable since
  bool restart_issued_ = false;     // a restart group for void_from_ is being written
  std::uint16_t promise_flag_ = 0;  // kFlagPromises once a group of this WAL has held a promise
};

}  // namespace walrus::storage
