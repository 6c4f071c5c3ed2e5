#include "metadata/service/metadata_service.h"

#include <utility>

#include "metadata/service/metadata_core.h"

namespace walrus::metadata {

Result<std::unique_ptr<MetadataService>> MetadataService::open(io::Loop& loop, io::Disk& disk, io::Transport& transport,
                                                               MetadataServiceOptions options) {
  auto core = std::make_unique<MetadataCore>(loop, transport, std::move(options));
  WALRUS_TRY(core->open(disk));
  return core;
}

}  // namespace walrus::metadata
