// The precompiled header of the product: what most modules include and what seldom changes. Asio and CLI11 are left
// out, since they would add static objects to every object file.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <atomic>
#include <charconv>
#include <chrono>
#include <condition_variable>
#include <coroutine>
#include <deque>
#include <filesystem>
#include <functional>
#include <future>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <ranges>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <unordered_map>
#include <unordered_set>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/result.h"
#include "metadata.pb.h"
#include "peer.pb.h"

namespace walrus::precompiled {

// Never called. The templates that these use are instantiated here once, and not again in each module.
template <class Json>
std::string use_json(const std::string& text) {
  Json json = Json::parse(text);
  json["list"].push_back(
      {{"text", text}, {"name", "literal"}, {"count", std::uint64_t{1}}, {"number", 1}, {"flag", true}});
  json["text"] = json.value("text", text) + json.at("text").template get<std::string>();
  json["count"] = json.value("count", std::uint64_t{0});
  for (const auto& item : json.items()) json.push_back(item.value());
  return json.dump() + Json::parse(std::string_view(text), nullptr, false).dump() + Json::array().dump();
}

inline Result<std::string> use_templates(const std::string& text, const Status& status) {
  WALRUS_TRY(status);
  std::vector<std::string> texts{use_json<nlohmann::json>(text), use_json<nlohmann::ordered_json>(text)};
  texts.push_back(std::filesystem::path(text).string());
  texts.push_back(text);
  const std::map<std::string, std::string> map{{text, text}};
  const std::set<std::string> set{text};
  const std::optional<std::string> maybe = text;
  const std::function<void()> function;
  const std::move_only_function<void()> callback;
  return fmt::format("{} {} {} {} {} {} {} {} {} {}", text, std::string_view(text), "literal", 1, 1U, std::int64_t{1},
                     std::uint64_t{1}, Offset{}, NodeId{}, fmt::join(texts, ""));
}

}  // namespace walrus::precompiled
