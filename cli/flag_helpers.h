// What the parts of walrus-cli's command line share. Main thread.
#pragma once

#include <CLI/CLI.hpp>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/units.h"
#include "cli/command_line.h"
#include "cli/place.h"
#include "cli/typed_words.h"

namespace walrus::cli {

/// --group "$GROUP" with an unset variable must not mean "no group".
inline std::string reject_empty(const std::string& value) {
  return value.empty() ? "must not be empty" : std::string();
}

/// A command that sets `chosen` to `choice` when it is given.
template <class Choice>
CLI::App* add_command(CLI::App& parent, Choice& chosen, Choice choice, const char* name, const char* description) {
  CLI::App* const command = parent.add_subcommand(name, description)->callback([&chosen, choice] { chosen = choice; });
  if (name == std::string_view("list")) command->alias("ls");
  if (name == std::string_view("delete") || name == std::string_view("remove")) command->alias("rm");
  return command;
}

/// A command that needs one of its subcommands.
inline CLI::App* add_family(CLI::App& app, CommandLine& line, Command command, const char* name,
                            const char* description) {
  return add_command(app, line.command, command, name, description)->require_subcommand(1)->ignore_case();
}

/// A required argument that must not be empty.
inline void add_word(CLI::App* command, const char* name, std::string& word, const std::string& description) {
  command->add_option(name, word, description)->required()->check(reject_empty);
}

inline void add_json_flag(CLI::App* command, bool& json) { command->add_flag("--json", json, "as one line of JSON"); }

/// A range from 1 for unsigned options. It also rejects "-1", which wraps to a number above the range.
inline CLI::Range from_one() { return {std::uint64_t{1}, std::uint64_t{INT64_MAX}}; }

/// An option or command of earlier versions, which works but is not shown.
inline constexpr const char* kHidden = "";

/// Lets a number have a unit, as in "5s" or "1MiB".
inline CLI::Validator with_unit(Unit unit) {
  return {[unit](std::string& text) {
            const Result<std::string> plain = as_plain_number(text, unit);
            if (plain) text = *plain;
            return plain ? std::string() : plain.error().detail;
          },
          ""};
}

inline constexpr const char* kBinaryHelp =
    "stdin is stored byte for byte; by default a byte-order mark is removed, and UTF-16 is converted to UTF-8";

inline constexpr const char* kPositionHelp =
    "an offset, earliest, latest, -1h (an hour ago), or a time: 21:00, 2026-12-20, 2026-12-20T10:00:00Z (UTC unless it "
    "says otherwise), @seconds or @milliseconds since 1970";

/// `position` gets the protocol's form.
inline CLI::Option* add_position(CLI::App* command, const char* name, std::string& position,
                                 const std::string& description) {
  const auto normalize = [](std::string& text) {
    const client::Result<std::string> parsed = parse_position(text);
    if (parsed) text = *parsed;
    return parsed ? std::string() : parsed.error().text;
  };
  return command->add_option(name, position, description + ": " + kPositionHelp)
      ->type_name("POSITION")
      ->transform(CLI::Validator(normalize, ""));
}

/// An option that may be repeated, with one value each time.
inline CLI::Option* add_repeated(CLI::App* command, const char* name, std::vector<std::string>& values,
                                 const char* description) {
  return command->add_option(name, values, description)->allow_extra_args(false)->check(reject_empty);
}

/// Add the commands topic and defaults, and group (topic_flags.cc).
void add_topic_commands(CLI::App& app, CommandLine& line);
void add_group_commands(CLI::App& app, CommandLine& line);
/// Adds produce, tail, consume and redrive (record_flags.cc).
void add_record_commands(CLI::App& app, CommandLine& line);
/// Adds user, acl, quota, client, apply and dump (access_flags.cc).
void add_access_commands(CLI::App& app, CommandLine& line);
/// Adds status, top, check, log-level, support-bundle, scrub, node, transaction and profile (cluster_flags.cc).
void add_cluster_commands(CLI::App& app, CommandLine& line);
/// Adds the commands inspect and export (data_flags.cc).
void add_offline_commands(CLI::App& app, CommandLine& line);
/// Adds the commands import and bucket (data_flags.cc).
void add_backup_commands(CLI::App& app, CommandLine& line);

}  // namespace walrus::cli
