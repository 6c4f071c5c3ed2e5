#include "write_request.h"

#include <fmt/core.h>

#include <algorithm>
#include <random>

#include "answer.h"
#include "base/error.h"
#include "base/limits.h"
#include "protocol/record.h"

namespace walrus::client {
namespace {

/// Bytes for the longest header of an MPUT: verb, count, producer, sequence and token.
constexpr std::size_t kMaxMputHeaderBytes = 128;

bool says(const Error& error, ErrorCode code) { return error.text.starts_with(error_text(code)); }

}  // namespace

std::string producer_request(std::string_view name, const ProducerIdentity& before) {
  return fmt::format("PRODUCER {}{}{}", name, before.empty() ? "" : " after=", before);
}

Result<ProducerIdentity> parse_producer(const Result<Reply>& reply) { return payload_of(reply); }

std::string random_producer_name() {
  std::random_device random;
  return fmt::format("client-{:08x}{:08x}{:08x}", random(), random(), random());
}

std::size_t max_batch_bytes(std::string_view topic, std::size_t max_frame_bytes) {
  const std::size_t header_bytes = topic.size() + kMaxMputHeaderBytes;
  return max_frame_bytes > header_bytes ? max_frame_bytes - header_bytes : 0;
}

Result<std::string> encode_record(std::string_view topic, const ProducerRecord& record, std::size_t max_frame_bytes) {
  if (auto valid = check_topic(topic); !valid) return std::unexpected(std::move(valid.error()));
  protocol::Record form{.position = {},
                        .key = record.key,
                        .headers = {},
                        .value = record.null_value ? std::string_view() : record.value,
                        .null_value = record.null_value};
  if (record.timestamp_ms) form.position = {.offset = protocol::kNoOffset, .timestamp_ms = *record.timestamp_ms};
  for (const auto& [name, value] : record.headers) form.headers.push_back({.name = name, .value = value});
  for (const std::size_t index : record.null_headers) {
    if (index >= form.headers.size()) return invalid_request("null_headers has the index of no header");
    form.headers[index] = {.name = form.headers[index].name, .value = {}, .null_value = true};
  }
  if (record.headers.size() > limits::kMaxRecordHeaders) {
    return invalid_request(fmt::format("a record has at most {} headers", limits::kMaxRecordHeaders));
  }
  const std::size_t limit = std::min(max_batch_bytes(topic, max_frame_bytes), limits::kMaxRecordBytes);
  const std::size_t bytes = protocol::record_bytes(form);
  std::string encoded;
  if (bytes > limit || !protocol::append_record(encoded, form)) {
    return invalid_request(fmt::format("a record of {} bytes is too long: at most {} fit a request", bytes, limit));
  }
  return encoded;
}

std::string write_request(std::string_view topic, const ProducerIdentity& producer, const WriteBatch& batch,
                          std::optional<std::uint64_t> token) {
  return fmt::format("MPUT {} {} producer={}:{}{}\n", topic, batch.count(), producer, batch.sequence,
                     token ? fmt::format(" token={}", *token) : "") +
         batch.records;
}

Refusal refusal_of(const Error& error) {
  if (error.kind == ErrorKind::kProtocol) return Refusal::kProtocol;
  if (error.kind != ErrorKind::kServer || is_transient(error.text)) return Refusal::kRetriable;
  if (says(error, ErrorCode::kOutOfSequence)) return Refusal::kOutOfOrder;
  if (says(error, ErrorCode::kUnknownProducer)) return Refusal::kUnknownProducer;
  if (says(error, ErrorCode::kDuplicate)) return Refusal::kDuplicate;
  if (says(error, ErrorCode::kProducerFenced) || says(error, ErrorCode::kTokenFenced)) return Refusal::kFenced;
  return Refusal::kPermanent;
}

}  // namespace walrus::client
