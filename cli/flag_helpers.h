// What the parts of walrus-cli's command line share. Main thread.
#pragma once

#include <CLI/CLI.hpp>

#include <string>

#include "cli/command_line.h"

namespace walrus::cli {

/// --group "$GROUP" with an unset variable must not mean "no group".
inline std::string reject_empty(const std::string& value) {
  return value.empty() ? "must not be empty" : std::string();
}

/// A command that sets `chosen` to `choice` when it is given.
template <class Choice>
CLI::App* add_command(CLI::App& parent, Choice& chosen, Choice choice, const char* name, const char* description) {
  return parent.add_subcommand(name, description)->callback([&chosen, choice] { chosen = choice; });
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

inline constexpr const char* kPositionHelp =
    "offset, earliest, latest, or a time: @2026-12-20, @2026-12-20T10:00:00Z (UTC unless it says otherwise), @seconds "
    "or @milliseconds since 1970";

/// Add the commands topic and defaults, and group (topic_flags.cc). `position` gets a position as it was typed.
void add_topic_commands(CLI::App& app, CommandLine& line, std::string& position);
void add_group_commands(CLI::App& app, CommandLine& line, std::string& position);
/// Adds the commands inspect and export (data_flags.cc).
void add_offline_commands(CLI::App& app, CommandLine& line);
/// Adds the commands import and bucket (data_flags.cc).
void add_backup_commands(CLI::App& app, CommandLine& line);

}  // namespace walrus::cli
