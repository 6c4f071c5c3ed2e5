#include "cli/usage.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/edit_distance.h"
#include "cli/typed_words.h"

namespace walrus::cli {
namespace {

std::vector<const CLI::App*> shown_commands(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App* command) { return !command->get_group().empty(); });
}

std::string unknown_command(const CLI::App& parent, const std::string& path,
                            const std::vector<std::string>& unexpected) {
  std::vector<std::string> names;
  for (const CLI::App* command : shown_commands(parent)) names.push_back(command->get_name());
  if (unexpected.empty()) return fmt::format("{} needs one of: {}", path, fmt::join(names, ", "));
  const std::string& word = unexpected.front();
  const std::string& closest =
      *std::ranges::min_element(names, {}, [&](const std::string& name) { return edit_distance(name, word); });
  if (edit_distance(closest, word) <= 2)
    return fmt::format("'{}' is no command; did you mean {} {}?", word, path, closest);
  return fmt::format("'{}' is no command; {} has: {}", word, path, fmt::join(names, ", "));
}

}  // namespace

std::vector<std::string> with_help_as_flag(const CLI::App& app, std::vector<std::string> words) {
  const CLI::App* command = &app;
  for (auto word = words.begin(); word != words.end() && !shown_commands(*command).empty(); ++word) {
    if (*word == "help") {
      words.erase(word);
      words.emplace_back("--help");
      break;
    }
    const CLI::Option* const option = word->starts_with("--") ? app.get_option_no_throw(*word) : nullptr;
    if (option != nullptr && option->get_expected_max() > 0 && ++word == words.end()) break;
    if (option != nullptr) continue;
    const auto named = command->get_subcommands([&](const CLI::App* one) { return one->check_name(*word); });
    if (!named.empty()) command = named.front();
  }
  return words;
}

std::string usage_error(const CLI::App& app, const CLI::ParseError& error) {
  const CLI::App* command = &app;
  std::string path = app.get_name();
  while (!command->get_subcommands().empty()) {
    command = command->get_subcommands().front();
    path += " " + command->get_name();
  }
  const std::vector<std::string> unexpected = app.remaining(true);
  const bool is_extra = error.get_name() == "ExtrasError" && !unexpected.empty();
  const bool has_option = !unexpected.empty() && unexpected.front().starts_with('-');
  std::string what = error.what();
  if (!shown_commands(*command).empty() && !has_option && (is_extra || error.get_name() == "RequiredError")) {
    what = unknown_command(*command, path, unexpected);
  } else if (is_extra) {
    what = fmt::format("not expected: {}", fmt::join(unexpected, " "));
  }
  std::erase(what, kAsTyped);
  return fmt::format("{}{} See {} --help.", what, what.ends_with('?') ? "" : ".", path);
}

}  // namespace walrus::cli
