// The result of a call to the embedded store: a value or an Error. No call throws, except std::bad_alloc when memory
// runs out. Depends on the standard library only.
#pragma once

#include <version>

// Earlier releases of libstdc++ lay out std::move_only_function differently than the library does.
#if __cplusplus <= 202002L || _GLIBCXX_RELEASE < 16
#error "Walrus needs C++23 and the standard library of GCC 16 or later: compile with g++ -std=c++23"
#include <stop here: more errors would only follow from that one>
#endif

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace walrus::store {

/// For programs to branch on. The numbers never change their meaning; new ones may be added.
enum class ErrorCode : std::uint8_t {
  kInvalidArgument = 1,  ///< an invalid option, name or size; nothing was done
  kNotFound = 2,         ///< no such topic or cursor, or the topic was removed
  kOutOfRange = 3,       ///< an offset before the start of the topic or past its end
  kTooLarge = 4,         ///< a record or batch beyond kMaxBatchBytes; nothing was done
  kConflict = 5,         ///< the directory is already open in this or another process; `detail` says which
  kClosed = 6,           ///< the store was closed; nothing was done
  kDiskFull = 7,         ///< not appended; appends succeed again once there is space
  kIo = 8,               ///< the disk has failed. For an append, the outcome is unknown until a restart
  kCorrupt = 9,          ///< stored bytes are damaged; `detail` names the file and position
  kUnavailable = 10,     ///< not executed, retriable: too much data is waiting for the disk
  kUnsupported = 11,     ///< written in a format or with a codec that this version does not know
};

/// The code's fixed text, such as "disk full".
std::string_view error_text(ErrorCode code);

struct Error {
  ErrorCode code = ErrorCode::kIo;
  std::string detail;  ///< what happened where; may be empty

  /// "text" or "text: detail", one line for people.
  std::string message() const;
};

template <class T>
using Result = std::expected<T, Error>;
using Status = Result<void>;

}  // namespace walrus::store
