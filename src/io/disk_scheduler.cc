#include "io/disk_scheduler.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace walrus::io {
namespace {

/// By DiskClass. Classes that wait together get the disk in these proportions. Each divides kLargestShare.
constexpr std::array<std::uint64_t, kDiskClasses> kShares = {16, 16, 16, 8, 4, 2, 2, 1};
constexpr std::uint64_t kLargestShare = 16;
/// Writers that fill the disk's queue themselves leave the window at its minimum. The other classes may then have this
/// fraction of the writers' bytes in flight, which gives them a fifth of the disk.
constexpr std::uint64_t kWritersPerOther = 4;
/// The scrub is in no hurry, and leaves even an idle disk alone for this many times as long as it has used it.
constexpr int kScrubRestFactor = 7;
constexpr Duration kMaxScrubRest = std::chrono::milliseconds(100);

/// How long a disk counts as saturated after the last sign of it. In each gap, records are written twice again.
constexpr Duration kSaturationLasts = std::chrono::seconds(2);
/// With less in flight to the WAL, runs would leave the disk idle between their syncs.
constexpr std::uint64_t kPiecesToSaturate = 4;
/// Fewer are enough if they take the disk this time, which is long against a sync. On such a disk admission allows no
/// more.
constexpr Duration kSaturatingQueue = std::chrono::milliseconds(20);
/// What the writers must keep in flight afterwards. It is less, since batches that gather are not in flight.
constexpr std::uint64_t kPiecesOfSaturation = 3;
/// Again, less is enough if it takes the disk this time.
constexpr Duration kLastingQueue = std::chrono::milliseconds(5);
/// A write during which the disk has transferred this much was slow because of a queue.
constexpr double kBytesOfQueue = 1'000'000;
constexpr Duration kWindowRestartsAfter = std::chrono::milliseconds(200);
constexpr std::uint64_t kPiecesInALargeWindow = 4;
/// A fast disk has pieces of this many times the usual size, and a window of two such pieces at least. Smaller ones
/// would cost the processor more, and save a writer little.
constexpr std::uint64_t kFastPieceFactor = 4;
constexpr std::uint64_t kMaxPieceFactor = 8;

}  // namespace

DiskScheduler::DiskScheduler(DiskSchedulerOptions options)
    : options_(options),
      piece_bytes_(options.piece_bytes),
      window_(options.piece_bytes),
      stated_(options.bytes_per_second, options.operations_per_second) {}

std::uint64_t DiskScheduler::weight_of(DiskCost cost) const {
  return std::max(cost.bytes, cost.operations * (options_.piece_bytes / 4));
}

/// A fast disk's least window holds a whole write of a segment file. Cutting that in two would double its operations,
/// and its hand-overs to the kernel's threads.
std::uint64_t DiskScheduler::piece_bytes(DiskClass disk_class) const {
  if (disk_class == DiskClass::kFlush && is_fast()) return kMaxPieceFactor * options_.piece_bytes;
  return piece_bytes_.load(std::memory_order_relaxed);
}

bool DiskScheduler::ask(Client& client, const Piece& piece, TimePoint now) {
  const std::lock_guard lock(mutex_);
  if (const auto since = std::exchange(idle_since_, std::nullopt)) throughput_.on_idle(*since, now);
  if (piece.urgent) {
    add_in_flight(client, piece);
    return true;
  }
  if (now - std::exchange(asked_at_, now) >= kWindowRestartsAfter) {
    window_.restart();
    fit_pieces_to_window();
  }
  ClassQueue& queue = queues_[std::to_underlying(piece.disk_class)];
  queue.progress = std::max(queue.progress, progress_);  // a class saves up no turns while it is idle
  queue.tickets.push_back({&client, piece, now});
  return dispatch(now, &client, piece.disk_class);
}

bool DiskScheduler::withdraw(Client& client, DiskClass disk_class, TimePoint now) {
  const std::lock_guard lock(mutex_);
  ClassQueue& queue = queues_[std::to_underlying(disk_class)];
  const auto ticket = std::ranges::find(queue.tickets, &client, &Ticket::client);
  if (ticket == queue.tickets.end()) return false;
  queue.wait_ns += static_cast<std::uint64_t>(std::max(now - ticket->since, Duration(0)).count());
  queue.tickets.erase(ticket);
  return true;
}

void DiskScheduler::finish(Client& client, const Piece& piece, const std::optional<DiskProbe>& probe, TimePoint now) {
  const std::lock_guard lock(mutex_);
  bytes_in_flight_ -= piece.cost.bytes;
  client.bytes_in_flight_ -= piece.cost.bytes;
  learn(probe, now);
  (piece.urgent ? urgent_weight_ : scheduled_weight_) -= weight_of(piece.cost);
  (piece.urgent ? client.urgent_weight_ : client.scheduled_weight_) -= weight_of(piece.cost);
  dispatch(now);
  if (urgent_weight_ + scheduled_weight_ == 0) idle_since_ = now;
}

void DiskScheduler::on_alarm(TimePoint now) {
  const std::lock_guard lock(mutex_);
  alarm_at_ = {};
  dispatch(now);
}

void DiskScheduler::leave(Client& client, TimePoint now) {
  const std::lock_guard lock(mutex_);
  for (ClassQueue& queue : queues_) {
    std::erase_if(queue.tickets, [&client](const Ticket& ticket) { return ticket.client == &client; });
  }
  scheduled_weight_ -= std::exchange(client.scheduled_weight_, 0);
  urgent_weight_ -= std::exchange(client.urgent_weight_, 0);
  bytes_in_flight_ -= std::exchange(client.bytes_in_flight_, 0);
  alarm_at_ = {};  // the alarm may have been this client's
  dispatch(now);
}

/// Starts the pieces whose turn it is. Returns whether the one that is being asked for is among them; its client is not
/// called.
bool DiskScheduler::dispatch(TimePoint now, const Client* asking, DiskClass asking_class) {
  bool has_started_asked = false;
  while (ClassQueue* const queue = next_class(now)) {
    stated_.advance(total_cost(), now);
    if (now < stated_.next_turn()) break;
    if (!fits(queue->tickets.front().piece)) {
      window_was_full_ = true;
      return has_started_asked;  // finish() continues
    }
    const Ticket ticket = start_first_of(*queue, now);
    if (ticket.client == asking && ticket.piece.disk_class == asking_class) {
      has_started_asked = true;
    } else {
      ticket.client->on_turn(ticket.piece.disk_class);
    }
  }
  set_alarm(now);
  return has_started_asked;
}

DiskScheduler::ClassQueue* DiskScheduler::next_class(TimePoint now) {
  ClassQueue* next = nullptr;
  for (ClassQueue& queue : queues_) {
    if (queue.tickets.empty() || now < queue.rests_until) continue;
    if (next == nullptr || queue.progress < next->progress) next = &queue;
  }
  return next;
}

bool DiskScheduler::fits(const Piece& piece) const {
  const std::uint64_t window = std::max(window_bytes(), writers_weight() / kWritersPerOther);
  return scheduled_weight_ == 0 || scheduled_weight_ + weight_of(piece.cost) <= window;
}

DiskScheduler::Ticket DiskScheduler::start_first_of(ClassQueue& queue, TimePoint now) {
  const Ticket ticket = queue.tickets.front();
  queue.tickets.pop_front();
  const Piece& piece = ticket.piece;
  const std::uint64_t weight = weight_of(piece.cost);
  progress_ = std::max(progress_, queue.progress);
  queue.progress = progress_ + weight * (kLargestShare / kShares[std::to_underlying(piece.disk_class)]);
  queue.wait_ns += static_cast<std::uint64_t>(std::max(now - ticket.since, Duration(0)).count());
  if (piece.disk_class == DiskClass::kScrub) {
    const Duration use =
        window_.unloaded_latency(piece.operation) * std::max<std::uint64_t>(weight / options_.piece_bytes, 1);
    queue.rests_until = now + std::min((1 + kScrubRestFactor) * use, kMaxScrubRest);
  }
  add_in_flight(*ticket.client, piece);
  stated_.on_turn(piece.cost, now);
  return ticket;
}

void DiskScheduler::add_in_flight(Client& client, const Piece& piece) {
  (piece.urgent ? urgent_weight_ : scheduled_weight_) += weight_of(piece.cost);
  (piece.urgent ? client.urgent_weight_ : client.scheduled_weight_) += weight_of(piece.cost);
  bytes_in_flight_ += piece.cost.bytes;
  client.bytes_in_flight_ += piece.cost.bytes;
  charge(piece.disk_class, piece.operation, piece.cost);
}

/// For pieces that wait for a time, and not for the window. The scheduler has no loop, so a client keeps the timer.
void DiskScheduler::set_alarm(TimePoint now) {
  const ClassQueue* first = nullptr;
  for (const ClassQueue& queue : queues_) {
    if (!queue.tickets.empty() && (first == nullptr || queue.rests_until < first->rests_until)) first = &queue;
  }
  if (first == nullptr) return;
  const TimePoint at = std::max(first->rests_until, stated_.next_turn());
  if (now < alarm_at_ && alarm_at_ <= at) return;
  alarm_at_ = at;
  first->tickets.front().client->set_alarm(at);
}

void DiskScheduler::fit_pieces_to_window() {
  const std::uint64_t factor = window_.bytes() / kPiecesInALargeWindow / options_.piece_bytes;
  piece_bytes_ = std::clamp(factor, is_fast() ? kFastPieceFactor : 1, kMaxPieceFactor) * options_.piece_bytes;
}

std::uint64_t DiskScheduler::window_bytes() const {
  return std::max(window_.bytes(), is_fast() ? 2 * kFastPieceFactor * options_.piece_bytes : 0);
}

bool DiskScheduler::writers_queue(TimePoint now) const {
  const auto bytes_in = [](Duration time, std::uint64_t rate) { return rate / (std::chrono::seconds(1) / time); };
  const std::uint64_t least = options_.piece_bytes / 2;
  const std::uint64_t usual = kPiecesOfSaturation * options_.piece_bytes;
  if (is_saturated(now)) {
    return writers_weight() >= std::clamp(bytes_in(kLastingQueue, throughput_.saturated_peak()), least, usual);
  }
  if (wal_latency_.load(std::memory_order_relaxed) >= kSaturatingQueue && writers_weight() >= least) return true;
  return wal_bytes_ >= std::clamp(bytes_in(kSaturatingQueue, throughput_.bytes_per_second()), usual,
                                  kPiecesToSaturate * options_.piece_bytes);
}

void DiskScheduler::learn(const std::optional<DiskProbe>& probe, TimePoint now) {
  if (probe) {
    window_.on_probe(*probe, std::exchange(window_was_full_, false));
    fit_pieces_to_window();
  }
  DiskCost done = total_cost();
  done.bytes -= std::min(bytes_in_flight_ + wal_bytes_.load(std::memory_order_relaxed), done.bytes);
  if (is_fast()) throughput_.on_fast_disk();
  throughput_.observe(done, writers_queue(now), is_saturated(now), now);
  other_work_.observe(bytes_of_other_work(), now);
  if (throughput_.is_saturated()) saturated_until_ = now + kSaturationLasts;
  if (throughput_.is_paused(now)) saturated_until_ = now;
  std::optional<Duration> piece_latency;
  if (probe && probe->bytes >= options_.piece_bytes) {
    piece_latency = std::max(probe->latency, window_.unloaded_latency(probe->operation));
  }
  speed_.on_throughput(throughput_, piece_latency, now);
}

void DiskScheduler::on_wal_latency(Duration latency, TimePoint now) {
  speed_.on_wal_latency(latency, is_saturated(now), now);
  wal_latency_.store(latency, std::memory_order_relaxed);
  if (latency < kSaturatingQueue) return;
  // Behind such writes, few other requests end.
  const std::lock_guard lock(mutex_);
  learn(std::nullopt, now);
}

void DiskScheduler::charge(DiskClass disk_class, DiskOperation operation, DiskCost cost) {
  Counters& counters = counters_[std::to_underlying(disk_class)];
  auto& bytes = operation == DiskOperation::kRead ? counters.read_bytes : counters.written_bytes;
  bytes.fetch_add(cost.bytes, std::memory_order_relaxed);
  counters.operations.fetch_add(cost.operations, std::memory_order_relaxed);
}

void DiskScheduler::on_wal_write(std::uint64_t bytes) {
  charge(DiskClass::kWal, DiskOperation::kWrite, DiskCost::of_transfer(bytes));
  wal_bytes_.fetch_add(bytes, std::memory_order_relaxed);
}

DiskCost DiskScheduler::total_cost() const {
  DiskCost total;
  for (const Counters& counters : counters_) {
    total.bytes += counters.read_bytes + counters.written_bytes;
    total.operations += counters.operations;
  }
  return total;
}

/// Neither the writers' own work, nor the scrub, which leaves the disk idle for most of the time.
std::uint64_t DiskScheduler::bytes_of_other_work() const {
  std::uint64_t bytes = 0;
  for (const DiskClass each : {DiskClass::kReads, DiskClass::kRepair, DiskClass::kCleaning, DiskClass::kUploads}) {
    bytes += counters_[std::to_underlying(each)].read_bytes + counters_[std::to_underlying(each)].written_bytes;
  }
  return bytes;
}

Duration DiskScheduler::deadline(DiskOperation operation) const {
  const std::lock_guard lock(mutex_);
  return window_.deadline(operation);
}

bool DiskScheduler::has_queue_of(Duration latency) const {
  const std::lock_guard lock(mutex_);
  const double seconds = std::chrono::duration<double>(latency).count();
  return static_cast<double>(throughput_.bytes_per_second()) * seconds >= kBytesOfQueue ||
         other_work_.bytes_per_second() * seconds >= static_cast<double>(options_.piece_bytes) / 2;
}

DiskFigures DiskScheduler::figures() const {
  const std::lock_guard lock(mutex_);
  DiskFigures figures{.window_bytes = window_bytes(),
                      .peak_bytes_per_second = throughput_.peak_bytes_per_second(),
                      .is_fast = is_fast()};
  for (std::size_t i = 0; i < kDiskClasses; ++i) {
    figures.usage[i] = {counters_[i].read_bytes, counters_[i].written_bytes, counters_[i].operations,
                        queues_[i].wait_ns};
  }
  return figures;
}

}  // namespace walrus::io
