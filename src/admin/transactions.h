// Shows operators the transactions that hold readers back, and aborts one. Failure and threads as in call.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "admin/call.h"
#include "admin/shared_forms.h"

namespace walrus::admin {

struct OpenTransactions {
  std::uint64_t count = 0;
  std::int64_t oldest_age_ms = 0;
};
OpenTransactions open_transactions(const metadata::View& view, std::int64_t now_ms);

/// The unfinished transactions whose ids the caller may describe, the oldest first; with a `topic`, those in it.
Json transactions_json(const Call& call, const metadata::View& view, std::int64_t now_ms, std::string_view topic = {});

/// Also fences the producer. kNotFound unless the id has an open transaction, with that `serial` if one is given.
void abort_transaction(const Call& call, std::string transactional_id, std::optional<std::uint64_t> serial,
                       io::Done done);

}  // namespace walrus::admin
