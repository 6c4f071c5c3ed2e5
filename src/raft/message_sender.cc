#include "raft/message_sender.h"

#include <utility>

#include "base/limits.h"

namespace walrus::raft {
namespace {

constexpr std::size_t kLargeMessageBytes = 16 * limits::kKiB;
constexpr std::size_t kMaxUnansweredBytes = 2 * limits::kMiB;

}  // namespace

void MessageSender::send(NodeId to, const Message& message) {
  std::size_t bytes = 0;
  for (const Entry& entry : message.entries) bytes += entry.payload.size();
  if (bytes < kLargeMessageBytes) return transport_.send(to, encode_message(message));
  if (unanswered_bytes_[to] >= kMaxUnansweredBytes) return;
  unanswered_bytes_[to] += bytes;
  // Any reply will do: versions before 0.4 refuse the call, and take the message all the same.
  transport_.call(to, encode_message(message), limits::kCallTimeout,
                  guard_.wrap([this, to, bytes](const Result<io::Message>&) { unanswered_bytes_[to] -= bytes; }));
}

}  // namespace walrus::raft
