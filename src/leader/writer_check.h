// Whether a topic takes a batch from this writer at all. Pure; any thread.
#pragma once

#include <string_view>

#include "base/result.h"
#include "metadata/state/mirrors/mirrors.h"
#include "storage/record_batch.h"

namespace walrus::leader {

/// A topic that is being deleted still takes the markers of transactions, which end in other topics, too.
inline Status check_writer(const metadata::TopicInfo& topic, bool is_mirror, std::string_view batch) {
  if (is_mirror == topic.mirror.empty()) return fail(metadata::wrong_writer(topic));
  if (topic.deleted_at == 0) [[likely]] {
    return {};
  }
  const auto header = storage::parse_batch_header(batch);
  return header && header->control() ? Status() : fail(ErrorCode::kTopicNotFound, "it is being deleted");
}

}  // namespace walrus::leader
