// MIRRORS and MIRROR.
#include <nlohmann/json.hpp>

#include <chrono>
#include <utility>

#include "admin/known_configs.h"
#include "api/mirrors.h"
#include "base/text_encoding.h"
#include "protocol/words.h"
#include "text/admin/requests.h"

namespace walrus::text {
namespace {

constexpr std::uint64_t kMinRefreshMs = 100;
/// The value of start_at that stands for the time of the request.
constexpr std::int64_t kStartAtLatest = INT64_MAX;
constexpr std::uint64_t kDayMs = 86'400'000;

std::vector<std::string> items_of(std::string_view list) {
  const std::vector<std::string_view> items = admin::list_items(list);
  return {items.begin(), items.end()};
}

/// Parses the options that PROMOTE and VERIFY share, and the one switch in which they differ (`switch_name`).
Status parse_selection(std::string_view text, std::uint64_t min_wait_ms, std::string_view switch_name,
                       admin::TopicSelection& selection, std::chrono::milliseconds& timeout, bool& is_on) {
  for (;;) {
    WALRUS_ASSIGN(const auto option, protocol::take_option(text));
    if (!option) break;
    if (option->name == "topics") {
      selection.topics = items_of(option->value);
    } else if (option->name == "mirror") {
      selection.mirror = option->value;
    } else if (option->name == switch_name) {
      WALRUS_ASSIGN(const std::uint64_t value, protocol::number_of(*option, 0, 1));
      is_on = value == 1;
    } else if (option->name == "wait") {
      WALRUS_ASSIGN(const std::uint64_t wait_ms, protocol::number_of(*option, min_wait_ms, kDayMs));
      timeout = std::chrono::milliseconds(wait_ms);
    } else {
      return protocol::unknown_word(option->name);
    }
  }
  if (selection.topics.empty() != selection.mirror.empty()) return {};
  return fail(ErrorCode::kInvalidArgument, "name either topics or a mirror");
}

Status read_mirror_setting(const protocol::Option& option, admin::MirrorChange& change) {
  if (option.name == "source") {
    change.servers = items_of(option.value);
  } else if (option.name == "credentials") {
    change.credentials = option.value;
  } else if (option.name == "topics") {
    change.topics = option.value;
  } else if (option.name == "exclude") {
    change.excluded = option.value;
  } else if (option.name == "groups") {
    change.groups = option.value;
  } else if (option.name == "acls") {
    change.acl_users = option.value;
  } else if (option.name == "keep_deleted") {
    WALRUS_ASSIGN(change.keeps_deleted, protocol::number_of(option, 0, 1));
  } else if (option.name == "bytes_per_second") {
    WALRUS_ASSIGN(change.bytes_per_second,
                  protocol::number_of(option, option.value == "0" ? 0 : limits::kKiB, INT64_MAX));
  } else if (option.name == "refresh_ms") {
    WALRUS_ASSIGN(change.refresh_ms, protocol::number_of(option, kMinRefreshMs, kDayMs));
  } else if (option.name == "start_at") {
    WALRUS_ASSIGN(change.start_ms, protocol::number_of(option, 0, INT64_MAX));
  } else {
    return protocol::unknown_word(option.name);
  }
  return {};
}

struct MirrorsQuery {
  std::string topic = {};
  bool promotions = false;
};

Result<MirrorsQuery> parse_mirrors_query(std::string_view text) {
  MirrorsQuery query;
  for (;;) {
    WALRUS_ASSIGN(const auto option, protocol::take_option(text));
    if (!option) return query;
    if (option->name == "topic") {
      query.topic = option->value;
    } else if (option->name == "promotions") {
      WALRUS_ASSIGN(const std::uint64_t value, protocol::number_of(*option, 0, 1));
      query.promotions = value == 1;
    } else {
      return protocol::unknown_word(option->name);
    }
  }
}

TextFlow list_mirrors(const admin::Call& call, std::string_view options, const io::Loop& loop) {
  WALRUS_CO_ASSIGN(const MirrorsQuery query, parse_mirrors_query(options));
  WALRUS_CO_ASSIGN(const metadata::ViewPtr view, co_await admin::current_view(call, access::Action::kDescribeCluster));
  if (query.promotions) {
    auto history = api::promotions_json(admin::list_promotions(call, *view, query.topic));
    if (!view->has(metadata::Feature::kPromotions)) {
      history["note"] = "The cluster's metadata level is too low to record promotions. Upgrade all nodes.";
    }
    co_return api::json_text(history);
  }
  co_return api::json_text(api::mirrors_json(admin::describe_mirrors(call, *view, loop.wall_ms(), query.topic)));
}

}  // namespace

Result<admin::MirrorChange> parse_mirror_change(std::string_view text) {
  admin::MirrorChange change;
  for (;;) {
    WALRUS_ASSIGN(const auto option, protocol::take_option(text));
    if (!option) return change;
    WALRUS_TRY(read_mirror_setting(*option, change));
  }
}

Result<ReverseOptions> parse_reverse_options(std::string_view text) {
  ReverseOptions options;
  for (;;) {
    WALRUS_ASSIGN(const auto option, protocol::take_option(text));
    if (!option) return options;
    if (option->name == "start_at") return protocol::unknown_word(option->name);
    if (option->name == "wait") {
      WALRUS_ASSIGN(const std::uint64_t wait_ms, protocol::number_of(*option, 0, kDayMs));
      options.timeout = std::chrono::milliseconds(wait_ms);
    } else {
      WALRUS_TRY(read_mirror_setting(*option, options.change));
    }
  }
}

Result<admin::Promotion> parse_promotion(std::string_view text) {
  constexpr std::uint64_t kMinWaitMs = 3'000;
  admin::Promotion promotion;
  WALRUS_TRY(parse_selection(text, kMinWaitMs, "force", promotion, promotion.timeout, promotion.force));
  return promotion;
}

Result<admin::Verification> parse_verification(std::string_view text) {
  admin::Verification verification;
  WALRUS_TRY(parse_selection(text, 0, "records", verification, verification.timeout, verification.all_records));
  return verification;
}

TextFlow execute_mirror_request(const admin::Call& call, const protocol::Request& request,
                                admin::MirrorSources* sources, const io::Loop& loop) {
  if (request.verb == protocol::Verb::kMirrors) co_return co_await list_mirrors(call, request.payload, loop);
  if (sources == nullptr) co_return fail(ErrorCode::kUnsupported, "MIRROR");
  std::string_view rest = request.payload;
  const std::string action = upper_case(protocol::take_word(rest));
  if (action == "PROMOTE") {
    WALRUS_CO_ASSIGN(const admin::Promotion promotion, parse_promotion(rest));
    WALRUS_CO_ASSIGN(const admin::Promoted promoted, co_await admin::promote_topics(call, *sources, promotion, loop));
    co_return api::json_text(api::promoted_json(promoted));
  }
  if (action == "VERIFY") {
    WALRUS_CO_ASSIGN(const admin::Verification verification, parse_verification(rest));
    WALRUS_CO_ASSIGN(const admin::VerifyReport report, co_await admin::verify_topics(call, *sources, verification));
    co_return api::json_text(api::verify_report_json(report));
  }
  const std::string name(protocol::take_word(rest));
  if (action == "ADD" || action == "ALTER") {
    WALRUS_CO_ASSIGN(admin::MirrorChange change, parse_mirror_change(rest));
    change.is_new = action == "ADD";
    if (change.start_ms == kStartAtLatest) change.start_ms = loop.wall_ms();
    if (change.start_ms > loop.wall_ms()) co_return fail(ErrorCode::kInvalidArgument, "start_at is in the future");
    WALRUS_CO_ASSIGN(const std::size_t topics, co_await admin::configure_mirror(call, *sources, name, change));
    co_return std::to_string(topics);
  }
  if (action == "REVERSE") {
    WALRUS_CO_ASSIGN(const ReverseOptions options, parse_reverse_options(rest));
    WALRUS_CO_ASSIGN(const admin::ReversalReport report,
                     co_await admin::reverse_mirror(call, *sources, name, options.change, options.timeout));
    co_return api::json_text(api::reversal_report_json(report));
  }
  if (const std::string_view more = protocol::take_word(rest); !more.empty()) co_return protocol::unknown_word(more);
  if (action == "PAUSE") co_return plain_ok(co_await admin::pause_mirror(call, name));
  if (action == "RESUME") co_return plain_ok(co_await admin::resume_mirror(call, name));
  if (action == "REMOVE") co_return plain_ok(co_await admin::remove_mirror(call, name));
  if (action == "SKIP") co_return plain_ok(co_await admin::skip_missing(call, name));
  co_return fail(ErrorCode::kInvalidArgument,
                 "MIRROR takes ADD, ALTER, PAUSE, RESUME, SKIP, VERIFY, PROMOTE, REVERSE or REMOVE");
}

}  // namespace walrus::text
