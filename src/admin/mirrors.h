// Adds, changes and removes mirrors, and promotes their topics, for every protocol. Works on any node.
//
// Failure: those of call.h; kInvalidArgument and kRefused with the reason; kExists, kNotFound; the errors of the
// source.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "admin/call.h"

namespace walrus::admin {

/// What these calls need of a source. Results come on the caller's loop.
class MirrorSources {
 public:
  struct Found {
    std::string cluster_id;
    std::size_t topics = 0;  ///< that the patterns select
  };
  struct CatchUp {
    std::string mirror;
    std::vector<std::string> topics;  ///< none: all
    std::chrono::milliseconds timeout;
  };
  struct CaughtUp {
    std::vector<PartitionId> topics = {};
    std::vector<std::string> warnings = {};
  };

  virtual ~MirrorSources() = default;
  /// Connects and logs in.
  virtual void probe(metadata::MirrorConfig config, std::move_only_function<void(Result<Found>)> done) = 0;
  /// Waits until the topics have all that the source has and it gets no more, and copies the offsets of groups.
  virtual void catch_up(CatchUp request, std::move_only_function<void(Result<CaughtUp>)> done) = 0;
};

/// What is not given stays as it is. The fields are those of metadata::MirrorConfig.
struct MirrorChange {
  bool is_new = false;
  std::optional<std::vector<std::string>> servers = {};
  std::optional<std::string> credentials = {};
  std::optional<std::string> topics = {};
  std::optional<std::string> excluded = {};
  std::optional<std::string> groups = {};
  std::optional<bool> keeps_deleted = {};
  std::optional<std::uint64_t> bytes_per_second = {};
  std::optional<std::uint32_t> refresh_ms = {};
};
/// The source has to respond. Gives the number of its topics that the patterns select.
void configure_mirror(const Call& call, MirrorSources& sources, std::string name, MirrorChange change,
                      std::move_only_function<void(Result<std::size_t>)> done);
void pause_mirror(const Call& call, std::string name, io::Done done);
/// Its stopped partitions try again, too.
void resume_mirror(const Call& call, std::string name, io::Done done);
void remove_mirror(const Call& call, std::string name, io::Done done);
/// The topic's stopped partitions go on without what the source no longer has.
void skip_missing(const Call& call, std::string topic, io::Done done);

struct Promotion {
  std::vector<std::string> topics = {};  ///< all of one mirror
  std::string mirror = {};               ///< instead: all its topics
  bool force = false;                    ///< the source is not asked
  std::chrono::milliseconds timeout = std::chrono::minutes(1);
};
struct Promoted {
  std::vector<std::string> topics;
  std::vector<std::string> warnings;  ///< what may be missing
};
void promote_topics(const Call& call, MirrorSources& sources, Promotion promotion, std::int64_t now_ms,
                    std::move_only_function<void(Result<Promoted>)> done);

/// A mirror's name, or that of its credentials file: so it cannot lead out of the directory.
bool is_plain_name(std::string_view name);
/// The topic config is about the cluster's own nodes and bucket, so no mirror copies it.
bool is_local_config(std::string_view name);
/// The mirror keeps this config of its topics as the source has it.
bool follows_config(const metadata::MirrorConfig& mirror, std::string_view name);

}  // namespace walrus::admin
