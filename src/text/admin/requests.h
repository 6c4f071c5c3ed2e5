// The verbs with which operators see and change the cluster: each is decoded into a call of admin/, and its result is
// encoded as the text after "OK ". The arguments outlive the flows. Loop thread only.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/call.h"
#include "admin/mirrors.h"
#include "admin/promotions.h"
#include "admin/topic_defaults.h"
#include "io/loop.h"
#include "metadata/state/access/access.h"
#include "protocol/text.h"
#include "text/request_flow.h"

namespace walrus::text {

/// REGISTER, CREATE, TOPICS, DESCRIBE, SETTINGS, DEFAULTS, ALTER, TRIM, DELETE, RECOVER
TextFlow execute_topic_request(const admin::Call& call, const protocol::Request& request, admin::TopicDefaults defaults,
                               io::Loop& loop);
/// NODES, DRAIN, REMOVE
TextFlow execute_node_request(const admin::Call& call, const protocol::Request& request);
/// TRANSACTIONS, ABORT
TextFlow execute_transaction_request(const admin::Call& call, const protocol::Request& request, const io::Loop& loop);
/// MIRRORS, MIRROR. Without `sources` nothing can be changed.
TextFlow execute_mirror_request(const admin::Call& call, const protocol::Request& request,
                                admin::MirrorSources* sources, const io::Loop& loop);
/// USERS, SETUSER, DELUSER, RIGHTS, GRANT, REVOKE
TextFlow execute_user_request(const admin::Call& call, const protocol::Request& request);

/// What MIRROR ADD and MIRROR ALTER say after the name.
Result<admin::MirrorChange> parse_mirror_change(std::string_view text);
struct ReverseOptions {
  admin::MirrorChange change = {};
  std::chrono::milliseconds timeout = std::chrono::minutes(1);
};
/// What MIRROR REVERSE says after the name.
Result<ReverseOptions> parse_reverse_options(std::string_view text);
/// What follows MIRROR PROMOTE.
Result<admin::Promotion> parse_promotion(std::string_view text);
/// What follows MIRROR VERIFY.
Result<admin::Verification> parse_verification(std::string_view text);
/// What SETUSER says after the user: "[new=1|0] [admin=1] [rate=N] [scram-sha-256=…] [scram-sha-512=…]".
Result<metadata::SetUser> parse_user_change(std::string_view user, std::string_view text);
/// What GRANT and REVOKE say after the user: "[deny=1] [host=address] <operation>[,<operation>…] <resource>", where a
/// resource is `cluster`, `topic=<name>`, `topics=<beginning of names>`, or the same for `group` and
/// `transactional-id`.
Result<std::vector<metadata::Acl>> parse_acls(std::string_view user, std::string_view text);

}  // namespace walrus::text
