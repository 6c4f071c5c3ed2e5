#include "metadata/state/feature_level.h"

#include <fmt/core.h>

#include <vector>

#include "metadata.pb.h"

namespace walrus::metadata {

std::string newer_program_needed(std::uint32_t active, std::uint32_t known) {
  return fmt::format(
      "the cluster has metadata level {}, the node's walrusd knows level {} at most: install a newer walrusd; the "
      "node's data is intact{}",
      active, known, known < kKnownLevel ? ". If it has --max-metadata-level, raise that" : "");
}

Status allowed_at(std::uint32_t active, const google::protobuf::Message& command) {
  const google::protobuf::Reflection& access = *command.GetReflection();
  if (!access.GetUnknownFields(command).empty()) {
    return fail(ErrorCode::kUnsupported, "the leader does not know this command: a newer walrusd is needed there");
  }
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  access.ListFields(command, &fields);
  for (const auto* field : fields) {
    const std::uint32_t since = field->options().GetExtension(since_level);
    if (since > active) {
      return fail(ErrorCode::kUnsupported,
                  fmt::format("{} needs metadata level {}, and the cluster has level {}: it rises once all nodes run "
                              "a walrusd that knows it",
                              field->name(), since, active));
    }
    if (field->cpp_type() != google::protobuf::FieldDescriptor::CPPTYPE_MESSAGE) continue;
    if (!field->is_repeated()) {
      WALRUS_TRY(allowed_at(active, access.GetMessage(command, field)));
      continue;
    }
    for (int i = 0; i < access.FieldSize(command, field); ++i) {
      WALRUS_TRY(allowed_at(active, access.GetRepeatedMessage(command, field, i)));
    }
  }
  return {};
}

}  // namespace walrus::metadata
