#include "raft/snapshot_transfer.h"

#include <algorithm>

#include "base/limits.h"
#include "base/log.h"

namespace walrus::raft {

void SnapshotSender::send(NodeId to, Message whole) {
  log::info("raft: sending a snapshot up to entry {} ({} bytes) to node {}", whole.index, whole.data_size, to);
  const auto [transfer, is_new] = transfers_.try_emplace(to, std::make_shared<Transfer>(std::move(whole)));
  if (is_new) send_parts(to, transfer->second);
}

void SnapshotSender::keep_only(std::uint64_t term) {
  std::erase_if(transfers_, [term](const auto& transfer) { return transfer.second->whole.term != term; });
}

/// Sends at least one part, which is empty if the snapshot is.
void SnapshotSender::send_parts(NodeId to, const std::shared_ptr<Transfer>& transfer) {
  const auto on_reply = [this, to, weak = std::weak_ptr(transfer)](const Result<io::Message>& reply) {
    const std::shared_ptr<Transfer> current = weak.lock();
    if (!current) return;
    --current->parts_in_flight;
    if (!reply) log::info("raft: the snapshot for node {} did not arrive: {}", to, reply.error().message());
    if (reply && current->whole.data_offset < current->whole.data_size) return send_parts(to, current);
    if (!reply || current->parts_in_flight == 0) transfers_.erase(to);
  };
  Message& whole = transfer->whole;
  do {
    Message part = whole;
    part.data =
        whole.data.slice(whole.data_offset, std::min<std::size_t>(kPartBytes, whole.data_size - whole.data_offset));
    whole.data_offset += part.data.size();
    ++transfer->parts_in_flight;
    transport_.call(to, encode_message(part), limits::kCallTimeout, on_reply);
  } while (transfer->parts_in_flight < kPartsInFlight && whole.data_offset < whole.data_size);
}

Result<std::optional<Message>> SnapshotReceiver::add_part(Message part) {
  if (part.data_offset == 0) unfinished_ = Unfinished{part.from, part.term, part.index, part.index_term, {}};
  const bool follows = unfinished_ && unfinished_->from == part.from && unfinished_->term == part.term &&
                       unfinished_->index == part.index && unfinished_->index_term == part.index_term &&
                       unfinished_->data.size() == part.data_offset;
  if (!follows) return fail(ErrorCode::kGap, "this part of the snapshot does not follow the last one");
  unfinished_->data.append(part.data.view());
  if (unfinished_->data.size() < part.data_size) return std::nullopt;
  part.data_offset = 0;
  part.data = SharedBytes(std::move(unfinished_->data));
  unfinished_.reset();
  return part;
}

}  // namespace walrus::raft
