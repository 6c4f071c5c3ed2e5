// Handles ApiVersions, the first request of a client. The features in the response are the metadata level and, once all
// nodes support them, protocol v2 of transactions and the groups of Kafka 4.
#pragma once

#include <cstdint>

#include "kafka/api.h"
#include "metadata/state/feature_level.h"

namespace walrus::kafka {

inline void handle_api_versions(const Context& context, const Caller&, const ApiVersionsRequest&, Responder responder) {
  constexpr const char* kLevel = "walrus.metadata.version";
  const metadata::ViewPtr view = context.metadata.view();
  const auto level = static_cast<std::int16_t>(view->level());
  ApiVersionsResponse response = served_versions(KafkaError::kNone);
  response.features = {{{.name = kLevel, .min = 1, .max = metadata::kKnownLevel}}};
  response.features_epoch = level;
  response.finalized = {{{.name = kLevel, .max = level, .min = level}}};
  constexpr const char* kTransactions = "transaction.version";
  response.features->push_back({.name = kTransactions, .min = 1, .max = 2});
  if (view->has(metadata::Feature::kTransactions)) {
    response.finalized->push_back({.name = kTransactions, .max = 2, .min = 2});
  }
  for (const char* const groups : {"group.version", "share.version"}) {
    response.features->push_back({.name = groups, .min = 1, .max = 1});
    if (!view->has(metadata::Feature::kAssignedGroups)) continue;
    response.finalized->push_back({.name = groups, .max = 1, .min = 1});
  }
  responder.send(response);
}

}  // namespace walrus::kafka
