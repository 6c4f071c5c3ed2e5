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

  void probe(metadata::MirrorConfig config, std::move_only_function<void(Result<Found>)> done) override;
  void verify(admin::Verification request, std::move_only_function<void(Result<admin::Verified>)> done) override;
  void promote(metadata::PromotionRecord record,
               std::move_only_function<void(Result<metadata::PromotionRecord>)> done) override;
  void reverse(admin::ReversalRequest request,
               std::move_only_function<void(Result<admin::BegunReversal>)> done) override;

 private:
  struct Running;
  struct OperatorCall;

  void follow();
  bool coordinates(const metadata::View& view, const std::string& name) const;
  /// Runs `begin(obstacle)` for at most `timeout`. If a call that changes the cluster is cut short, its outcome is
  /// unknown, and `if_cut_short` is the error's text.
  template <class T>
  void run_call(io::Duration timeout, std::string_view if_cut_short, auto begin,
                std::move_only_function<void(Result<T>)> done);

  Context context_;
  metadata::ViewPtr followed_;  // null while no mirror runs
  std::map<std::string, std::unique_ptr<Running>> running_;
  std::list<std::unique_ptr<OperatorCall>> calls_;
  io::Timer following_;
  metadata::MetadataClient::Subscription subscription_;  // null after stop()
};

}  // namespace walrus::mirror
