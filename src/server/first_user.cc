#include "server/first_user.h"

#include <chrono>
#include <utility>

#include "access/authorizer.h"
#include "admin/lockout.h"
#include "base/log.h"
#include "metadata/state/access/access.h"

namespace walrus::server {
namespace {

constexpr auto kUserRetry = std::chrono::seconds(1);

}  // namespace

FirstUser::FirstUser(io::Loop& loop, metadata::MetadataClient& metadata, metadata::Command command)
    : loop_(loop), metadata_(metadata), command_(std::move(command)) {
  changes_ = metadata.subscribe([this](const metadata::ViewPtr&, const metadata::ViewPtr&) { make(); });
}

void FirstUser::make() {
  const metadata::ViewPtr view = metadata_.view();
  const bool has_users = metadata::has_users(view->access());
  const bool only_first = command_.set_user().must() == metadata::SetUser::BE_FIRST;
  if (begun_ || !view->has(metadata::Feature::kUsers)) return;
  begun_ = true;
  if (has_users && only_first) return;  // decided once: deleting the last user must not bring this one back
  metadata_.propose(command_, [this, only_first](const Result<metadata::Applied>& applied) {
    const Status outcome = metadata::outcome_of(applied);
    if (outcome && !only_first) return remove_denials();
    finish(outcome);
  });
}

void FirstUser::remove_denials() {
  const metadata::Command removal = admin::end_lockout(*metadata_.view(), command_.set_user().name());
  if (!removal.has_change_rights()) return finish({});
  for (const metadata::Right& denial : removal.change_rights().remove()) {
    log::warn("--reset-admin removes the DENY of `{} cluster` for user {} from host {}",
              access::word_for(static_cast<metadata::Operation>(denial.operation())), denial.user(), denial.host());
  }
  metadata_.propose(removal,
                    [this](const Result<metadata::Applied>& applied) { finish(metadata::outcome_of(applied)); });
}

void FirstUser::finish(const Status& outcome) {
  const std::string& name = command_.set_user().name();
  if (outcome) return log::info("user {} administers the cluster", name);
  log::warn("user {} is not created yet: {}", name, outcome.error().message());
  retry_ = loop_.after(kUserRetry, [this] {
    begun_ = false;
    make();
  });
}

}  // namespace walrus::server
