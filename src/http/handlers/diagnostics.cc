// Passes questions of the person on call to a node (server/diagnostics.h).
#include <chrono>
#include <string>
#include <utility>

#include "base/log.h"
#include "base/text_encoding.h"
#include "http/handlers/handlers.h"
#include "http/handlers/support.h"

namespace walrus::http {
namespace {

constexpr std::uint64_t kLogLevelMs = 15 * 60'000;
constexpr std::uint64_t kMaxLogLevelMs = 30ULL * 86'400'000;
constexpr auto kSelfTestPoll = std::chrono::milliseconds(100);
constexpr auto kSelfTestTimeout = std::chrono::seconds(40);

io::Flow<Result<std::string>> diagnose(Exchange& exchange, stats::DiagnosticsQuery question) {
  WALRUS_CO_ASSIGN(const NodeId node, known_node_in_path(exchange));
  stats::Query query;
  *query.mutable_diagnostics() = std::move(question);
  WALRUS_CO_ASSIGN(const stats::Answer answer, co_await exchange.context.stats.ask(node, query));
  co_return answer.diagnostics();
}

Handled diagnosis_response(Exchange& exchange, stats::DiagnosticsQuery question) {
  AuditAtEnd audit(exchange.call());
  Result<std::string> json = co_await diagnose(exchange, std::move(question));
  audit.set_outcome(json ? Status() : fail(json.error()));
  WALRUS_CO_TRY(json);
  co_return json_text_response(*std::move(json));
}

}  // namespace

Handled get_diagnostics(Exchange& exchange) {
  stats::DiagnosticsQuery question;
  question.set_describe(true);
  return diagnosis_response(exchange, std::move(question));
}

Handled get_log_level(Exchange& exchange) {
  stats::DiagnosticsQuery question;
  question.set_get_log_level(true);
  return diagnosis_response(exchange, std::move(question));
}

Handled set_log_level(Exchange& exchange) {
  stats::DiagnosticsQuery question;
  stats::DiagnosticsQuery::LogLevel& wanted = *question.mutable_set_log_level();
  if (exchange.request.method == "PUT") {
    WALRUS_CO_ASSIGN(const std::string level, exchange.parameters.required("level"));
    WALRUS_CO_ASSIGN(const std::uint64_t duration_ms,
                     exchange.parameters.number("for", 0, kMaxLogLevelMs, kLogLevelMs));
    wanted.set_level(lower_case(level));
    WALRUS_CO_TRY(log::parse_level(wanted.level()));
    wanted.set_for_ms(duration_ms);
  }
  co_return co_await diagnosis_response(exchange, std::move(question));
}

Handled run_self_test(Exchange& exchange) {
  stats::DiagnosticsQuery question;
  question.set_start_self_test(true);
  WALRUS_CO_TRY(co_await diagnosis_response(exchange, question));
  question.set_get_self_test(true);
  io::Loop& loop = exchange.context.loop;
  for (const io::TimePoint until = loop.now() + kSelfTestTimeout; loop.now() < until && !exchange.channel.ending();) {
    co_await io::delay(loop, kSelfTestPoll);
    WALRUS_CO_ASSIGN(std::string json, co_await diagnose(exchange, question));
    if (!json.empty()) co_return json_text_response(std::move(json));
  }
  co_return fail(ErrorCode::kTimedOut, "the node has not finished its test; its disk may hang");
}

}  // namespace walrus::http
