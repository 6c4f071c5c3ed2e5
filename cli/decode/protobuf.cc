// Protobuf in Confluent's framing (schema.h), shown in Protobuf's own mapping to JSON.
#include <google/protobuf/any.pb.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/empty.pb.h>
#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/stubs/logging.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/wrappers.pb.h>

#include <memory>
#include <utility>
#include <vector>

#include "cli/decode/schema.h"
#include "cli/decode/zigzag.h"
#include "security/base64.h"

namespace walrus::cli {
namespace {

namespace pb = google::protobuf;

constexpr int kMaxBraces = 30;  // the parser recurses for each, and for each "<" in an option

/// Registries know these files without a reference.
constexpr std::pair<const char*, const char*> kCommonFiles[] = {
    {"confluent/type/decimal.proto",
     "package confluent.type; message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }"},
    {"google/type/date.proto", "package google.type; message Date { int32 year = 1; int32 month = 2; int32 day = 3; }"},
    {"google/type/latlng.proto", "package google.type; message LatLng { double latitude = 1; double longitude = 2; }"},
    {"google/type/money.proto",
     "package google.type; message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }"},
    {"google/type/timeofday.proto",
     "package google.type; message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; "
     "}"}};

std::unexpected<Error> proto_error(std::string why) { return fail(ErrorCode::kInvalidArgument, std::move(why)); }

struct FirstProtoError : pb::io::ErrorCollector, pb::DescriptorPool::ErrorCollector {
  void AddError(int /*line*/, int /*column*/, const std::string& message) override {
    if (text.empty()) text = message;
  }
  void AddError(const std::string& /*file*/, const std::string& /*element*/, const pb::Message* /*descriptor*/,
                ErrorLocation /*location*/, const std::string& message) override {
    AddError(0, 0, message);
  }
  std::string text;
};

Result<pb::FileDescriptorProto> parse_proto_file(const std::string& text) {
  pb::FileDescriptorProto file;
  if (const auto binary = security::from_base64(text); binary && file.ParseFromString(*binary)) return file;
  FirstProtoError error;
  pb::io::ArrayInputStream counted(text.data(), static_cast<int>(text.size()));
  int depth = 0;
  for (pb::io::Tokenizer tokens(&counted, &error); tokens.Next();) {
    const std::string& token = tokens.current().text;
    depth += token == "{" || token == "<" ? 1 : (token == "}" || token == ">") && depth > 0 ? -1 : 0;
    if (depth > kMaxBraces) return proto_error("the schema is nested too deeply");
  }
  pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
  pb::io::Tokenizer tokens(&input, &error);
  file.Clear();
  if (!pb::compiler::Parser().Parse(&tokens, &file)) {
    return proto_error("the schema is no .proto file that can be read");
  }
  return file;
}

struct ProtoSchemas {
  pb::DescriptorPool pool;
  pb::DynamicMessageFactory factory{&pool};
  const pb::FileDescriptor* last = nullptr;
  bool has_maps_as_text = false;  ///< of the last file

  Status add(pb::FileDescriptorProto file, const std::string& name) {
    if (pool.FindFileByName(name) != nullptr) return {};
    file.set_name(name);
    FirstProtoError error;
    last = pool.BuildFileCollectingErrors(file, &error);
    return last != nullptr ? Status() : proto_error("the schema is invalid: " + error.text);
  }

  /// Adds the files that `file` imports, and that a registry need not list.
  Status add_imports(const pb::FileDescriptorProto& file) {
    for (const std::string& name : file.dependency()) {
      for (const pb::Descriptor* known :
           {pb::Any::descriptor(), pb::Duration::descriptor(), pb::Empty::descriptor(), pb::FieldMask::descriptor(),
            pb::Struct::descriptor(), pb::Timestamp::descriptor(), pb::BoolValue::descriptor(),
            pb::FileOptions::descriptor()}) {
        pb::FileDescriptorProto copy;
        if (known->file()->name() != name) continue;
        known->file()->CopyTo(&copy);
        WALRUS_TRY(add(std::move(copy), name));
      }
      for (const auto& [common, text] : kCommonFiles) {
        if (name != common) continue;
        WALRUS_ASSIGN(pb::FileDescriptorProto parsed, parse_proto_file(std::string("syntax = 'proto3'; ") + text));
        WALRUS_TRY(add(std::move(parsed), name));
      }
    }
    return {};
  }
};

/// Null if there is none. `skips_maps`: the types that the compiler adds for the entries of maps are not counted.
const pb::Descriptor* message_at(const pb::FileDescriptor& file, const std::vector<std::int64_t>& indexes,
                                 bool skips_maps) {
  const pb::Descriptor* type = nullptr;
  for (std::int64_t left : indexes) {
    const pb::Descriptor* const outer = std::exchange(type, nullptr);
    const int count = outer != nullptr ? outer->nested_type_count() : file.message_type_count();
    for (int i = 0; i < count && left >= 0; ++i) {
      const pb::Descriptor* const each = outer != nullptr ? outer->nested_type(i) : file.message_type(i);
      if (skips_maps && each->options().map_entry()) continue;
      if (left-- == 0) type = each;
    }
    if (type == nullptr || type->options().map_entry()) return nullptr;
  }
  return type;
}

/// The indexes say which message of the file this is, and which one inside it. None stands for the first. Java's
/// serializer counts the messages of the schema's text, and others those of the compiled file.
Result<const pb::Descriptor*> take_message_type(const ProtoSchemas& schemas, std::string_view& bytes) {
  WALRUS_ASSIGN(const std::int64_t count, take_zigzag(bytes));
  if (count < 0 || count > kMaxBraces) return proto_error("the schema has no such message");
  std::vector<std::int64_t> indexes(static_cast<std::size_t>(count));
  for (std::int64_t& index : indexes) {
    WALRUS_ASSIGN(index, take_zigzag(bytes));
  }
  if (indexes.empty()) indexes.push_back(0);
  for (const bool skips_maps : {schemas.has_maps_as_text, !schemas.has_maps_as_text}) {
    if (const pb::Descriptor* const type = message_at(*schemas.last, indexes, skips_maps)) return type;
  }
  return proto_error("the schema has no such message");
}

Result<std::string> decode_message(ProtoSchemas& schemas, std::string_view bytes) {
  const pb::LogSilencer silence;
  WALRUS_ASSIGN(const pb::Descriptor* const type, take_message_type(schemas, bytes));
  const std::unique_ptr<pb::Message> message(schemas.factory.GetPrototype(type)->New());
  if (!message->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return proto_error("the value does not fit the schema");
  }
  const std::size_t whole = message->ByteSizeLong();
  message->DiscardUnknownFields();
  if (message->ByteSizeLong() != whole) {
    return proto_error("the value has fields that its schema and the references lack");
  }
  pb::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  options.always_print_primitive_fields = true;
  std::string json;
  const auto printed = pb::util::MessageToJsonString(*message, &json, options);
  if (!printed.ok()) return proto_error(printed.ToString());
  return json;
}

}  // namespace

Result<Decode> protobuf_decoder(const Schema& schema) {
  const pb::LogSilencer silence;
  const auto schemas = std::make_shared<ProtoSchemas>();
  schemas->pool.AllowUnknownDependencies();  // such as those that only define options
  for (const Schema::Text& each : schema.texts) {
    WALRUS_ASSIGN(pb::FileDescriptorProto file, parse_proto_file(each.text));
    schemas->has_maps_as_text = each.text.contains("map<") || each.text.contains("map <");
    WALRUS_TRY(schemas->add_imports(file));
    WALRUS_TRY(schemas->add(std::move(file), &each == &schema.texts.back() ? "<the schema>" : each.name));
  }
  return [schemas](std::string_view bytes) { return decode_message(*schemas, bytes); };
}

}  // namespace walrus::cli
