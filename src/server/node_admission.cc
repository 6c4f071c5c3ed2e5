#include "server/node_admission.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

#include "admin/cluster_secret.h"
#include "base/checksummed_text.h"
#include "base/log.h"
#include "base/state_files.h"
#include "base/text_file.h"
#include "metadata/await_proposal.h"
#include "protocol/words.h"
#include "security/scram.h"

namespace walrus::server {
namespace {

constexpr std::size_t kMinTokenBytes = 16;
constexpr std::size_t kMaxTokenBytes = 4'096;
constexpr auto kSecretPoll = std::chrono::milliseconds(100);
constexpr auto kTokenPoll = std::chrono::seconds(5);
constexpr std::string_view kSecretFileTitle = "walrus cluster_secret 1";
constexpr std::string_view kProofRequired = "required";

bool asks_for_logins(const Config& config) {
  return config.require_login || !config.admin_user.empty() || !config.admin_user_file.empty();
}

}  // namespace

Result<std::string> NodeAdmission::read_token() const {
  const bool has_file = !config_.join_token_file.empty();
  if (!has_file && !config_.join_token) return "";
  const std::string source = has_file ? "--join-token-file " + config_.join_token_file : kJoinTokenVariable;
  WALRUS_ASSIGN(std::string text, has_file ? read_text_file(config_.join_token_file, kMaxTokenBytes)
                                           : Result<std::string>(*config_.join_token));
  text.erase(0, text.find_first_not_of(" \t\r\n"));
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  std::string token = unquoted(text);
  if (token.size() >= kMinTokenBytes && token.find_first_of(" \t\r\n") == std::string::npos) return token;
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("{}: a join token is one word of at least {} characters. Take it from `walrus-cli node "
                          "token`, or for a new cluster from `openssl rand -hex 32`",
                          source, kMinTokenBytes));
}

Status NodeAdmission::open() {
  WALRUS_ASSIGN(token_, read_token());
  publish();
  return {};
}

void NodeAdmission::start(io::Loop& loop, io::Disk& disk, metadata::MetadataClient& metadata,
                          const metadata::View* stored) {
  disk_ = &disk;
  saved_ = disk.read_file(state_path(config_.node_directory(), StateFile::kClusterSecret)).value_or("");
  if (std::string_view text = without_checksum(saved_).value_or("");
      protocol::take_until(text, '\n') == kSecretFileTitle) {
    secret_ = protocol::take_until(text, '\n');
    has_users_ = protocol::take_until(text, '\n') == kProofRequired;
  }
  if (stored != nullptr) {
    expected_ = admin::cluster_secret_of(*stored);
    has_users_ = has_users_ || stored->access();
    note_members(*stored);
  }
  publish();
  views_ = metadata.subscribe([this](const metadata::ViewPtr& before, const metadata::ViewPtr& now) {
    const bool is_same = before->version() != 0 && &before->nodes() == &now->nodes() &&
                         before->access() == now->access() && before->cluster_secret() == now->cluster_secret();
    if (!is_same) on_view(*now);
  });
  upkeep_.start(keep_up(loop, metadata));
}

void NodeAdmission::stop() {
  upkeep_.cancel();
  views_ = {};
}

void NodeAdmission::note_members(const metadata::View& view) {
  if (view.version() < members_version_) return;  // the log is being replayed
  members_version_ = view.version();
  members_.clear();
  for (const auto& [id, node] : view.nodes()) {
    if (node.state != metadata::NodeState::kRemoved || node.member) members_[id] = node.disk_id;
  }
}

void NodeAdmission::on_view(const metadata::View& view) {
  note_members(view);
  has_users_ = has_users_ || view.access();
  if (std::string expected = admin::cluster_secret_of(view); !expected.empty()) expected_ = std::move(expected);
  if (!view.cluster_secret().empty()) secret_ = view.cluster_secret();
  publish();
  save();
}

void NodeAdmission::adopt_secret(const std::string& secret) {
  secret_ = secret;
  publish();
  save();
}

void NodeAdmission::publish() {
  net::AdmissionRules rules{.requires_proof = has_users_ || !token_.empty() || asks_for_logins(config_),
                            .members = members_,
                            .members_need_no_proof = secret_.empty()};
  for (const std::string& secret : {secret_, expected_, token_}) {
    if (!secret.empty() && std::ranges::count(rules.secrets, secret) == 0) rules.secrets.push_back(secret);
  }
  peers_->replace(std::move(rules));
}

void NodeAdmission::save() {
  if (secret_.empty() || disk_ == nullptr) return;
  std::string text =
      with_checksum(fmt::format("{}\n{}\n{}\n", kSecretFileTitle, secret_, has_users_ ? kProofRequired : "optional"));
  if (text == saved_) return;
  const Status written = disk_->replace_file(state_path(config_.node_directory(), StateFile::kClusterSecret), text);
  if (written) saved_ = std::move(text);
  if (!std::exchange(save_failed_, !written) && !written) {
    log::warn("cannot save the cluster's secret: {}", written.error().message());
  }
}

io::Flow<> NodeAdmission::keep_up(io::Loop& loop, metadata::MetadataClient& metadata) {
  for (io::TimePoint next_read = loop.now() + kTokenPoll;;) {
    const metadata::ViewPtr view = metadata.view();
    if (view->has(metadata::Feature::kClusterSecret) && view->cluster_secret().empty()) {
      metadata::Command command;
      command.set_set_cluster_secret(expected_.empty() ? admin::secret_from_seed(security::random_bytes(32))
                                                       : expected_);
      (void)co_await metadata::await_proposal(metadata, std::move(command));
    }
    const io::Duration pause = view->cluster_secret().empty() ? io::Duration(kSecretPoll) : kTokenPoll;
    co_await io::delay(loop, pause);
    if (loop.now() < next_read) continue;
    next_read = loop.now() + kTokenPoll;
    if (Result<std::string> token = read_token(); token && *token != token_) {
      log::info("the join token has changed");
      token_ = *std::move(token);
      publish();
    }
    save();
  }
}

Status check_new_node_can_prove(const Config& config) {
  const bool can_prove = config.join_token || !config.join_token_file.empty() || !config.tls_ca.empty();
  if (config.join.empty() || !asks_for_logins(config) || can_prove) return {};
  return fail(ErrorCode::kInvalidArgument,
              "a cluster with users admits only its own nodes, so a new node needs WALRUS_JOIN_TOKEN, "
              "--join-token-file or --tls-ca. `walrus-cli node token` prints the token of a running cluster. Give the "
              "first nodes of a new cluster the same token, such as one from `openssl rand -hex 32`");
}

}  // namespace walrus::server
