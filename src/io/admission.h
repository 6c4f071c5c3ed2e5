// Admits the work of many senders as fast as it gets done (docs/internals/adr/0079). A shard has one Admission for the
// writes of its clients, and one for each follower that it replicates to.
//
// Happy path: while the window (delay_window.h) has room and nobody waits, admit() only counts the bytes. Otherwise the
// sender keeps its work, and gets on_turn() later. Turns go by fair queueing: the sender that has had the fewest bytes
// is next, so a light sender passes the heavy ones.
//
// Work that waits for something other than capacity, such as a leader or a rate limit, must not keep others out. It is
// set aside: it leaves the window, and its latency does not count.
//
// The window counts the bytes of the work. The senders also tell what memory it holds, whether it is set aside or not.
// While that is as much as the largest window, nothing more is admitted.
//
// Work may be done before all of its stages are, as a write is before its last replica. While senders wait, a stage
// that has a queue holds new work back, unless that stage is much slower than the others.
//
// Loop thread only.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/limits.h"
#include "io/callback_guard.h"
#include "io/delay_window.h"
#include "io/loop.h"

namespace walrus::io {

/// A part of admitted work that may end after the work is done.
class Stage {
 public:
  virtual ~Stage() = default;
  virtual bool has_queue() const = 0;
  /// The stage has had no queue for a while.
  virtual bool has_caught_up() const = 0;
  /// All that the stage has done so far, if it counts that.
  virtual std::uint64_t done_bytes() const { return 0; }
};

class Admission final : public Stage {
 public:
  class Sender;
  /// By the virtual time at which a sender's next work, or its first part, would end.
  using Turns = std::multimap<std::int64_t, Sender*>;

  class Sender {
   public:
    /// If `admission` ends first, the sender leaves it.
    explicit Sender(Admission& admission) : admission_(&admission) { admission.add(*this); }
    virtual ~Sender() { leave(); }
    Sender(const Sender&) = delete;
    Sender& operator=(const Sender&) = delete;

    /// True if the work may begin; finish() or cancel() must follow. Otherwise on_turn() follows, unless too much of
    /// this sender's work is set aside: then it asks again after its next finish().
    bool admit(std::uint64_t bytes) {
      if (!admission_->is_open() || set_aside_ > 0) return admission_->admit_in_turn(*this, bytes);
      add(bytes);
      return true;
    }
    /// Counts work without asking, for work that turns out larger than was admitted.
    void add(std::uint64_t bytes) {
      if (in_flight_ == 0) has_progress_ = true;
      in_flight_ += bytes;
      recent_bytes_ += bytes;
      admission_->in_flight_ += bytes;
    }
    /// The oldest bytes in flight are done. They were admitted `latency` ago.
    void finish(std::uint64_t bytes, Duration latency);
    /// As finish(), for work that has failed or was not begun.
    void cancel(std::uint64_t bytes);
    /// Gives up its turn and its work. Only finish(), cancel() and leave() may follow, which do nothing then.
    void leave();

    /// The memory that its work holds has changed.
    void change_memory(std::uint64_t before, std::uint64_t now) {
      if (admission_ == nullptr) return;
      admission_->memory_ += now - before;
      if (now < before && !admission_->turns_.empty()) admission_->give_turns_soon();
    }

    bool is_waiting() const { return turn_.has_value(); }
    /// Its last work was set aside, and so the next will probably hold its memory for long, too.
    bool is_delayed() const { return is_delayed_; }

   protected:
    /// The work that admit() has refused is admitted if the sender asks again during this call.
    virtual void on_turn() = 0;
    /// Whether work in flight has waited for something other than capacity since the last call.
    virtual bool was_delayed() { return false; }
    /// For operators. Senders with the same name count as one.
    virtual std::string name() const { return {}; }

   private:
    friend class Admission;
    /// Returns how many of the bytes were in the window.
    std::uint64_t remove(std::uint64_t bytes);

    Admission* admission_;
    std::uint64_t in_flight_ = 0;  // without set_aside_
    std::uint64_t set_aside_ = 0;
    std::uint64_t overdraft_ = 0;  // the part of in_flight_ that was admitted beyond the window
    bool has_progress_ = false;    // since the last check, which saves reading the clock for each piece of work
    bool is_delayed_ = false;
    TimePoint progress_at_{};
    std::int64_t virtual_time_ = INT64_MIN;  // where its last turn has ended
    std::optional<Turns::iterator> turn_;
    std::uint64_t wanted_ = 0;        // the bytes that it waits with
    std::uint64_t recent_bytes_ = 0;  // admitted since Admission::counted_since_
    std::size_t index_ = 0;           // in Admission::senders_
  };

  /// `loop` outlives the object.
  Admission(Loop& loop, DelayWindow::Options options) : loop_(loop), window_(options), max_memory_(options.max_bytes) {}
  ~Admission() override;
  Admission(const Admission&) = delete;
  Admission& operator=(const Admission&) = delete;

  /// `stage` lives as long as this object's timers run.
  void add_stage(const Stage& stage) { stages_.push_back({&stage}); }
  /// Begins to follow the stages, as the first sender that waits does.
  void begin_queue();
  /// The stage is so much slower than the others that work does not wait for it.
  bool has_given_up(const Stage& stage) const;
  /// Senders wait, and so does work in this stage, which has not been given up.
  bool follows(const Stage& stage) const { return queue_since_ && !stage.has_caught_up() && !has_given_up(stage); }
  bool has_queue() const override { return !turns_.empty(); }
  bool has_caught_up() const override { return !queue_since_; }
  std::uint64_t done_bytes() const override { return done_bytes_; }
  /// How long background work should wait before it takes this many bytes of the same resources.
  Duration background_pause(std::uint64_t bytes) const;

  Loop& loop() const { return loop_; }
  const DelayWindow& window() const { return window_; }
  std::uint64_t in_flight() const { return in_flight_; }
  bool is_busy() const { return in_flight_ > 0 || !turns_.empty(); }
  std::uint64_t memory() const { return memory_; }
  std::uint64_t max_memory() const { return max_memory_; }
  /// More work could be done in time, if there were memory for it.
  bool lacks_memory() const { return memory_ >= max_memory_ && in_flight_ < window_.bytes(); }
  std::size_t waiting() const { return turns_.size(); }
  /// Since when senders have had to wait, apart from short breaks.
  std::optional<TimePoint> queue_since() const { return queue_since_; }
  /// Senders have had to wait for longer than a window takes to grow.
  bool is_overloaded() const { return queue_since_ && loop_.now() - *queue_since_ >= limits::kSlowAfter; }
  /// Senders wait before they can ask for admission, since the node's link has no room for their requests.
  void note_senders_behind_link() { behind_link_at_ = loop_.now(); }
  bool has_senders_behind_link() const {
    return behind_link_at_ && loop_.now() - *behind_link_at_ < limits::kSlowAfter;
  }
  /// `began` runs when queue_since() gets a value.
  void on_queue(std::function<void()> began) { on_queue_ = std::move(began); }
  /// The bytes a second that the senders have had in the last seconds, by their names.
  std::map<std::string, double> rates() const;
  /// For rates(); to be called at least once a second.
  void fade_rates();

 private:
  struct Followed {
    const Stage* stage;
    unsigned blame = 0;  // grows while it keeps the other stages idle, and then during its trial
    std::uint64_t done_before_trial = 0;
    std::uint64_t done_before_review = 0;
    bool was_given_up = false;  // at the last review
  };

  bool has_room() const { return in_flight_ < window_.bytes() && memory_ < max_memory_ && !waits_for_stage_; }
  bool may_overdraw(std::uint64_t bytes) const;
  bool is_open() const { return has_room() && turns_.empty(); }
  bool admit_in_turn(Sender& sender, std::uint64_t bytes);
  void enqueue(Sender& sender, std::uint64_t bytes);
  bool has_turn_to_give() const;
  void give_turns_soon();
  void give_turns();
  void add(Sender& sender);
  void watch_queue();
  void set_delayed_work_aside();
  void follow_stages();
  void begin_trial();
  void review_given_up_stages();
  /// What the stage has done `since` then, as a share of the most that another stage has done.
  double pace_of(const Followed& followed, std::uint64_t Followed::* since) const;
  void watch_window();

  Loop& loop_;
  DelayWindow window_;
  const std::uint64_t max_memory_;
  std::uint64_t memory_ = 0;
  std::uint64_t in_flight_ = 0;
  std::uint64_t overdraft_ = 0;
  std::uint64_t done_bytes_ = 0;
  Duration latency_{0};  // of the work that was done last
  std::vector<Followed> stages_;
  bool waits_for_stage_ = false;
  TimePoint reviewed_at_{};
  Turns turns_;
  std::int64_t virtual_time_ = 0;  // in bytes: where the last turn began
  Sender* in_turn_ = nullptr;
  std::uint64_t left_of_turn_ = 0;
  bool turns_are_posted_ = false;
  std::vector<Sender*> senders_;
  std::size_t next_to_check_ = 0;  // of senders_
  std::optional<TimePoint> queue_since_;
  std::optional<TimePoint> behind_link_at_;
  TimePoint queued_at_{};  // when a sender was last seen waiting
  TimePoint counted_since_ = loop_.now();
  std::map<std::string, std::uint64_t> recent_bytes_of_gone_;  // of senders that have left, by name
  std::function<void()> on_queue_ = [] {};
  Timer queue_watch_;
  Timer window_watch_;
  CallbackGuard guard_;
};

}  // namespace walrus::io
