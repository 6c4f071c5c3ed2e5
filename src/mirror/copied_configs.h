// Which of a source's topic configs a copy gets. Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "admin/topic_defaults.h"
#include "base/result.h"
#include "kafka_protocol/configs.h"
#include "metadata/state/partitions/topics.h"

namespace walrus::mirror {

using SourceConfigs = kafka::DescribeConfigsResponse::Resource;

struct CopiedConfigs {
  struct Omitted {
    std::string name;
    std::string_view reason;
  };
  metadata::TopicConfigs configs = {};
  std::vector<Omitted> omitted = {};
};

/// The configs that are set on the topic, and the source's defaults that differ from `our_defaults` and have an effect.
Result<CopiedConfigs> copied_configs(const SourceConfigs& described, const metadata::TopicConfigs& our_defaults);

/// For a mirror that keeps deleted records. Changes cleanup.policy and retention.* of `copy` where `source` keeps
/// something that the copy would delete. Returns the names of the configs by which the copy then keeps more.
std::vector<std::string_view> keep_at_least(const metadata::TopicConfigs& source, metadata::TopicConfigs& copy,
                                            const admin::TopicDefaults& defaults);

}  // namespace walrus::mirror
