#include "io/admission.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"

namespace walrus::io {
namespace {

/// A turn admits at least this much, since a turn for each small request would cost more than the request.
constexpr std::uint64_t kTurnBytes = 16 * limits::kKiB;
/// What a sender can save up while it is idle, to go before those that are not.
constexpr std::int64_t kSavedBytes = 64 * limits::kKiB;
/// Small work may exceed the window by this much in all, so that it need not wait until large work is done.
constexpr std::uint64_t kOverdraftBytes = 16 * limits::kKiB;
/// A sender with this much work set aside gets no more: all of it comes at once when its delay ends.
constexpr std::uint64_t kMaxSetAsideBytes = 256 * limits::kKiB;
/// Work is also set aside when its sender has finished nothing for this long, or for a multiple of the last latency.
constexpr Duration kStuckAfter = std::chrono::seconds(2);
constexpr int kStuckAfterLatencies = 3;
/// A sender is no longer delayed when its work takes less than this multiple of the target.
constexpr int kDelayedFactor = 2;

constexpr Duration kQueueWatchInterval = std::chrono::milliseconds(10);
constexpr std::size_t kSendersPerCheck = 1'000;
/// A queue that is empty for less than this has not ended.
constexpr Duration kQueueBreak = std::chrono::milliseconds(250);
constexpr Duration kWindowWatchInterval = std::chrono::seconds(1);

constexpr Duration kRatesFadeAfter = std::chrono::seconds(6);
constexpr std::size_t kMaxGoneNames = 1'000;

/// A stage gets a trial if it keeps the others idle for over half of the time, or for a second without a break.
/// Work does not wait for it then. It is given up, until it has caught up, unless it does half as much as the fastest
/// stage meanwhile. Idle time alone would blame a follower that gets more of the records than the others on a full
/// link.
constexpr unsigned kBlameAtTrial = 100;
constexpr unsigned kMaxBlame = kBlameAtTrial + 30;
constexpr double kPaceInTrial = 0.5;
/// A stage may fail its trial by chance, and could not catch up on a full link. So it is followed again once it has
/// nearly kept pace for this long.
constexpr Duration kReviewInterval = std::chrono::seconds(2);
constexpr double kPaceInReview = 0.7;

constexpr std::uint64_t kBytesPerBackgroundByte = 8;
constexpr Duration kMaxBackgroundPause = std::chrono::seconds(2);

}  // namespace

std::uint64_t Admission::Sender::remove(std::uint64_t bytes) {
  const std::uint64_t aside = std::min(bytes, set_aside_);
  set_aside_ -= aside;
  bytes -= aside;
  in_flight_ -= bytes;
  admission_->in_flight_ -= bytes;
  // The overdraft is the newest work. If the oldest repaid it, a sender could stay beyond the window for ever.
  const std::uint64_t repaid = overdraft_ - std::min(overdraft_, in_flight_);
  overdraft_ -= repaid;
  admission_->overdraft_ -= repaid;
  if (!admission_->turns_.empty()) admission_->give_turns_soon();
  return bytes;
}

void Admission::Sender::finish(std::uint64_t bytes, Duration latency) {
  if (admission_ == nullptr) return;
  Admission& admission = *admission_;
  has_progress_ = true;
  const std::uint64_t done = remove(bytes);
  admission.done_bytes_ += bytes;
  if (done == 0) return;
  if (is_delayed_) is_delayed_ = latency > kDelayedFactor * admission.window_.target();
  admission.latency_ = latency;
  admission.window_.on_done(done, admission.in_flight_ + done, admission.latency_);
  if (admission.window_.bytes() != DelayWindow::kFirstBytes && !admission.window_watch_.armed()) {
    admission.watch_window();
  }
}

void Admission::Sender::cancel(std::uint64_t bytes) {
  if (admission_ == nullptr) return;
  remove(bytes);
  recent_bytes_ -= std::min(recent_bytes_, bytes);
}

void Admission::Sender::leave() {
  if (admission_ == nullptr) return;
  if (turn_) admission_->turns_.erase(*std::exchange(turn_, std::nullopt));
  if (admission_->in_turn_ == this) admission_->in_turn_ = nullptr;
  remove(set_aside_ + in_flight_);
  if (recent_bytes_ > 0 && admission_->recent_bytes_of_gone_.size() < kMaxGoneNames) {
    admission_->recent_bytes_of_gone_[name()] += recent_bytes_;
  }
  std::vector<Sender*>& senders = std::exchange(admission_, nullptr)->senders_;
  senders.back()->index_ = index_;
  senders[index_] = senders.back();
  senders.pop_back();
}

Admission::~Admission() {
  for (Sender* const sender : senders_) {
    sender->admission_ = nullptr;
    sender->turn_.reset();
  }
}

/// Work that is set aside repays its overdraft, but keeps its memory.
bool Admission::may_overdraw(std::uint64_t bytes) const {
  return overdraft_ + bytes <= kOverdraftBytes && memory_ < max_memory_ + max_memory_ / 4;
}

bool Admission::admit_in_turn(Sender& sender, std::uint64_t bytes) {
  if (sender.turn_ || sender.set_aside_ >= kMaxSetAsideBytes) return false;
  // The work may have grown since the sender asked for its turn.
  if (in_turn_ == &sender && left_of_turn_ > 0 && (has_room() || may_overdraw(bytes))) {
    if (has_room()) {
      left_of_turn_ -= std::min(bytes, left_of_turn_);
    } else {
      left_of_turn_ = 0;
      sender.overdraft_ += bytes;
      overdraft_ += bytes;
    }
    sender.virtual_time_ += static_cast<std::int64_t>(bytes);
  } else if (!is_open()) {
    enqueue(sender, bytes);
    return false;
  }
  sender.add(bytes);
  return true;
}

/// Large work is paid for after its turn. Otherwise it would wait until each other sender has had as much, and its
/// sender might give up before that every time.
void Admission::enqueue(Sender& sender, std::uint64_t bytes) {
  sender.virtual_time_ = std::max(sender.virtual_time_, virtual_time_ - kSavedBytes);
  sender.wanted_ = bytes;
  sender.turn_ =
      turns_.emplace(sender.virtual_time_ + std::min(static_cast<std::int64_t>(bytes), kSavedBytes), &sender);
  give_turns_soon();
  begin_queue();
}

void Admission::begin_queue() {
  queued_at_ = loop_.turn_time();
  if (queue_since_) return;
  queue_since_ = queued_at_;
  watch_queue();
  on_queue_();
}

bool Admission::has_turn_to_give() const {
  if (turns_.empty()) return false;
  return has_room() || may_overdraw(turns_.begin()->second->wanted_);
}

/// Not at once: the caller may be in the middle of a sender's work.
void Admission::give_turns_soon() {
  if (!std::exchange(turns_are_posted_, true)) loop_.post(guard_.wrap([this] { give_turns(); }));
}

void Admission::give_turns() {
  // Work that is done at once never fills the window, so the turns of one task are counted.
  for (std::size_t turns = turns_.size(); turns > 0 && has_turn_to_give(); --turns) {
    Sender& sender = *turns_.begin()->second;
    turns_.erase(*std::exchange(sender.turn_, std::nullopt));
    virtual_time_ = std::max(virtual_time_, sender.virtual_time_);
    in_turn_ = &sender;
    left_of_turn_ = kTurnBytes;
    sender.on_turn();
    in_turn_ = nullptr;
  }
  turns_are_posted_ = false;
  if (has_turn_to_give()) give_turns_soon();
}

void Admission::add(Sender& sender) {
  sender.index_ = senders_.size();
  senders_.push_back(&sender);
}

void Admission::watch_queue() {
  queue_watch_ = loop_.after(kQueueWatchInterval, [this] {
    if (!turns_.empty()) {
      queued_at_ = loop_.turn_time();
      set_delayed_work_aside();
    }
    review_given_up_stages();
    follow_stages();
    if (waits_for_stage_ || loop_.turn_time() - queued_at_ < kQueueBreak) return watch_queue();
    queue_since_.reset();
  });
}

void Admission::set_delayed_work_aside() {
  const TimePoint now = loop_.turn_time();
  const Duration timeout = std::max(kStuckAfter, kStuckAfterLatencies * latency_);
  for (std::size_t left = std::min(senders_.size(), kSendersPerCheck); left > 0; --left) {
    next_to_check_ = (next_to_check_ + 1) % senders_.size();
    Sender& sender = *senders_[next_to_check_];
    if (std::exchange(sender.has_progress_, false)) sender.progress_at_ = now;
    if (sender.in_flight_ == 0 || !(sender.was_delayed() || now - sender.progress_at_ > timeout)) continue;
    sender.is_delayed_ = true;
    sender.set_aside_ += sender.in_flight_;
    in_flight_ -= std::exchange(sender.in_flight_, 0);
    overdraft_ -= std::exchange(sender.overdraft_, 0);
    give_turns_soon();
  }
}

void Admission::follow_stages() {
  const bool is_idle = waits_for_stage_ && in_flight_ == overdraft_ && !turns_.empty();
  waits_for_stage_ = false;
  for (Followed& followed : stages_) {
    unsigned& blame = followed.blame;
    if (followed.stage->has_caught_up()) blame = 0;
    if (blame >= kBlameAtTrial) {
      const bool trial_ends = blame < kMaxBlame && ++blame == kMaxBlame;
      if (trial_ends && pace_of(followed, &Followed::done_before_trial) >= kPaceInTrial) blame = 0;
      continue;
    }
    const bool has_queue = followed.stage->has_queue();
    blame = is_idle && has_queue ? blame + 1 : blame - std::min(blame, 1U);
    if (blame == kBlameAtTrial) begin_trial();
    waits_for_stage_ = waits_for_stage_ || has_queue;
  }
  if (has_turn_to_give()) give_turns_soon();
}

void Admission::begin_trial() {
  for (Followed& followed : stages_) followed.done_before_trial = followed.stage->done_bytes();
}

void Admission::review_given_up_stages() {
  const Duration passed = loop_.turn_time() - reviewed_at_;
  if (passed < kReviewInterval) return;
  reviewed_at_ += passed;
  for (Followed& followed : stages_) {
    const bool keeps_pace = pace_of(followed, &Followed::done_before_review) >= kPaceInReview;
    if (followed.was_given_up && followed.blame >= kMaxBlame && keeps_pace) followed.blame = 0;
  }
  for (Followed& followed : stages_) {
    followed.done_before_review = followed.stage->done_bytes();
    followed.was_given_up = followed.blame >= kMaxBlame;
  }
}

double Admission::pace_of(const Followed& followed, std::uint64_t Followed::* since) const {
  const auto done = [since](const Followed& one) { return static_cast<double>(one.stage->done_bytes() - one.*since); };
  double most_of_others = 0;
  for (const Followed& other : stages_) {
    if (&other != &followed) most_of_others = std::max(most_of_others, done(other));
  }
  return most_of_others > 0 ? done(followed) / most_of_others : 0;
}

bool Admission::has_given_up(const Stage& stage) const {
  return std::ranges::any_of(stages_,
                             [&](const Followed& one) { return one.stage == &stage && one.blame >= kMaxBlame; });
}

Duration Admission::background_pause(std::uint64_t bytes) const {
  if (!is_overloaded()) return Duration(0);
  const auto windows = static_cast<double>(kBytesPerBackgroundByte * bytes) / static_cast<double>(window_.bytes());
  return std::min(std::chrono::duration_cast<Duration>(window_.target() * windows), kMaxBackgroundPause);
}

void Admission::watch_window() {
  window_watch_ = loop_.after(kWindowWatchInterval, [this] {
    if (turns_.empty()) window_.forget_if_unused();
    if (window_.bytes() != DelayWindow::kFirstBytes) watch_window();
  });
}

void Admission::fade_rates() {
  const Duration counted = loop_.turn_time() - counted_since_;
  if (counted < kRatesFadeAfter) return;
  counted_since_ += counted / 2;
  for (Sender* const sender : senders_) sender->recent_bytes_ /= 2;
  for (auto& [name, bytes] : recent_bytes_of_gone_) bytes /= 2;
  std::erase_if(recent_bytes_of_gone_, [](const auto& gone) { return gone.second < kTurnBytes; });
}

std::map<std::string, double> Admission::rates() const {
  const double seconds = std::chrono::duration<double>(std::max(loop_.now() - counted_since_, Duration(1))).count();
  std::map<std::string, double> rates;
  for (const auto& [name, bytes] : recent_bytes_of_gone_) rates[name] += static_cast<double>(bytes) / seconds;
  for (const Sender* const sender : senders_) {
    if (sender->recent_bytes_ > 0) rates[sender->name()] += static_cast<double>(sender->recent_bytes_) / seconds;
  }
  return rates;
}

}  // namespace walrus::io
