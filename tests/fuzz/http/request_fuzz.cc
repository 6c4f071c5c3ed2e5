// A request goes through every parser of the HTTP API. Its body stays within the bound, and a record that is accepted
// comes back unchanged from its own JSON.
#include <nlohmann/json.hpp>

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <tuple>

#include "base/assert.h"
#include "http/guard.h"
#include "http/parameters.h"
#include "http/position.h"
#include "http/record_json.h"
#include "http/request_parser.h"

namespace {

using namespace walrus;
using namespace walrus::http;
constexpr std::size_t kMaxBodyBytes = 512;

/// Empty when the line is no record.
std::string batch_of(std::string_view line) {
  const Result<NewRecord> record = parse_record(line);
  storage::BatchBuilder batch;
  return record && add_record(batch, *record, 1) ? batch.finish(Offset(0)) : std::string();
}

void check_record(std::string_view line, std::size_t preview) {
  const std::string batch = batch_of(line);
  if (batch.empty()) return;
  const storage::RecordView record = storage::BatchReader(batch).next().value().value();
  WALRUS_ASSERT(batch_of(walrus::http::record_json(0, record, std::numeric_limits<std::size_t>::max()).dump()) ==
                batch);
  std::ignore = walrus::http::record_json(0, record, preview).dump();  // throws unless all text is UTF-8
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view input(reinterpret_cast<const char*>(data), size);
  RequestParser parser;
  const auto head = parser.take_head(input);
  if (!head || !*head) return 0;
  const Request& request = **head;
  const std::string body = request.has_body ? parser.take_body(input, kMaxBodyBytes).value_or("").value_or("") : "";
  WALRUS_ASSERT(body.size() <= kMaxBodyBytes);
  std::ignore = split_path(request.path());
  std::ignore = check_host(request, {});
  std::ignore = check_origin(request);
  Parameters parameters;
  std::ignore = parameters.add_query(request.query());
  std::ignore = parameters.add_body(body);
  std::ignore = parameters.check_names("from key configs");
  std::ignore = parse_topic_position("from", parameters.text("from").value_or(""));
  check_record(body, size % 8);
  return 0;
}
