#include "base/version.h"

namespace walrus {

std::string software_version() { return WALRUS_VERSION; }

}  // namespace walrus
