// What the parts of walrus-cli's command line share. Main thread.
#pragma once

#include <CLI/CLI.hpp>

#include <string>

namespace walrus::cli {

struct CommandLine;

/// --group "$GROUP" with an unset variable must not mean "no group".
inline std::string reject_empty(const std::string& value) {
  return value.empty() ? "must not be empty" : std::string();
}

/// A command that sets `chosen` to `choice` when it is given.
template <class Choice>
CLI::App* add_command(CLI::App& parent, Choice& chosen, Choice choice, const char* name, const char* description) {
  return parent.add_subcommand(name, description)->callback([&chosen, choice] { chosen = choice; });
}

/// Adds the commands inspect and export (data_flags.cc).
void add_offline_commands(CLI::App& app, CommandLine& line);
/// Adds the commands import and bucket (data_flags.cc).
void add_backup_commands(CLI::App& app, CommandLine& line);

}  // namespace walrus::cli
