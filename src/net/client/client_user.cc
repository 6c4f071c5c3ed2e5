#include "net/client/client_user.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "net/client/session_group.h"

namespace walrus::net {

ClientUser::ClientUser(access::AuthContext* auth, ClientSession& session) : auth_(auth), session_(session) {
  if (auth != nullptr) login_ = std::make_shared<access::Login>(auth->authenticator, caller_);
}

void ClientUser::introduce(const Introduction& introduction) {
  caller_->address = session_.client_address();
  caller_->encrypted = introduction.encrypted;
  if (auth_ == nullptr || introduction.owner.subject.empty()) return;
  auth_->authorizer.log_in_certificate(*caller_, introduction.owner.subject);
  apply_user_quota();
}

void ClientUser::on_logged_in() {
  apply_user_quota();
  if (caller_->token) return watch_expiry();
  expiry_.cancel();
}

void ClientUser::watch_expiry() {
  constexpr std::int64_t kMaxWaitMs = 10'000;  // the clock may be set meanwhile
  io::Loop& loop = auth_->authenticator.loop;
  const std::int64_t wait_ms = std::clamp<std::int64_t>(caller_->token->expires_ms - loop.wall_ms(), 1, kMaxWaitMs);
  expiry_ = loop.after(std::chrono::milliseconds(wait_ms), [this] {
    if (!caller_->token || session_.closed()) return;
    if (auth_->authorizer.lacks_login(*caller_)) return session_.shared_from_this()->on_access_change();
    watch_expiry();
  });
}

void ClientUser::apply_user_quota() {
  UserRates* const rates = session_.user_rates();
  if (auth_ == nullptr || rates == nullptr) return;
  session_.charge_to(rates->of(caller_->user), [authorizer = &auth_->authorizer, caller = caller_] {
    return authorizer->bytes_per_second(*caller);
  });
}

}  // namespace walrus::net
