#include "bench/lane.h"

#include <chrono>

namespace walrus::bench {
namespace {

constexpr std::size_t kReceiveBytes = 64 * 1024;

}  // namespace

Nanoseconds monotonic_now() {
  return std::chrono::duration_cast<std::chrono::nanoseconds>(std::chrono::steady_clock::now().time_since_epoch())
      .count();
}

void Lane::break_off(std::string reason) {
  if (break_reason_.empty()) break_reason_ = std::move(reason);
  out_.clear();
  sent_ = 0;
}

void Lane::queue(const Codec& codec, const PendingRequest& request) {
  codec.append_request(out_, request.kind, {.topic = request.topic, .lane = number_, .number = queued_++});
  pending_.push_back(request);
}

void Lane::send() {
  while (sent_ < out_.size()) {
    const client::Stream::Moved taken = stream_->send(std::string_view(out_).substr(sent_));
    if (taken.end == client::Stream::End::kBroken) return break_off(stream_->why());
    if (taken.end == client::Stream::End::kNotNow) return;
    sent_ += taken.bytes;
  }
  out_.clear();
  sent_ = 0;
}

void Lane::receive() {
  in_.erase(0, taken_);
  taken_ = 0;
  const std::size_t before = in_.size();
  client::Stream::Moved got;
  in_.resize_and_overwrite(before + kReceiveBytes, [&](char* data, std::size_t) {
    got = stream_->receive({data + before, kReceiveBytes});
    return before + got.bytes;
  });
  if (got.end == client::Stream::End::kBroken) break_off(stream_->why());
}

bool Lane::take_answer(const Codec& codec, Answer& answer, PendingRequest& request) {
  do {
    std::string_view rest = std::string_view(in_).substr(taken_);
    if (rest.empty() || !codec.take_answer(rest, answer)) return false;
    taken_ = in_.size() - rest.size();
    if (answer.kind == Answer::Kind::kNotice) out_ += answer.send_back;
  } while (answer.kind == Answer::Kind::kNotice);
  if (answer.kind == Answer::Kind::kNonsense || pending_.empty()) {
    break_off("what came back is not an answer of this kind of server");
    return false;
  }
  request = pending_.front();
  pending_.pop_front();
  return true;
}

}  // namespace walrus::bench
