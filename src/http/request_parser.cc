#include "http/request_parser.h"

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/status.hpp>
#include <boost/beast/http/string_body.hpp>
#include <fmt/core.h>

#include <limits>
#include <utility>

#include "base/text_encoding.h"

namespace walrus::http {

namespace beast = boost::beast;

struct RequestParser::Beast {
  beast::http::request_parser<beast::http::string_body> parser;

  /// Returns the number of bytes parsed.
  Result<std::size_t> put(std::string_view bytes, std::size_t limit, std::string_view part) {
    beast::error_code error;
    const std::size_t size = bytes.empty() ? 0 : parser.put(boost::asio::buffer(bytes), error);
    if (!error || error == beast::http::error::need_more) return size;
    if (error == beast::http::error::header_limit || error == beast::http::error::body_limit) {
      return too_large(part, limit);
    }
    return fail(ErrorCode::kInvalidArgument, "the request is not HTTP/1.1: " + error.message());
  }
  static std::unexpected<Error> too_large(std::string_view part, std::size_t limit) {
    return fail(ErrorCode::kTooLarge, fmt::format("the {} of this request may have {} bytes", part, limit));
  }
};

RequestParser::RequestParser(std::size_t max_head_bytes)
    : beast_(std::make_unique<Beast>()), max_head_bytes_(max_head_bytes) {
  beast_->parser.header_limit(static_cast<std::uint32_t>(max_head_bytes));
  beast_->parser.body_limit(std::numeric_limits<std::uint64_t>::max());
}

RequestParser::~RequestParser() = default;

Result<std::optional<Request>> RequestParser::take_head(std::string_view& input) {
  if (input.starts_with("\x16\x03")) return fail(ErrorCode::kInvalidArgument, "this port speaks HTTP without TLS");
  auto& parser = beast_->parser;
  WALRUS_ASSIGN(const std::size_t size, beast_->put(input.substr(parsed_), max_head_bytes_, "head"));
  parsed_ += size;
  if (!parser.is_header_done()) return std::nullopt;
  input.remove_prefix(std::exchange(parsed_, 0));
  Request request{.method = std::string(parser.get().method_string()),
                  .target = std::string(parser.get().target()),
                  .keep_alive = parser.keep_alive(),
                  .has_body = !parser.is_done()};
  if (parser.content_length()) request.body_bytes = *parser.content_length();
  for (const auto& field : parser.get()) {
    const auto [header, is_new] = request.headers.try_emplace(lower_case(field.name_string()));
    header->second.append(is_new ? "" : ", ").append(field.value());
  }
  if (const std::string_view coding = request.header("transfer-encoding");
      !coding.empty() && lower_case(coding) != "chunked") {
    return fail(ErrorCode::kInvalidArgument, "the only Transfer-Encoding is chunked");
  }
  return request;
}

Result<std::optional<std::string>> RequestParser::take_body(std::string_view& input, std::size_t max_bytes) {
  auto& parser = beast_->parser;
  if (parser.content_length().value_or(0) > max_bytes) return Beast::too_large("body", max_bytes);
  if (parsed_ == 0) parser.body_limit(max_bytes);
  parser.eager(true);
  WALRUS_ASSIGN(const std::size_t size, beast_->put(input.substr(parsed_), max_bytes, "body"));
  parsed_ += size;
  if (!parser.is_done()) {
    if (input.size() > max_framed_bytes(max_bytes)) return Beast::too_large("body", max_bytes);
    return std::nullopt;
  }
  input.remove_prefix(std::exchange(parsed_, 0));
  return std::move(parser.get().body());
}

std::string_view reason_phrase(int status) {
  return beast::http::obsolete_reason(beast::http::int_to_status(static_cast<unsigned>(status)));
}

}  // namespace walrus::http
