// One request as its handler sees it. A handler is a flow on the admin loop that decodes the parameters, calls the core
// and encodes the result. It is cancelled when its connection closes. Its route's action has been authorized.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "access/auth_context.h"
#include "admin/call.h"
#include "admin/topic_defaults.h"
#include "admin/topic_restore.h"
#include "base/memory_pools.h"
#include "broker/partition_reader.h"
#include "cursors/requester.h"
#include "http/guard.h"
#include "http/message.h"
#include "http/parameters.h"
#include "http/tokens.h"
#include "io/fetch_reads.h"
#include "io/flow.h"
#include "io/flow_set.h"
#include "net/client/user_rates.h"
#include "stats/overview.h"
#include "stats/service.h"
#include "storage/plain_batch.h"

namespace walrus::http {

enum class Probe : std::uint8_t { kHealth, kReadiness, kCaughtUp };

/// What all requests share; it outlives them.
struct Context {
  io::Loop& loop;
  NodeId self;
  metadata::MetadataClient& metadata;
  const broker::ShardDirectory& shards;
  broker::PartitionReader& reader;
  access::AuthContext& access;
  stats::Service& stats;
  Tokens& tokens;
  Counters& counters;
  PortOptions port;
  admin::TopicDefaults topic_defaults;
  /// Why the node fails the probe; empty if it passes. Calls back on `loop`.
  std::function<void(Probe, std::function<void(std::string)> done)> probe;
  std::string cluster_name = {};  ///< empty: the beginning of its id
  /// The JSON of a schema of the registry. Empty: there is none.
  std::function<io::Flow<Result<std::string>>(std::uint32_t id)> schema = {};
  /// Gives the reply to RESTORE. Empty: the node has no bucket.
  std::function<io::Flow<Result<std::string>>(admin::TopicRestore)> restore = {};
  storage::DecompressionBudget decompressed{};
  std::size_t max_scan_bytes = kLargestMemory.http_scans;
  std::size_t scan_bytes = 0;         ///< in the buffers of all RecordScans
  std::size_t reading_scans = 0;      ///< RecordScans that await records which exist
  io::TimePoint last_scan_read = {};  ///< when the newest of those began to read
  std::shared_ptr<io::FetchReads> scan_reads = std::make_shared<io::FetchReads>(max_scan_bytes);
  /// The rates of users that have a rate limit. A rate outlives the user's connections, since many clients open a
  /// connection for each request.
  std::map<std::string, std::shared_ptr<net::UserRate>> user_rates = {};
  bool stopping = false;
  /// Owns the calls that change the cluster, so that each goes on to its audit line when its client disconnects.
  io::FlowSet changes{};
};

/// What a handler needs of its connection.
class Channel {
 public:
  virtual ~Channel() = default;
  /// Declares that the request waits for records, and needs hardly any memory meanwhile.
  virtual void park() = 0;
  /// The client has gone, or the node stops: the handler must not wait any longer.
  virtual bool ending() const = 0;
  /// kOverloaded while the responses of all clients take too much memory.
  virtual Status check_memory() const = 0;
  /// The connection as seen by the shard that executes a call to a group.
  virtual std::shared_ptr<const cursors::Requester> requester() = 0;
  /// Sends server-sent events; the first call begins the response. Returns when the socket has taken them, with an
  /// error if the client may no longer make this request.
  virtual io::Flow<Status> stream(std::string events) = 0;
  /// kLoginFailed where a password would cross the network in the clear.
  virtual Status check_private() const = 0;
  /// Logs in with a password. On success, the caller is this user.
  virtual io::Flow<Status> log_in(std::string user, std::string password) = 0;
  /// Logs in by single sign-on. On success, the caller is the user that has signed in.
  virtual io::Flow<Status> sign_in(access::IdentityProvider::SignIn sign_in) = 0;
};

struct Exchange {
  Context& context;
  Channel& channel;
  Request request;
  std::shared_ptr<access::Caller> caller;
  Parameters parameters = {};
  // From the path.
  std::string topic = {};
  std::string name = {};  ///< of a group, user, producer or file; or a number
  std::string node = {};

  const access::Authorizer& authorizer() const { return context.access.authorizer; }
  stats::Viewer viewer() const { return {.authorizer = authorizer(), .caller = *caller}; }
  /// The request as the audit log shows it.
  std::string describe() const { return request.method + ' ' + std::string(request.path()) + parameters.describe(); }
  admin::Call call() const {
    return {.metadata = context.metadata,
            .authorizer = &authorizer(),
            .caller = caller,
            .change = request.changes_nothing() ? "" : describe()};
  }
  bool open_to_all() const { return !authorizer().requires_login() && metadata::is_open_to_all(authorizer().access()); }
};

using Handled = io::Flow<Result<Response>>;
using Handler = Handled(Exchange&);

}  // namespace walrus::http
