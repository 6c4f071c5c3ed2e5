// One thing that is wrong with a cluster, or soon will be, and the table of all kinds. Plain values; any thread.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace walrus::health {

enum class Severity : std::uint8_t {
  kCritical,  ///< clients get errors, or records are lost
  kError,     ///< clients are served, but something has failed; a rolling restart must wait
  kWarning,   ///< a risk, or a failure that lies ahead
};
inline constexpr std::array<std::string_view, 3> kSeverityNames = {"critical", "error", "warning"};

struct Kind {
  std::string_view name;
  Severity severity;
  std::string_view subject = "nodes";  ///< the page of the console that has the details
};

/// Includes the kinds of base/problems.h. docs/operating/health.md has a row for each.
inline constexpr auto kKinds = std::to_array<Kind>({
    {"no_raft_leader", Severity::kCritical},
    {"unwritable", Severity::kCritical, "topics"},
    {"unreadable", Severity::kCritical, "topics"},
    {"segments_lost", Severity::kCritical, "topics"},
    {"metadata_full", Severity::kCritical},
    {"certificate_expired", Severity::kCritical},

    {"no_answer", Severity::kError},
    {"refused", Severity::kError},
    {"other_cluster", Severity::kError},
    {"node_down", Severity::kError},
    {"node_detached", Severity::kError},
    {"node_degraded", Severity::kError},
    {"link_broken", Severity::kError},
    {"not_voting", Severity::kError},
    {"unchecked", Severity::kError},
    {"under_replicated", Severity::kError, "topics"},
    {"bad_replica", Severity::kError, "topics"},
    {"disk_full", Severity::kError},
    {"disk_failing", Severity::kError},
    {"damaged_file", Severity::kError},
    {"raft_suspended", Severity::kError},
    {"not_responding", Severity::kError},
    {"clock_skew", Severity::kError},
    {"oidc_keys_failing", Severity::kError},
    {"metadata_nearly_full", Severity::kError},
    {"backup_failing", Severity::kError},
    {"mirror_failing", Severity::kError, "mirrors"},
    {"unknown", Severity::kError},

    {"no_failure_tolerated", Severity::kWarning},
    {"rack_failure_not_tolerated", Severity::kWarning},
    {"overloaded", Severity::kWarning},
    {"memory_too_small", Severity::kWarning},
    {"memory_nearly_full", Severity::kWarning},
    {"pool_nearly_full", Severity::kWarning},
    {"inactive_groups_deleted", Severity::kWarning},
    {"link_unstable", Severity::kWarning},
    {"link_corrupts", Severity::kWarning},
    {"foreign_node", Severity::kWarning},
    {"disk_nearly_full", Severity::kWarning},
    {"disk_filling", Severity::kWarning},
    {"no_space_for_repair", Severity::kWarning},
    {"repair_paused", Severity::kWarning},
    {"inodes_nearly_gone", Severity::kWarning},
    {"certificate_expiring", Severity::kWarning},
    {"tokens_refused", Severity::kWarning},
    {"open_to_all", Severity::kWarning},
    {"unsafe_setting", Severity::kWarning},
    {"quarantine_large", Severity::kWarning},
    {"scrub_late", Severity::kWarning},
    {"compaction_paused", Severity::kWarning},
    {"configs_unconfirmed", Severity::kWarning, "topics"},
    {"dead_letters_held", Severity::kWarning, "topics"},
    {"long_transaction", Severity::kWarning, "transactions"},
    {"buckets_differ", Severity::kWarning},
    {"backup_notice", Severity::kWarning},
    {"versions_differ", Severity::kWarning},
    {"test_copy", Severity::kWarning},
    {"level_held", Severity::kWarning},
});

/// Null if there is no such kind.
constexpr const Kind* find_kind(std::string_view name) {
  const auto* const found = std::ranges::find(kKinds, name, &Kind::name);
  return found == kKinds.end() ? nullptr : found;
}

/// A name that is not in the table does not compile.
consteval Kind kind(std::string_view name) { return *find_kind(name); }

struct Finding {
  Kind kind;
  std::string text;    ///< one line: a phrase or whole sentences
  std::string advice;  ///< whole sentences
};

}  // namespace walrus::health
