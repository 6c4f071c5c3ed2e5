// Finds commands of one kind in the Raft log, committed or not, without parsing the others. Loop thread only.
#pragma once

#include <google/protobuf/io/coded_stream.h>

#include <cstdint>
#include <string_view>
#include <vector>

#include "metadata.pb.h"
#include "raft/consensus.h"

namespace walrus::metadata {

inline std::vector<Command> logged_commands(const raft::Consensus& member, Command::KindCase kind) {
  std::vector<Command> found;
  for (const std::string_view bytes : member.commands_in_log()) {
    google::protobuf::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                                 static_cast<int>(bytes.size()));
    if (input.ReadTag() >> 3 != static_cast<std::uint32_t>(kind)) continue;  // a command has one field
    if (!found.emplace_back().ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) found.pop_back();
  }
  return found;
}

}  // namespace walrus::metadata
