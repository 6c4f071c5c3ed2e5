// The mirrors of one shard (docs/internals/adr/0049). It follows the view: for each mirror that is not paused, a Copier
// copies the partitions that this shard leads. One shard of the cluster also copies that mirror's topics, configs and
// offsets. And it asks sources on behalf of operators.
//
// Without a mirror it does nothing. Loop thread only.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <string>

#include "admin/mirrors.h"
#include "io/flow.h"
#include "mirror/context.h"

namespace walrus::mirror {

class ShardMirrors final : public admin::MirrorSources {
 public:
  explicit ShardMirrors(Context context);
  ~ShardMirrors() override;

  /// For a clean stop: nothing more is appended, and the calls below fail.
  void stop();

  void probe(metadata::MirrorConfig config, std::move_only_function<void(Result<Found>)> done) override;
  void catch_up(CatchUp request, std::move_only_function<void(Result<CaughtUp>)> done) override;

 private:
  struct Running;
  struct OperatorCall;

  void follow();
  bool coordinates(const metadata::View& view, const std::string& name) const;
  io::Flow<> coordinate(std::string name, metadata::MirrorConfig config);
  /// Runs `begin(obstacle)` for `timeout` at most.
  template <class T>
  void run_call(io::Duration timeout, auto begin, std::move_only_function<void(Result<T>)> done);

  Context context_;
  metadata::ViewPtr followed_;  // null while no mirror runs
  std::map<std::string, std::unique_ptr<Running>> running_;
  std::list<std::unique_ptr<OperatorCall>> calls_;
  io::Timer following_;
  metadata::MetadataClient::Subscription subscription_;  // null once it has stopped
};

}  // namespace walrus::mirror
