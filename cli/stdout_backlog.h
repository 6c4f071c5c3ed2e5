// Tells how much of what was written to stdout its reader has not taken yet. Main thread.
//
// A pipe tells that to the byte. A socket counts whole messages, with their overhead, so it errs on the high side; over
// TCP it counts what the other side's kernel has not acknowledged. A file or a terminal has no backlog.
#pragma once

#include <cstdint>
#include <optional>

namespace walrus::cli {

class StdoutBacklog {
 public:
  StdoutBacklog();

  bool can_exist() const { return kind_ != Kind::kNone; }
  /// The bytes of all writers. Nothing once a socket has dropped them. `write_failed`: a write to stdout has failed.
  std::optional<std::uint64_t> bytes(bool write_failed) const;

 private:
  enum class Kind : std::uint8_t { kNone, kPipe, kSocket };
  Kind kind_ = Kind::kNone;
};

}  // namespace walrus::cli
