// The result of a call to the embedded store: a value or an Error. No call throws, except std::bad_alloc when memory
// runs out. Depends on the standard library only.
#pragma once

#if __cplusplus <= 202002L
#error "Walrus needs C++23: compile with -std=c++23, by g++ 12, clang 19 or later"
#include <stop here: more errors would only follow from that one>
#endif

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace walrus::store {

// libstdc++ 16 has changed the layout of std::move_only_function, so a program and a library from different sides of
// that version corrupt each other's memory. The library defines only its own side's symbol, and they do not link.
#if defined(_GLIBCXX_RELEASE) && _GLIBCXX_RELEASE >= 16
extern "C" const char walrus_must_be_built_by_gcc_16_or_later_like_the_program;
[[gnu::used]] static const char* const kAbi = &walrus_must_be_built_by_gcc_16_or_later_like_the_program;
#else
extern "C" const char walrus_must_be_built_by_gcc_15_or_earlier_like_the_program;
[[gnu::used]] static const char* const kAbi = &walrus_must_be_built_by_gcc_15_or_earlier_like_the_program;
#endif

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
