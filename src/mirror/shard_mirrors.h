// The mirrors of one shard (docs/internals/adr/0049). It follows the view: for each mirror that is not paused, a Copier
// copies the partitions that this shard leads. One shard of the cluster also coordinates that mirror (coordinator.h).
// And it probes, verifies, promotes and reverses on behalf of operators.
//
// Without a mirror it does nothing. Loop thread only.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <string>
#include <string_view>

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

  io::Flow<Result<Found>> probe(metadata::MirrorConfig config) override;
  io::Flow<Result<admin::Verified>> verify(admin::Verification request) override;
  io::Flow<Result<metadata::PromotionRecord>> promote(metadata::PromotionRecord record) override;
  io::Flow<Result<admin::BegunReversal>> reverse(admin::ReversalRequest request) override;

 private:
  struct Running;
  struct OperatorCall;

  void follow();
  bool coordinates(const metadata::View& view, const std::string& name) const;
  /// Runs the flow `begin(obstacle)` until `timeout` or stop(). If a call that changes the cluster is cut short, its
  /// outcome is unknown, and `if_cut_short` is the error's text.
  template <class T>
  io::Flow<Result<T>> run_call(io::Duration timeout, std::string_view if_cut_short, auto begin);

  Context context_;
  metadata::ViewPtr followed_;  // null while no mirror runs
  std::map<std::string, std::unique_ptr<Running>> running_;
  std::list<std::unique_ptr<OperatorCall>> calls_;
  io::Timer following_;
  metadata::MetadataClient::Subscription subscription_;  // null after stop()
};

}  // namespace walrus::mirror
