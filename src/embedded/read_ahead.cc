#include "embedded/read_ahead.h"

#include <utility>

#include "embedded/engine_call.h"
#include "embedded/public_error.h"

namespace walrus::embedded {

ReadAhead::ReadAhead(std::shared_ptr<Engine> engine, std::shared_ptr<Topic> topic, Offset from, std::size_t chunk_bytes)
    : engine_(std::move(engine)), topic_(std::move(topic)), next_(from), chunk_bytes_(chunk_bytes) {}

void ReadAhead::request_next() {
  next_chunk_.emplace();
  engine_->read(*topic_, next_, chunk_bytes_, next_chunk_->callback());
}

store::Result<store::Records> ReadAhead::next() {
  if (process_.in_child()) return std::unexpected(to_public(Error{ErrorCode::kShuttingDown, process_.why()}));
  const Engine::Call call(*engine_);  // keeps the loop running, which executes the read
  if (!call) return std::unexpected(to_public(Error{ErrorCode::kShuttingDown, {}}));
  topic_->shard.refuse_own_threads();
  const bool requested_ahead = next_chunk_.has_value();
  if (!requested_ahead) request_next();
  Result<Chunk> chunk = std::exchange(next_chunk_, std::nullopt)->wait();
  if (requested_ahead && chunk && (*chunk)->batches.empty()) {  // the read-ahead met the end; more may have come since
    request_next();
    chunk = std::exchange(next_chunk_, std::nullopt)->wait();
  }
  if (!chunk) return std::unexpected(to_public(chunk.error()));
  next_ = (*chunk)->end;
  if (!(*chunk)->batches.empty()) request_next();
  return store::Records(*std::move(chunk));
}

}  // namespace walrus::embedded
