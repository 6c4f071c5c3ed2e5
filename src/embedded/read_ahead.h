// Reads a topic in order. The next chunk is being read while the caller works on the last one. One thread.
#pragma once

#include <memory>
#include <optional>

#include "base/fork_guard.h"
#include "embedded/answer.h"
#include "embedded/engine.h"
#include "walrus/records.h"

namespace walrus::embedded {

class ReadAhead {
 public:
  ReadAhead(std::shared_ptr<Engine> engine, std::shared_ptr<Topic> topic, Offset from, std::size_t chunk_bytes);
  store::Result<store::Records> next();

 private:
  using Chunk = std::shared_ptr<const ReadBatches>;
  void request_next();

  const ForkGuard process_;
  const std::shared_ptr<Engine> engine_;
  const std::shared_ptr<Topic> topic_;
  Offset next_;
  const std::size_t chunk_bytes_;
  std::optional<Answer<Chunk>> next_chunk_;
};

}  // namespace walrus::embedded
