// The replies of MIRRORS and MIRROR as text for people. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <string>

namespace walrus::cli {

/// One element of `mirrors`.
std::string mirror_text(const nlohmann::json& mirror);
/// The reply of MIRROR VERIFY.
std::string verification_text(const nlohmann::json& report, bool all_records);
/// The reply of MIRROR PROMOTE.
std::string promotion_text(const nlohmann::json& promotion);
/// The reply of MIRROR REVERSE.
std::string reversal_text(const nlohmann::json& report);
/// The reply of MIRRORS promotions=1.
std::string history_text(const nlohmann::json& history);

}  // namespace walrus::cli
