// Keeps the witness of a running shard (witness.h) up to date. No acknowledgement waits for it.
//
// The witness is written at once when the WAL moves to another file or comes near the size that the witness names, and
// within a second of any other change. An idle WAL writes nothing.
//
// Failure: a witness that cannot be written only detects fewer losses. The failure is logged once.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "io/loop.h"
#include "io/witness_file.h"
#include "storage/wal/wal_files.h"
#include "storage/wal/witness.h"

namespace walrus::storage {

class WitnessWriter {
 public:
  /// `synced`: each write of the WAL is durable when it is done. Otherwise the witness names only its files. The
  /// references outlive the object.
  WitnessWriter(io::Disk& disk, io::Loop& loop, std::string path, const WalFiles& files, bool synced);

  const wal::Checkpoint& checkpoint() const { return witness_.checkpoint; }
  /// This checkpoint is durable.
  void on_checkpoint(const wal::Checkpoint& checkpoint);
  /// A group is about to be written at `location`.
  void on_placed(const WalFiles::Location& location);
  /// The WAL has acknowledged this group, which has entries.
  void on_written(std::uint64_t group);
  void set_promise_files(const wal::PromiseFiles& files);

  /// Blocking; for opening and closing the WAL. Does nothing while another write is in flight.
  void write_now();
  /// From now on only write_now() writes. `done` runs when no other write is in flight, perhaps at once.
  void stop(io::Task done);
  /// Writes at once what would have been written within a second. `done` runs when that write has ended.
  void flush(io::Task done);
  /// Blocking. Writes the file anew, in case it is damaged or gone.
  void write_anew();

 private:
  std::string encode();
  void write_later();
  void write_soon();
  void note_outcome(const Status& written);

  io::Loop& loop_;
  const WalFiles& files_;
  const bool synced_;
  io::WitnessFile file_;
  wal::Witness witness_;
  bool writing_ = false;
  bool write_again_ = false;       // when the write in flight is done
  std::vector<io::Task> flushes_;  // callbacks of flush() that wait for the next write
  bool stopped_ = false;
  io::Task on_stopped_;
  bool warned_ = false;
  io::Timer timer_;
};

}  // namespace walrus::storage
