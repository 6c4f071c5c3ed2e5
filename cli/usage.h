// Helps with a command line that CLI11 alone would not understand. Pure.
#pragma once

#include <CLI/CLI.hpp>

#include <memory>
#include <string>
#include <vector>

namespace walrus::cli {

std::shared_ptr<CLI::FormatterBase> help_formatter();

/// "help topic list" and "topic help" become "topic list --help" and "topic --help".
std::vector<std::string> with_help_as_flag(const CLI::App& app, std::vector<std::string> words);
/// What is wrong, and where to read on.
std::string usage_error(const CLI::App& app, const CLI::ParseError& error);

/// As app.parse(), but its errors also name hidden options. `words` are in the order in which they were typed.
void parse_naming_hidden_options(CLI::App& app, std::vector<std::string> words);

}  // namespace walrus::cli
