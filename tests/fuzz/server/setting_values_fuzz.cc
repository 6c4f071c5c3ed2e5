// Values that people type: listeners, topic configs and escaped names, a line each. An accepted value must be usable.
#include <cstddef>
#include <cstdint>
#include <ranges>
#include <string>
#include <string_view>

#include "admin/known_configs.h"
#include "base/assert.h"
#include "protocol/name_word.h"
#include "server/config.h"
#include "server/kafka_listeners.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace walrus;
  server::Config config;
  for (const auto part : std::views::split(std::string_view(reinterpret_cast<const char*>(data), size), '\n')) {
    const std::string line(part.begin(), part.end());
    const std::size_t equals = line.find('=');
    const std::string name = line.substr(0, equals);
    const std::string value = equals == std::string::npos ? "" : line.substr(equals + 1);
    if (name == "listen") (void)server::add_kafka_listener(config, value);
    if (name == "advertise") (void)server::add_kafka_advertised(config, value);
    if (name == "protocol") (void)server::add_kafka_protocol(config, value);
    if (const auto shown = admin::check_config(name, value)) {
      WALRUS_ASSERT(admin::check_config(name, *shown).value_or("refused") == *shown);
    }
    if (protocol::can_be_named(line)) WALRUS_ASSERT(protocol::name_in(protocol::name_word(line)) == line);
    if (protocol::valid_name_word(line)) WALRUS_ASSERT(!protocol::name_in(line).empty());
  }
  if (const auto listeners = server::kafka_listeners(config)) (void)server::named_addresses(*listeners);
  return 0;
}
