// Shell completion and the manual page of walrus-cli, generated from the definition of the command line so that they
// cannot disagree with it. `walrus-cli completion bash|zsh|man` prints them; the build installs them. Pure.
#pragma once

#include <CLI/App.hpp>

#include <string>

namespace walrus::cli {

/// For bash-completion. Topics and groups are fetched from the line's --addr, WALRUS_ADDR or the default address.
std::string bash_completion(const CLI::App& app);
/// The bash completion functions, wrapped for zsh. Source the script, or install it as _walrus-cli on the fpath.
std::string zsh_completion(const CLI::App& app);
/// In roff, section 1.
std::string manual_page(const CLI::App& app);

}  // namespace walrus::cli
