#include "server/setting.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <iterator>
#include <limits>
#include <ranges>
#include <utility>

#include "base/text_encoding.h"
#include "server/setting_tables.h"

namespace walrus::server {
namespace {

std::vector<Setting> make_settings() {
  std::vector<Setting> all;
  for (const auto table :
       {address_settings, process_settings, topic_settings, interface_settings, disk_settings, metadata_settings,
        cleaner_settings, bucket_settings, kafka_settings, security_settings, oidc_settings}) {
    std::ranges::move(table(), std::back_inserter(all));
  }
  for (Setting& setting : all) {
    if (!setting.variable.empty()) continue;
    setting.variable = "WALRUS_" + upper_case(setting.name);
    std::ranges::replace(setting.variable, '-', '_');
  }
  return all;
}

}  // namespace

const std::vector<Setting>& settings() {
  static const std::vector<Setting> all = make_settings();
  return all;
}

bool note_changed_settings(std::vector<Origin>& in_force, const std::vector<Origin>& now) {
  constexpr std::string_view kReloaded[] = {"log-level",
                                            "max-connections",
                                            "max-frame-bytes",
                                            "client-bytes-per-second",
                                            "pause-cleaner",
                                            "disk-reserve-bytes",
                                            "offsets-retention-ms",
                                            "share-group-retention-ms",
                                            "transactional-id-expiration-ms"};
  bool any = false;
  for (std::size_t i = 0; i < now.size(); ++i) {
    if (now[i].value == in_force[i].value) continue;
    if (std::ranges::count(kReloaded, now[i].name) == 0) {
      log::warn("{} is {} from the next start on ({})", now[i].name, now[i].value, now[i].source);
      continue;
    }
    log::info("{} is {} now ({})", now[i].name, now[i].value, now[i].source);
    in_force[i] = now[i];
    any = true;
  }
  return any;
}

}  // namespace walrus::server
