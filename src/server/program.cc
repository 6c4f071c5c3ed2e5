#include "server/program.h"

#include <google/protobuf/stubs/logging.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <csignal>
#include <cstdio>
#include <exception>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <unistd.h>
#include <vector>

#include "base/assert.h"
#include "base/crash_report.h"
#include "base/log.h"
#include "base/standard_streams.h"
#include "cursors/batch_cache.h"
#include "oidc/provider.h"
#include "server/allocator.h"
#include "server/config.h"
#include "server/early_signal.h"
#include "server/force_new_cluster.h"
#include "server/founding_check.h"
#include "server/identity.h"
#include "server/intended_restore.h"
#include "server/listen_host.h"
#include "server/node_admission.h"
#include "server/restore_node.h"
#include "server/server.h"
#include "server/setting_names.h"
#include "server/sized_settings.h"
#include "server/temporary_directory.h"
#include "server/try_bucket.h"
#include "server/wal_directory.h"

namespace walrus::server {
namespace {

int refuse(ExitCode code, const std::string& reason) {
  std::fprintf(stderr, "walrusd: %s\n", reason.c_str());
  return static_cast<int>(code);
}

/// As refuse(), once the log is open.
int refuse_start(const Config& config, ExitCode code, const std::string& reason) {
  if (!config.log_file.empty()) log::error("{}", reason);
  return refuse(code, reason);
}

int print(const Result<std::string>& report, ExitCode failure) {
  if (!report) return refuse(failure, report.error().message());
  std::fputs(report->c_str(), stdout);
  return 0;
}

/// Raises the limit to its maximum: each client connection needs a file descriptor.
void raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == limit.rlim_max) return;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

/// Threads are started in several places, some of them late, and std::thread throws when the process may have no more.
void explain_refused_threads() {
  static const std::terminate_handler usual = std::set_terminate([] {
    try {
      if (const std::exception_ptr thrown = std::current_exception()) std::rethrow_exception(thrown);
    } catch (const std::system_error& error) {
      if (error.code() == std::errc::resource_unavailable_try_again) {
        fatal(ExitCode::kEnvironment,
              "cannot start a thread: raise the limit of processes (ulimit -u, pids.max), or lower --shards");
      }
    } catch (...) {
      usual();
    }
    usual();
  });
}

int refuse_settings(const std::vector<std::string>& arguments, std::string reason) {
  if (const auto node = intended_restore(arguments, process_environment())) {
    if (!node->data_dir.empty()) mark_restore(*node);
    reason += "\nwalrusd: this start has restored nothing: correct it, and start with --restore-from again";
  }
  return refuse(ExitCode::kUsage, reason);
}

std::vector<std::string> variable_names() {
  std::vector<std::string> names;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view text(*variable);
    names.emplace_back(text.substr(0, text.find('=')));
  }
  return names;
}

/// Also keeps the next start from beginning an empty cluster, if this one was meant to restore.
Status check_environment(const Config& config) {
  const std::vector<std::string> names = variable_names();
  if (config.restore || has_restore_variable(names, process_environment())) {
    mark_restore(config);
  }
  return check_variables(names);
}

/// For a node without data. `founding` outlives the node.
std::optional<StartFailure> prepare_first_start(Config& config, std::optional<FoundingCheck>& founding) {
  if (config.temporary_data || was_in_a_cluster(config.node_directory())) return std::nullopt;
  if (const Status proves = check_new_node_can_prove(config); !proves) {
    return StartFailure{ExitCode::kUsage, proves.error().detail};
  }
  if (config.start_empty) return std::nullopt;
  founding.emplace(config);
  config.founding_obstacle = [&founding] { return founding->obstacle(); };
  const Status may_found = config.join.empty() ? founding->await() : Status();
  if (may_found) return std::nullopt;
  return StartFailure{exit_code_of(may_found.error()), "this node begins no new cluster: " + may_found.error().detail};
}

}  // namespace

int run_program(int argc, char** argv) {
  open_closed_streams();
  ::umask(::umask(0) | S_IRWXO);  // for the logs, too
  report_crashes();
  explain_refused_threads();
  keep_early_signals();
  std::signal(SIGPIPE, SIG_IGN);
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  auto parsed = read_config(arguments, process_environment());
  if (!parsed) return refuse_settings(arguments, parsed.error().detail);
  if (const auto* information = std::get_if<Information>(&*parsed)) {
    std::fputs(information->text.c_str(), stdout);
    return 0;
  }
  auto& config = std::get<Config>(*parsed);
  if (const Status known = check_environment(config); !known) return refuse(ExitCode::kUsage, known.error().detail);
  resolve_listen_hosts(config, system_names());
  if (config.check_only) {
    const auto security = NodeSecurity::open(config);
    const Status usable = security ? (*security)->certificates().check() : fail(security.error());
    const int printed =
        print(usable ? Result<std::string>(describe_origins(config)) : fail(usable.error()), ExitCode::kUsage);
    if (printed != 0) return printed;
    Status reached = check_wal_dir(config);
    if (reached) reached = try_bucket(config);
    if (reached) reached = oidc::try_providers(config.oidc, config.oidc_providers);
    return reached ? 0 : refuse(ExitCode::kEnvironment, reached.error().detail);
  }
  if (config.force_new_cluster) return print(force_new_cluster(config), ExitCode::kEnvironment);
  if (const Status logging = log::configure(config.log_level, config.log_file); !logging) {
    return refuse(ExitCode::kEnvironment, logging.error().message());
  }
  if (!config.audit_file.empty()) {
    if (const Status audit = log::configure_audit(config.audit_file); !audit) {
      return refuse(ExitCode::kEnvironment, audit.error().message());
    }
  }
  // By default protobuf writes a line to stderr for each malformed message, whoever sends it.
  google::protobuf::SetLogHandler([](google::protobuf::LogLevel level, const char*, int, const std::string& text) {
    if (level == google::protobuf::LOGLEVEL_FATAL) return log::error("protobuf: {}", text);
    log::debug("protobuf: {}", text);
  });
  for (const std::string& warning : config.warnings) log::warn("{}", warning);
  log::info("{}", describe_memory(config));
  cursors::BatchCache::limit_all(config.memory.cursor_caches);
  return_unused_memory(config.memory_bytes);
  raise_descriptor_limit();
  TemporaryDirectory temporary;  // outlives the node
  if (config.temporary_data) {
    const Result<std::string> path = temporary.create();
    if (!path) return refuse(ExitCode::kEnvironment, path.error().detail);
    config.data_dir = *path;
    log::warn("--dev: all records are deleted when this node stops; --data-dir keeps them");
  }
  if (const Status restored = config.restore ? restore_node(config) : Status(); !restored) {
    // Damage in the bucket is a fault of the environment: ExitCode::kCorrupt speaks of the node's own data.
    const bool is_damaged = restored.error().code == ErrorCode::kCorrupt;
    const ExitCode code = is_damaged ? ExitCode::kEnvironment : exit_code_of(restored.error());
    return refuse_start(config, code, "nothing was restored: " + restored.error().detail);
  }
  if (const Status finished = check_no_unfinished_restore(config); !finished) {
    return refuse_start(config, ExitCode::kIdentity, finished.error().detail);
  }
  std::optional<FoundingCheck> founding;
  if (const auto refusal = prepare_first_start(config, founding)) {
    return refuse_start(config, refusal->code, refusal->reason);
  }
  auto node = Server::open(config);
  if (!node) return refuse_start(config, node.error().code, node.error().reason);
  return (*node)->run([&arguments]() -> Result<Config> {
    WALRUS_ASSIGN(auto again, read_config(arguments, process_environment()));
    return std::get<Config>(std::move(again));
  });
}

}  // namespace walrus::server
