// Owners for the objects of librdkafka. Throws if it refuses a setting.
#pragma once

#include <librdkafka/rdkafka.h>

#include <array>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>

namespace walrus::chaos::rdkafka {

using Client = std::unique_ptr<rd_kafka_t, decltype(&rd_kafka_destroy)>;
using Partitions = std::unique_ptr<rd_kafka_topic_partition_list_t, decltype(&rd_kafka_topic_partition_list_destroy)>;

inline rd_kafka_conf_t* new_settings(const std::map<std::string, std::string>& values) {
  rd_kafka_conf_t* settings = rd_kafka_conf_new();
  std::array<char, 512> error{};
  for (const auto& [name, value] : values) {
    if (rd_kafka_conf_set(settings, name.c_str(), value.c_str(), error.data(), error.size()) != RD_KAFKA_CONF_OK) {
      throw std::runtime_error(error.data());
    }
  }
  return settings;
}

/// Takes ownership of `settings`.
inline Client open_client(rd_kafka_type_t type, rd_kafka_conf_t* settings) {
  rd_kafka_conf_set_log_cb(settings, nullptr);  // librdkafka would log each lost connection
  std::array<char, 512> error{};
  Client client(rd_kafka_new(type, settings, error.data(), error.size()), rd_kafka_destroy);
  if (!client) throw std::runtime_error(error.data());
  return client;
}

inline std::string text_of(const rd_kafka_message_t& message) {
  return {static_cast<const char*>(message.payload), message.len};
}

}  // namespace walrus::chaos::rdkafka
