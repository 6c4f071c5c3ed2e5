// Turns the configuration of walrusd into the options of its node.
#pragma once

#include <string>
#include <vector>

#include "backup/service/context.h"
#include "io/file.h"
#include "metadata/service/metadata_service.h"
#include "net/peer/peer_identity.h"
#include "node/options.h"
#include "server/config.h"
#include "server/identity.h"
#include "server/kafka_listeners.h"

namespace walrus::server {

node::Options node_options(const Config& config, io::Disk& disk, const Uuid& disk_id,
                           const std::vector<KafkaListener>& listeners);
metadata::MetadataServiceOptions metadata_options(const Config& config, const std::string& peer_address,
                                                  const std::string& client_address,
                                                  const std::vector<KafkaListener>& listeners);
backup::Options backup_options(const Config& config, bool is_test_copy);

net::PeerIdentity peer_identity(const Config& config, const Identity& identity, const Uuid& boot_id,
                                const std::string& address, const std::string& test_copy);

}  // namespace walrus::server
