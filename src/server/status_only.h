// Keeps an upgrade from making a monitoring port writable. Versions without the HTTP API served only /healthz and
// /metrics on the admin port, so operators may have opened it to others, for example through a tunnel to loopback.
//
// A directory last used by such a version gets the file `http_status_only`, before the node registers its new metadata
// level. While the file exists, --http-api auto means status. Blocking; any one thread.
#pragma once

#include <string>

#include "base/result.h"
#include "io/file.h"
#include "metadata/state/view.h"
#include "server/identity.h"

namespace walrus::server {

/// Whether the directory has the file now. `stored`: its metadata before this start; null if that cannot be read.
Result<bool> mark_status_only(io::Disk& disk, const std::string& directory, const Identity& identity,
                              const metadata::View* stored);

}  // namespace walrus::server
