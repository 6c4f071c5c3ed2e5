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
  if (edit_distance(closest, word) <= 2) {
    return fmt::format("'{}' is no command; did you mean {} {}?", word, path, closest);
  }
  return fmt::format("'{}' is no command; {} has: {}", word, path, fmt::join(names, ", "));
}

void find_hidden_options(CLI::App& command, std::vector<CLI::Option*>& found) {
  for (CLI::Option* option : command.get_options([](CLI::Option* one) { return one->get_group().empty(); })) {
    found.push_back(option);
  }
  for (CLI::App* sub : command.get_subcommands([](CLI::App*) { return true; })) find_hidden_options(*sub, found);
}

/// Leaves out what is hidden, and CLI11's notes on types and on which options exclude others.
class PlainFormatter final : public CLI::Formatter {
 public:
  std::string make_option_opts(const CLI::Option* option) const override {
    if (option->get_type_size() == 0 || !option->nonpositional()) return {};
    std::string value = option->get_type_name();
    const std::size_t choices = value.find(":{");
    value = choices == std::string::npos ? value.substr(0, value.find(':')) : value.substr(choices + 1);
    if (value == "UINT" || value == "INT" || value == "FLOAT") value = "N";
    const std::string& standard = option->get_default_str();
    return " " + value + (standard.empty() ? "" : "=" + standard);
  }

  std::string make_usage(const CLI::App* app, std::string name) const override {
    std::string usage = fmt::format("Usage: {} [OPTIONS]", name);
    for (const CLI::Option* option : app->get_options()) {
      if (!option->get_positional() || option->get_group().empty()) continue;
      const std::string word = option->get_name() + (option->get_items_expected_max() > 1 ? "..." : "");
      usage += option->get_required() ? " " + word : " [" + word + "]";
    }
    if (!shown_commands(*app).empty()) usage += app->get_require_subcommand_min() > 0 ? " SUBCOMMAND" : " [SUBCOMMAND]";
    return usage + "\n";
  }
};

}  // namespace

std::shared_ptr<CLI::FormatterBase> help_formatter() {
  auto formatter = std::make_shared<PlainFormatter>();
  formatter->label("Positionals", "Arguments");
  return formatter;
}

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

void parse_naming_hidden_options(CLI::App& app, std::vector<std::string> words) {
  // CLI11 hides an option by its empty group, and then has no name for it.
  std::vector<CLI::Option*> hidden;
  find_hidden_options(app, hidden);
  const auto set_group = [&hidden](const char* group) {
    for (CLI::Option* option : hidden) option->group(group);
  };
  std::ranges::reverse(words);  // CLI11 takes the arguments in reverse order
  set_group("Older forms");
  try {
    app.parse(std::move(words));
  } catch (const CLI::ParseError&) {
    set_group("");
    throw;
  }
  set_group("");
}

std::string usage_error(const CLI::App& app, const CLI::ParseError& error) {
  const CLI::App* command = &app;
  std::string path = app.get_name();
  while (!command->get_subcommands().empty()) {
    command = command->get_subcommands().front();
    path += " " + command->get_name();
  }
  const std::vector<std::string> unexpected = app.remaining(true);
  const bool is_extra = error.get_exit_code() == static_cast<int>(CLI::ExitCodes::ExtrasError) && !unexpected.empty();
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
