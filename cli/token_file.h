// The file of --token-file, which another program may replace at any time.
#pragma once

#include <functional>
#include <string>

#include "walrus/client/result.h"

namespace walrus::cli {

/// For client::Security::token. Fails unless the file has a token now. While it has none later, the last one stays.
client::Result<std::function<std::string()>> open_token_file(const std::string& path);

}  // namespace walrus::cli
