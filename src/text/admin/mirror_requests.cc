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

void list_mirrors(const admin::Call& call, std::string_view options, const io::Loop& loop, TextDone done) {
  const auto query = parse_mirrors_query(options);
  if (!query) return done(fail(query.error()));
  auto encode = [call, query = *query, &loop](const metadata::ViewPtr& view) {
    if (query.promotions) return api::json_text(api::promotions_json(admin::list_promotions(call, *view, query.topic)));
    return api::json_text(api::mirrors_json(admin::describe_mirrors(call, *view, loop.wall_ms(), query.topic)));
  };
  admin::current_view(call, access::Action::kDescribeCluster, {}, encoded_by(std::move(encode), std::move(done)));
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

void execute_mirror_request(const admin::Call& call, const protocol::Request& request, admin::MirrorSources* sources,
                            const io::Loop& loop, TextDone done) {
  if (request.verb == protocol::Verb::kMirrors) return list_mirrors(call, request.payload, loop, std::move(done));
  if (sources == nullptr) return done(fail(ErrorCode::kUnsupported, "MIRROR"));
  std::string_view rest = request.payload;
  const std::string action = upper_case(protocol::take_word(rest));
  if (action == "PROMOTE") {
    auto promotion = parse_promotion(rest);
    if (!promotion) return done(fail(promotion.error()));
    auto encode = [](const admin::Promoted& promoted) { return api::json_text(api::promoted_json(promoted)); };
    auto now_ms = [&loop] { return loop.wall_ms(); };
    return admin::promote_topics(call, *sources, *std::move(promotion), now_ms, encoded_by(encode, std::move(done)));
  }
  if (action == "VERIFY") {
    auto verification = parse_verification(rest);
    if (!verification) return done(fail(verification.error()));
    auto encode = [](const admin::VerifyReport& report) { return api::json_text(api::verify_report_json(report)); };
    return admin::verify_topics(call, *sources, *std::move(verification), encoded_by(encode, std::move(done)));
  }
  std::string name(protocol::take_word(rest));
  if (action == "ADD" || action == "ALTER") {
    auto change = parse_mirror_change(rest);
    if (!change) return done(fail(change.error()));
    change->is_new = action == "ADD";
    if (change->start_ms == kStartAtLatest) change->start_ms = loop.wall_ms();
    if (change->start_ms > loop.wall_ms()) return done(fail(ErrorCode::kInvalidArgument, "start_at is in the future"));
    auto encode = [](std::size_t topics) { return std::to_string(topics); };
    return admin::configure_mirror(call, *sources, std::move(name), *std::move(change),
                                   encoded_by(encode, std::move(done)));
  }
  if (action == "REVERSE") {
    auto options = parse_reverse_options(rest);
    if (!options) return done(fail(options.error()));
    auto encode = [](const admin::ReversalReport& report) { return api::json_text(api::reversal_report_json(report)); };
    return admin::reverse_mirror(call, *sources, std::move(name), std::move(options->change), options->timeout,
                                 encoded_by(encode, std::move(done)));
  }
  if (const std::string_view more = protocol::take_word(rest); !more.empty()) return done(protocol::unknown_word(more));
  if (action == "PAUSE") return admin::pause_mirror(call, std::move(name), plain_ok(std::move(done)));
  if (action == "RESUME") return admin::resume_mirror(call, std::move(name), plain_ok(std::move(done)));
  if (action == "REMOVE") return admin::remove_mirror(call, std::move(name), plain_ok(std::move(done)));
  if (action == "SKIP") return admin::skip_missing(call, std::move(name), plain_ok(std::move(done)));
  done(fail(ErrorCode::kInvalidArgument,
            "MIRROR takes ADD, ALTER, PAUSE, RESUME, SKIP, VERIFY, PROMOTE, REVERSE or REMOVE"));
}

}  // namespace walrus::text
