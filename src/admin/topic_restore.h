// What a client asks of the restore of one topic (backup/service/topic_restore.h).
#pragma once

#include <cstdint>
#include <string>

#include "admin/topic_change.h"

namespace walrus::admin {

struct TopicRestore {
  std::string topic;
  std::string new_name;             ///< empty: the topic keeps its name
  std::int64_t at_ms = 0;           ///< 0: the last deleted topic of that name, from its newest checkpoint
  bool names_checkpoint = false;    ///< `at_ms` is the name of a checkpoint, and no other one will do
  bool with_later_records = false;  ///< a topic that is created also gets those of all later checkpoints
  ConfigChange settings = {};       ///< replace those of the checkpoint, in a topic that the restore creates
  TopicDefaults defaults = {};
};

}  // namespace walrus::admin
