// The parts of the table of settings (setting.h), in the order of --help.
#pragma once

#include <vector>

#include "server/setting.h"

namespace walrus::server {

std::vector<Setting> address_settings();
std::vector<Setting> process_settings();
std::vector<Setting> topic_settings();
std::vector<Setting> interface_settings();
std::vector<Setting> disk_settings();
std::vector<Setting> metadata_settings();
std::vector<Setting> cleaner_settings();
std::vector<Setting> bucket_settings();
std::vector<Setting> kafka_settings();
std::vector<Setting> security_settings();
std::vector<Setting> oidc_settings();

}  // namespace walrus::server
