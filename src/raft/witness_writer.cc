#include "raft/witness_writer.h"

#include "base/log.h"

namespace walrus::raft {

Status WitnessWriter::save(const Witness& witness) {
  if (file_.path().empty()) return {};
  durable_ = witness;
  witnessed_ = witness.log;
  const Status written = file_.write(encode_witness(witness));
  return written || disk_.exists(file_.path()).value_or(true) ? written : Status();
}

void WitnessWriter::follow_log(LogPosition position, bool has_other_voters, bool members_changed) {
  if (!durable_) return;
  durable_->log = position;
  durable_->has_other_voters = has_other_voters;
  if ((members_changed || position.sequence != witnessed_.sequence) && file_.is_open()) flush();
}

void WitnessWriter::flush() {
  if (!durable_ || durable_->log == witnessed_) return;
  const Status saved = save(*durable_);
  if (!saved) log::warn("raft: {}; a loss of the log's end may go unnoticed", saved.error().message());
}

void WitnessWriter::close() {
  if (durable_ && durable_->log != witnessed_ && file_.is_open()) (void)save(*durable_);
  durable_.reset();
  file_.close();
}

}  // namespace walrus::raft
