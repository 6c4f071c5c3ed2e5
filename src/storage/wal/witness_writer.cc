#include "storage/wal/witness_writer.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/log.h"

namespace walrus::storage {
namespace {

constexpr auto kWitnessDelay = std::chrono::seconds(1);

}  // namespace

WitnessWriter::WitnessWriter(io::Disk& disk, io::Loop& loop, std::string path, const WalFiles& files, bool synced)
    : loop_(loop), files_(files), synced_(synced), file_(disk, std::move(path), &loop) {}

void WitnessWriter::on_checkpoint(const wal::Checkpoint& checkpoint) {
  witness_.checkpoint = checkpoint;
  write_later();
}

/// Zeros are written ahead in many small steps, and a write of the witness after each would double their syncs.
void WitnessWriter::on_placed(const WalFiles::Location& location) {
  if (witness_.files.empty() || witness_.files.back().number != location.number) return write_soon();
  const std::uint64_t named = witness_.files.back().bytes;
  const std::uint64_t named_ahead = named - std::min(named, location.position);
  if (synced_ && 2 * named_ahead < location.file_bytes - location.position) write_soon();
}

void WitnessWriter::on_written(std::uint64_t group) {
  if (!synced_) return;
  witness_.durable_group = group;
  write_later();
}

void WitnessWriter::set_promise_files(const wal::PromiseFiles& files) {
  if (std::exchange(witness_.promises, files) != files) write_later();
}

std::string WitnessWriter::encode() {
  witness_.files = files_.files_in_use();
  if (!synced_) {
    for (wal::Witness::File& file : witness_.files) file.bytes = 0;
  }
  return wal::encode_witness(witness_);
}

void WitnessWriter::write_now() {
  timer_.cancel();
  write_again_ = false;
  if (!writing_) note_outcome(file_.write(encode()));
}

void WitnessWriter::stop(io::Task done) {
  stopped_ = true;
  if (!writing_) return done();
  on_stopped_ = std::move(done);
}

void WitnessWriter::flush(io::Task done) {
  if (!file_.is_open() || (!timer_.armed() && !writing_)) return done();
  flushes_.push_back(std::move(done));
  write_soon();
}

void WitnessWriter::write_anew() {
  if (writing_) return;
  file_.close();
  write_now();
}

void WitnessWriter::write_later() {
  if (!timer_.armed() && file_.is_open()) timer_ = loop_.after(kWitnessDelay, [this] { write_soon(); });
}

void WitnessWriter::write_soon() {
  if (stopped_ && flushes_.empty()) return;
  write_again_ = writing_;
  if (writing_ || !file_.is_open()) return;
  timer_.cancel();
  writing_ = true;
  file_.async_write(encode(), [this, flushes = std::exchange(flushes_, {})](const Status& written) mutable {
    writing_ = false;
    note_outcome(written);
    if (write_again_) write_soon();
    for (io::Task& done : flushes) done();
    if (!writing_ && on_stopped_) std::exchange(on_stopped_, {})();
  });
}

void WitnessWriter::note_outcome(const Status& written) {
  if (!std::exchange(warned_, !written) && !written) {
    log::warn("{}; without its witness a loss of the write-ahead log's end may go unnoticed",
              written.error().message());
  }
}

}  // namespace walrus::storage
