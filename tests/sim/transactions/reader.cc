#include "tests/sim/transactions/reader.h"

#include <fmt/core.h>

#include <sstream>

#include "kafka_protocol/offsets.h"
#include "protocol/record.h"
#include "replication/batch_body.h"

namespace walrus::sim {

using namespace std::chrono_literals;

namespace {

std::int64_t signed_offset(Offset offset) { return static_cast<std::int64_t>(offset.value()); }

struct TextSink : text::ReplySink {
  void on_reply(std::uint64_t, const text::Reply& reply) override {
    std::optional<std::string> payload(reply.payload);
    for (const SharedBytes& piece : reply.body) *payload += piece.view();
    if (reply.kind == text::Reply::Kind::kError) payload.reset();
    environment->post([done = done, payload] { done(payload); });
  }
  void flush() override {}

  io::Loop* environment = nullptr;
  std::function<void(std::optional<std::string>)> done;
};

}  // namespace

void CommittedReader::seek(std::int64_t offset) {
  position_ = offset;
  unmarked_.clear();
}

void CommittedReader::advance(std::int64_t next, Ledger::Records records) {
  ledger_.read(topic_, std::exchange(position_, next), next, records);
  records_.merge(records);
}

io::Flow<> CommittedReader::expect_success(KafkaRequest request) {
  const KafkaError error = co_await client_.call(request);
  client_.use_any_node();
  if (error == KafkaError::kNone) co_return;
  ledger_.found(fmt::format("T2: a reader at {}:{} gets {} from API {}", topic_, position_, kafka::kind_of(error).name,
                            request.key));
}

io::Flow<std::size_t> CommittedReader::fetch(std::int32_t max_bytes, std::int32_t wait_ms, std::int32_t min_bytes) {
  kafka::FetchRequest message{.max_wait_ms = wait_ms, .min_bytes = min_bytes, .max_bytes = max_bytes, .isolation = 1};
  message.topics.push_back({.name = topic_, .partitions = {{.offset = position_, .max_bytes = max_bytes}}});
  std::size_t ranges = 0;
  KafkaRequest request = kafka_request<kafka::FetchResponse>(1, 11, message, [&](const kafka::FetchResponse& response) {
    const auto& partition = response.topics.at(0).partitions.at(0);
    if (partition.error != KafkaError::kNone) return partition.error;
    ranges = partition.aborted.value().size();
    on_fetched(partition);
    return partition.error;
  });
  request.timeout += std::chrono::milliseconds(wait_ms);
  co_await expect_success(request);
  co_return ranges;
}

void CommittedReader::on_fetched(const kafka::FetchResponse::Partition& response) {
  if (ledger_.compacted(topic_)) unmarked_.clear();  // their markers may be gone by now
  std::vector<kafka::FetchResponse::Aborted> ranges = *response.aborted;
  std::set<std::int64_t> aborting;
  Ledger::Records records;
  std::int64_t next = position_;
  const auto& bytes = response.records.batches;
  const storage::Batches batches = bytes.empty() ? bytes : replication::split_batches(bytes.front()).value();
  for (const SharedBytes& batch : batches) {
    storage::BatchReader reader(batch.view());
    const storage::BatchHeader header = reader.header();
    next = signed_offset(header.end_offset());
    if (next > response.last_stable_offset) {
      ledger_.found(fmt::format("T2: {} is sent past its last stable offset", topic_));
    }
    std::erase_if(ranges, [&](const auto& range) {
      return range.first_offset < next && aborting.insert(range.producer_id).second;
    });
    const bool is_placeholder = ledger_.compacted(topic_) && !header.transactional();
    if (header.control() && !is_placeholder) {
      if (!storage::parse_marker(batch.view()).value().commit) aborting.erase(header.producer_id);
      on_marker(batch, header);
    }
    // A pass may end between two segments of one response. Only the marker of an abort matters to a client.
    if (ledger_.compacted(topic_) && header.producer_id < 0) {
      std::erase_if(unmarked_, [&](const auto& entry) { return !aborting.contains(entry.first); });
    }
    const bool aborted = header.transactional() && aborting.contains(header.producer_id);
    while (const auto record = reader.next().value()) {
      if (header.transactional()) on_transactional(header, Ledger::transaction_of(record->value));
      if (!aborted && signed_offset(record->offset) >= position_) {
        records.emplace(signed_offset(record->offset), record->value);
      }
    }
  }
  if (!ranges.empty()) {
    ledger_.found(fmt::format("T2: the aborted range from {}:{} is sent twice, or outside of its response", topic_,
                              ranges.front().first_offset));
  }
  advance(next, std::move(records));
}

void CommittedReader::on_marker(const SharedBytes& batch, const storage::BatchHeader& header) {
  const auto closed = unmarked_.extract(header.producer_id);
  ledger_.marker(topic_, signed_offset(header.base_offset), storage::parse_marker(batch.view()).value(),
                 closed ? std::optional(closed.mapped()) : std::nullopt);
}

void CommittedReader::on_transactional(const storage::BatchHeader& header, Ledger::Number transaction) {
  const Ledger::Number before = unmarked_.try_emplace(header.producer_id, transaction).first->second;
  if (before == transaction) return;
  ledger_.found(fmt::format("T3: no marker lies between the transactions {} and {} at {}:{}", before, transaction,
                            topic_, header.base_offset));
}

io::Flow<std::int64_t> CommittedReader::find_end(Isolation isolation) {
  kafka::ListOffsetsRequest message{.isolation = static_cast<std::int8_t>(isolation)};
  message.topics.push_back({.name = topic_, .partitions = {{.timestamp = kafka::ListOffsetsRequest::kLatest}}});
  std::int64_t end = -1;
  co_await expect_success(kafka_request<kafka::ListOffsetsResponse>(2, 5, message, [&](const auto& response) {
    const auto& partition = response.topics.at(0).partitions.at(0);
    end = partition.offset;
    return partition.error;
  }));
  co_return end;
}

io::Flow<std::optional<std::int64_t>> CommittedReader::stable_offset(std::string group) {
  kafka::OffsetFetchRequest message{.only = {.name = group}, .stable = true};
  message.only.topics.emplace().push_back({.name = topic_, .partitions = {0}});
  const std::set<Ledger::Number> before = ledger_.offsets(group);
  std::optional<std::int64_t> offset;
  KafkaRequest request = kafka_request<kafka::OffsetFetchResponse>(9, 7, message, [&](const auto& response) {
    if (response.only.error != KafkaError::kNone) return response.only.error;
    const auto& partition = response.only.topics.at(0).partitions.at(0);
    if (partition.error == KafkaError::kNone) offset = partition.offset;
    return partition.error == KafkaError::kUnstableOffsetCommit ? KafkaError::kNone : partition.error;
  });
  request.group = group;
  co_await expect_success(request);
  if (offset) ledger_.stable_offset(*offset, before);
  co_return offset;
}

io::Flow<std::optional<CommittedReader::TextReply>> CommittedReader::ask(std::string text) {
  io::Loop& loop = cluster_.world().environment();
  io::Timer timeout;
  const auto payload = co_await io::completion<std::optional<std::string>>([&](auto done) {
    timeout = loop.after(1s, [done] { done(std::nullopt); });
    const std::vector<NodeId> up = cluster_.up();
    if (up.empty()) return;
    const auto sink = std::make_shared<TextSink>();
    sink->environment = &loop;
    sink->done = done;
    SimNode& node = *cluster_.node(up[cluster_.world().random().below(up.size())]);
    node.loop().post([&node, sink, text] {
      node.requests().submit(protocol::parse_request(text).value(), sink, 0);
      node.requests().flush();
    });
  });
  if (!payload) {
    co_await io::delay(loop, 50ms);
    co_return std::nullopt;
  }
  TextReply reply;
  std::int64_t ignored = 0;
  std::istringstream(*payload) >> ignored >> ignored >> reply.next;
  std::string_view rest = *payload;
  rest.remove_prefix(rest.contains('\n') ? rest.find('\n') + 1 : rest.size());
  while (!rest.empty()) {
    if (text.starts_with("LEASE")) rest.remove_prefix(sizeof(std::uint32_t));  // the attempt
    const auto record = protocol::take_record(rest).value();
    reply.records.emplace(signed_offset(record.position->offset), record.value);
  }
  co_return reply;
}

io::Flow<> CommittedReader::fetch_text(std::int32_t max_bytes) {
  std::optional<TextReply> reply;
  while (!reply) {
    reply = co_await ask(fmt::format("FETCH {} {} max=100 bytes={} wait=200", topic_, position_, max_bytes));
  }
  advance(reply->next, std::move(reply->records));
}

io::Flow<> CommittedReader::work() {
  auto reply = co_await ask(fmt::format("LEASE {} work max=20 wait=200 visible=1000", topic_));
  if (!reply || reply->records.empty()) co_return;
  std::string ack = fmt::format("ACK {} work", topic_);
  for (const auto& [offset, value] : reply->records) {
    ledger_.delivered(topic_, offset, value);
    ack += fmt::format(" {}", offset);
  }
  records_.merge(reply->records);
  co_await ask(ack);
}

}  // namespace walrus::sim
