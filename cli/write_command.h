// The one-off commands that write and print an offset: append, expect, fence. Only the offset goes to stdout.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

struct WriteOptions {
  std::string verb{};        ///< APPEND, EXPECT or FENCE
  std::uint64_t number = 0;  ///< expect: the offset at which the topic ends; fence: the token
  bool binary = false;       ///< stdin is stored byte for byte, without text_decoder.h
};

/// Without a payload, all of stdin is the record.
ExitStatus run_write(const client::Options& options, const WriteOptions& write, const std::string& topic,
                     const std::optional<std::string>& payload);

}  // namespace walrus::cli
