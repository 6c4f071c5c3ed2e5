#include "broker/compressor.h"

#include <algorithm>
#include <chrono>
#include <ranges>

#include "admin/topic_configs.h"
#include "base/limits.h"
#include "io/shard_directory.h"
#include "storage/record_batch.h"

namespace walrus::broker {
namespace {

// A round spreads the cost of waking two threads over many small batches, but the first of them waits for the last.
constexpr std::size_t kCompressionRoundJobs = 64;
constexpr std::size_t kCompressionRoundBytes = 256 * limits::kKiB;  // uncompressed; the last batch may exceed it
constexpr auto kGrownBytesCheckInterval = std::chrono::milliseconds(5);

std::optional<storage::Codec> codec_of(metadata::CompressionType type) {
  switch (type) {
    case metadata::CompressionType::kUncompressed:
      return storage::Codec::kNone;
    case metadata::CompressionType::kGzip:
      return storage::Codec::kGzip;
    case metadata::CompressionType::kSnappy:
      return storage::Codec::kSnappy;
    case metadata::CompressionType::kLz4:
      return storage::Codec::kLz4;
    case metadata::CompressionType::kZstd:
      return storage::Codec::kZstd;
    case metadata::CompressionType::kProducer:
      break;
  }
  return std::nullopt;
}

}  // namespace

std::optional<storage::CompressionTarget> compression_target(const metadata::TopicInfo& topic, const std::string& batch,
                                                             bool from_kafka_client) {
  const std::optional<storage::Codec> codec = codec_of(topic.effective.compression);
  const auto header = storage::parse_batch_header(batch);
  if (!codec || !header || header->codec() == *codec) return std::nullopt;
  storage::CompressionTarget target{
      .codec = *codec, .level = topic.effective.compression_level, .only_if_smaller = !from_kafka_client};
  if (from_kafka_client) target.max_bytes = std::min(target.max_bytes, admin::max_message_bytes(topic.options));
  return target;
}

std::shared_ptr<CompressionJob> Compressor::start(std::shared_ptr<std::string> batch,
                                                  const storage::CompressionTarget& target, io::Task done) {
  auto job = std::make_shared<CompressionJob>();
  job->original_bytes_ = batch->size();
  job->batch_ = std::move(batch);
  job->target_ = target;
  job->done_ = std::move(done);
  job->all_grown_bytes_ = grown_bytes_;
  waiting_.push_back(job);
  if (!std::exchange(busy_, true)) loop_.post(guard_.wrap([this] { begin_round(); }));
  return job;
}

void Compressor::begin_round() {
  if (*grown_bytes_ >= max_grown_bytes_) {
    std::erase_if(waiting_, [](const auto& job) { return job.expired(); });
    memory_check_ = loop_.after(kGrownBytesCheckInterval, [this] { begin_round(); });
    return;
  }
  std::vector<Work> round;
  for (; !waiting_.empty() && round.size() < kCompressionRoundJobs; waiting_.pop_front()) {
    if (const auto job = waiting_.front().lock()) round.push_back({job, std::move(*job->batch_), job->target_});
  }
  busy_ = !round.empty();
  if (!busy_) return;
  auto end = guard_.wrap([this](std::vector<Work> ended) { end_round(std::move(ended)); });
  io::Task task = [round = std::move(round), report = io::on_loop(loop_, std::move(end))]() mutable {
    run_round(round);
    report(std::move(round));
  };
  if (helper_) return helper_(std::move(task));
  loop_.post(std::move(task));
}

void Compressor::run_round(std::vector<Work>& round) {
  std::size_t bytes = 0;
  for (Work& work : round) {
    const Result<std::size_t> plain_bytes = storage::recompress(work.batch, work.target);
    work.outcome = plain_bytes ? Status() : Status(fail(plain_bytes.error()));
    bytes += plain_bytes.value_or(kCompressionRoundBytes);
    if (bytes >= kCompressionRoundBytes) return;
  }
}

void Compressor::end_round(std::vector<Work> round) {
  for (Work& work : round | std::views::reverse) {
    const auto job = work.job.lock();
    if (!job) continue;
    job->grown_bytes_ = work.batch.size() - std::min(work.batch.size(), job->original_bytes_);
    *grown_bytes_ += job->grown_bytes_;
    *job->batch_ = std::move(work.batch);
    job->outcome_ = work.outcome;
    if (work.outcome) {
      job->batch_.reset();
    } else {
      waiting_.push_front(job);
    }
  }
  begin_round();  // the helper works while the loop writes these batches
  for (const Work& work : round) {
    if (const auto job = work.job.lock(); job && work.outcome) job->done_();
  }
}

}  // namespace walrus::broker
