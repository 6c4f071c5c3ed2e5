// The file of --token-file, which another program may replace at any time.
#pragma once

#include <functional>
#include <string>

#include "walrus/client/result.h"

namespace walrus::cli {

/// Returns a function for client::Security::token. Fails unless the file has a token now. If the file later has none,
/// the function returns the last token that it read.
client::Result<std::function<std::string()>> open_token_file(const std::string& path);

}  // namespace walrus::cli
