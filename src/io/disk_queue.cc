#include "io/disk_queue.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace walrus::io {

struct DiskQueue::Request {
  enum class Kind : std::uint8_t { kRead, kWrite, kWriteBack, kSync, kSyncDirectory };

  Kind kind = Kind::kRead;
  File* file = nullptr;
  std::uint64_t position = 0;
  char* memory = nullptr;  // only read from by a write
  std::uint64_t size = 0;
  bool reads_on = false;
  DiskCost dirty = {};    // of a sync
  Disk* disk = nullptr;   // of a directory
  std::string path = {};  // of a directory
  std::variant<Done, ReadDone> done = {};

  // Calls on_piece_done() unless the queue is closed. Since the request has it, a piece's callback needs no allocation.
  std::move_only_function<void(Request*, std::uint64_t, Result<std::size_t>)> on_piece_done = {};
  std::uint64_t started = 0;  // bytes
  std::size_t pieces_in_flight = 0;
  std::uint64_t transferred = size;  // less after a piece has met the end of the file
  Status status = {};

  bool is_sync() const { return kind == Kind::kSync || kind == Kind::kSyncDirectory; }

  /// Reads what the page cache has of the start. True if that is all.
  bool take_cached(std::uint64_t piece_bytes) {
    if (const auto whole = file->read_cached(position, memory, size)) {
      started = transferred = *whole;
      return true;
    }
    while (size - started > piece_bytes &&
           file->read_cached(position + started, memory + started, piece_bytes) == piece_bytes) {
      started += piece_bytes;
    }
    return false;
  }

  /// Takes the result of the piece of `length` bytes at `offset`. True if that was the last piece.
  bool end_piece(std::uint64_t offset, std::uint64_t length, Result<std::size_t> result) {
    // A full disk is reported only when no piece has failed for another reason.
    const bool is_worse = status || status.error().code == ErrorCode::kDiskFull;
    if (!result && is_worse) status = fail(std::move(result.error()));
    if (kind == Kind::kRead && result && *result < length) transferred = std::min(transferred, offset + *result);
    return --pieces_in_flight == 0 && started == size;
  }

  /// Hands the piece of `length` bytes at `offset` to the disk. `ended` gets a Status, or the result of a read.
  void issue(Loop& loop, std::uint64_t offset, std::uint64_t length, auto ended) const {
    if (kind == Kind::kRead) return file->async_read(position + offset, memory + offset, length, std::move(ended));
    if (kind == Kind::kWrite) return file->async_write(position + offset, {memory + offset, length}, std::move(ended));
    if (kind == Kind::kWriteBack) return file->async_write_back(position + offset, length, std::move(ended));
    if (kind == Kind::kSync) return file->async_sync(std::move(ended));
    disk->async_sync_directory(path, loop, std::move(ended));
  }

  void complete() {
    if (auto* plain = std::get_if<Done>(&done)) return (*plain)(std::move(status));
    std::get<ReadDone>(done)(status ? Result<std::size_t>(transferred) : fail(std::move(status.error())));
  }
};

namespace {

/// The loop copies from the page cache itself, and its writers wait meanwhile.
constexpr std::uint64_t kCachedBytesPerTurn = 512 << 10;
constexpr std::size_t kUsualPiecesInFlight = 16;

}  // namespace

DiskQueue::DiskQueue(Loop& loop, std::shared_ptr<DiskScheduler> scheduler)
    : loop_(loop), scheduler_(std::move(scheduler)) {
  started_.reserve(kUsualPiecesInFlight);
}

void DiskQueue::read(DiskClass disk_class, File& file, std::uint64_t position, char* into, std::size_t size,
                     ReadDone done, bool reads_on) {
  if (closed_) return;
  if (lookups_.empty()) look_up_soon();
  lookups_.emplace_back(disk_class, std::make_shared<Request>(Request{.kind = Request::Kind::kRead,
                                                                      .file = &file,
                                                                      .position = position,
                                                                      .memory = into,
                                                                      .size = size,
                                                                      .reads_on = reads_on,
                                                                      .done = std::move(done)}));
}

void DiskQueue::look_up_soon() {
  loop_.post(guard_.wrap([this] { look_up_reads(); }));
}

void DiskQueue::look_up_reads() {
  std::vector<RequestPtr> hits;
  for (std::uint64_t bytes = 0; !lookups_.empty() && bytes < kCachedBytesPerTurn; lookups_.pop_front()) {
    auto& [disk_class, request] = lookups_.front();
    const bool is_whole = request->take_cached(scheduler_->piece_bytes(disk_class));
    bytes += request->started;
    if (is_whole) {
      hits.push_back(std::move(request));
    } else {
      enqueue(disk_class, std::move(request));
    }
  }
  if (!lookups_.empty()) look_up_soon();
  auto end = guard_.wrap([](Request& hit) { hit.complete(); });  // a callback may close the queue
  for (const RequestPtr& hit : hits) end(*hit);
}

void DiskQueue::write(DiskClass disk_class, File& file, std::uint64_t position, std::string_view bytes, Done done) {
  submit(disk_class, {.kind = Request::Kind::kWrite,
                      .file = &file,
                      .position = position,
                      .memory = const_cast<char*>(bytes.data()),  // a write only reads it
                      .size = bytes.size(),
                      .done = std::move(done)});
}

void DiskQueue::write_back(DiskClass disk_class, File& file, std::uint64_t position, std::uint64_t size, Done done) {
  submit(
      disk_class,
      {.kind = Request::Kind::kWriteBack, .file = &file, .position = position, .size = size, .done = std::move(done)});
}

void DiskQueue::sync(DiskClass disk_class, File& file, DiskCost dirty, Done done) {
  submit(disk_class, {.kind = Request::Kind::kSync, .file = &file, .dirty = dirty, .done = std::move(done)});
}

void DiskQueue::sync_directory(DiskClass disk_class, Disk& disk, std::string path, Done done) {
  submit(disk_class,
         {.kind = Request::Kind::kSyncDirectory, .disk = &disk, .path = std::move(path), .done = std::move(done)});
}

void DiskQueue::set_urgent_flush_bytes(std::uint64_t bytes) {
  if (std::exchange(max_urgent_, bytes) < bytes) advance(DiskClass::kFlush);
}

void DiskQueue::close() {
  if (std::exchange(closed_, true)) return;
  scheduler_->leave(*this, loop_.now());
  guard_.drop_all();
  probe_deadline_.cancel();
  alarm_.cancel();
  // A request's callback may own the owner of this queue.
  const auto dropped = std::pair(std::exchange(queues_, {}), std::exchange(lookups_, {}));
}

void DiskQueue::on_turn(DiskClass disk_class) {
  if (turns_.fetch_or(1U << std::to_underlying(disk_class)) == 0) loop_.post(guard_.wrap([this] { take_turns(); }));
}

void DiskQueue::take_turns() {
  for (std::uint32_t turns = turns_.exchange(0); turns != 0; turns &= turns - 1) {
    const auto disk_class = static_cast<DiskClass>(std::countr_zero(turns));
    start(*std::exchange(queues_[std::to_underlying(disk_class)].waiting, std::nullopt));
    advance(disk_class);
  }
}

void DiskQueue::set_alarm(TimePoint at) {
  loop_.post(guard_.wrap(
      [this, at] { alarm_ = loop_.after(at - loop_.now(), [this] { scheduler_->on_alarm(loop_.now()); }); }));
}

void DiskQueue::submit(DiskClass disk_class, Request request) {
  if (!closed_) enqueue(disk_class, std::make_shared<Request>(std::move(request)));
}

void DiskQueue::enqueue(DiskClass disk_class, RequestPtr request) {
  request->on_piece_done = guard_.wrap([this](Request* of, std::uint64_t number, Result<std::size_t> result) {
    on_piece_done(*of, number, std::move(result));
  });
  queues_[std::to_underlying(disk_class)].requests.push_back(std::move(request));
  advance(disk_class);
}

/// Starts pieces of the class until one has to wait for its turn.
void DiskQueue::advance(DiskClass disk_class) {
  ClassQueue& queue = queues_[std::to_underlying(disk_class)];
  while (!queue.requests.empty()) {
    const DiskScheduler::Piece piece = next_piece(disk_class, *queue.requests.front());
    if (queue.waiting && !(piece.urgent && scheduler_->withdraw(*this, disk_class, loop_.now()))) return;
    queue.waiting.reset();
    if (!scheduler_->ask(*this, piece, loop_.now())) {
      queue.waiting = piece;
      return;
    }
    start(piece);
  }
}

DiskScheduler::Piece DiskQueue::next_piece(DiskClass disk_class, const Request& request) const {
  const std::uint64_t urgent_room = disk_class == DiskClass::kFlush ? max_urgent_ - std::min(max_urgent_, urgent_) : 0;
  DiskScheduler::Piece piece{.disk_class = disk_class, .operation = DiskOperation::kSync, .cost = request.dirty};
  if (request.is_sync()) {
    ++piece.cost.operations;
  } else {
    const std::uint64_t unit = scheduler_->piece_bytes(disk_class);
    const std::uint64_t left = request.size - request.started;
    std::uint64_t length = std::min(left, std::max(unit, urgent_room / unit * unit));
    // The kernel writes back whole folios, which are aligned to their size.
    if (request.kind == Request::Kind::kWriteBack && length < left) {
      length -= (request.position + request.started) % unit;
    }
    piece.operation = request.kind == Request::Kind::kRead ? DiskOperation::kRead : DiskOperation::kWrite;
    piece.cost = DiskCost::of_transfer(request.reads_on ? std::max(length, unit) : length);
  }
  piece.urgent = urgent_room > 0 && scheduler_->weight_of(piece.cost) <= urgent_room;
  return piece;
}

void DiskQueue::start(const DiskScheduler::Piece& piece) {
  std::deque<RequestPtr>& requests = queues_[std::to_underlying(piece.disk_class)].requests;
  RequestPtr request = requests.front();  // not const, so that its copy in a callback can be moved
  const std::uint64_t offset = request->started;
  const std::uint64_t length = std::min(piece.cost.bytes, request->size - offset);
  request->started += length;
  ++request->pieces_in_flight;
  if (request->started == request->size) requests.pop_front();

  const std::uint64_t number = ++pieces_;
  if (piece.urgent) urgent_ += scheduler_->weight_of(piece.cost);
  started_.push_back({number, piece, offset, length});
  auto ended = [request, number]<class Value>(Result<Value> result) {
    if constexpr (std::is_void_v<Value>) {
      request->on_piece_done(request.get(), number, result ? Result<std::size_t>(0) : fail(std::move(result.error())));
    } else {
      request->on_piece_done(request.get(), number, std::move(result));
    }
  };
  if (request->kind == Request::Kind::kRead) {
    // Another reader may have fetched the piece while it waited. As a probe it would make the disk seem fast.
    if (const auto cached = request->file->read_cached(request->position + offset, request->memory + offset, length)) {
      return loop_.post([read = Result<std::size_t>(*cached), ended = std::move(ended)] { ended(read); });
    }
    if (length < piece.cost.bytes) request->file->will_read(request->position + offset, piece.cost.bytes);
  }
  if (!piece.urgent && !probe_) begin_probe(number, piece.operation);
  request->issue(loop_, offset, length, std::move(ended));
}

/// A busy loop sees a completion late, which says nothing about the disk. So the piece is late only if it is still in
/// flight one turn after its deadline, when the loop has polled for completions again.
void DiskQueue::begin_probe(std::uint64_t number, DiskOperation operation) {
  probe_ = {.piece = number, .began = loop_.now()};
  probe_deadline_ = loop_.after(scheduler_->deadline(operation), [this, number] {
    loop_.post(guard_.wrap([this, number] {
      if (probe_ && probe_->piece == number) probe_->late = true;
    }));
  });
}

void DiskQueue::on_piece_done(Request& request, std::uint64_t number, Result<std::size_t> result) {
  const auto found = std::ranges::lower_bound(started_, number, {}, &StartedPiece::number);
  const StartedPiece ended = *found;
  started_.erase(found);
  const bool was_last = request.end_piece(ended.offset, ended.length, std::move(result));
  finish(ended.piece, number);
  if (was_last) request.complete();
}

void DiskQueue::finish(const DiskScheduler::Piece& piece, std::uint64_t number) {
  const TimePoint now = loop_.now();
  std::optional<DiskProbe> measured;
  if (probe_ && probe_->piece == number) {
    measured = {piece.operation, piece.cost.bytes, now - probe_->began, probe_->late};
    probe_.reset();
    probe_deadline_.cancel();
  }
  scheduler_->finish(*this, piece, measured, now);
  if (!piece.urgent) return;
  urgent_ -= scheduler_->weight_of(piece.cost);
  advance(piece.disk_class);
}

}  // namespace walrus::io
