#include "leader/roll_backoff.h"

namespace walrus::leader {

bool RollBackoff::allows_end(PartitionId partition, Epoch epoch, bool has_records) {
  if (has_records) {
    ended_.erase(partition);
    return true;
  }
  if (ended_.size() >= forget_at_) forget_old();
  Ended& last = ended_[partition];
  if (last.epoch == epoch) return true;
  const io::TimePoint now = loop_.now();
  if (now < last.next_from) return false;
  if (now - last.next_from > kLongestDelay) last.delay.reset();
  last.epoch = epoch;
  last.next_from = now + last.delay.next();
  return true;
}

void RollBackoff::forget_old() {
  std::erase_if(ended_,
                [now = loop_.now()](const auto& entry) { return now - entry.second.next_from > kLongestDelay; });
  forget_at_ = 2 * ended_.size() + 1;
}

}  // namespace walrus::leader
