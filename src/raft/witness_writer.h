// Keeps the witness of a Raft member (witness.h) up with what is durable in its other files.
//
// Blocking; any one thread at a time.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "base/result.h"
#include "io/file.h"
#include "io/witness_file.h"
#include "raft/witness.h"

namespace walrus::raft {

class WitnessWriter {
 public:
  /// With an empty `path` the member has no witness, and nothing is written.
  WitnessWriter(io::Disk& disk, std::string path) : disk_(disk), file_(disk, std::move(path)) {}

  io::WitnessFile& file() { return file_; }
  /// An existing witness must never have an earlier vote than one that the member has sent. On a full disk there may
  /// be no witness for a while, which is no error.
  Status save(const Witness& witness);
  /// After an append. Writes the witness at once if the members have changed or the log has a new file.
  void follow_log(LogPosition position, bool has_other_voters, bool members_changed);
  /// Writes the witness if it is behind the log. A failure is logged.
  void flush();
  /// As flush(), unless the last write has failed. Nothing more is written before the next save().
  void close();

 private:
  io::Disk& disk_;
  io::WitnessFile file_;
  std::optional<Witness> durable_;
  LogPosition witnessed_;  // the log's position at the last attempt to write the witness
};

}  // namespace walrus::raft
