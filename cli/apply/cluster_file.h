// The file of `apply` and `dump`, in TOML or JSON (docs/reference/apply.md). Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/listed_acls.h"
#include "cli/quota_command.h"
#include "cli/typed_settings.h"

namespace walrus::cli {

struct ClusterFile {
  struct Topic {
    std::string name;
    TopicSettings settings = {};
    bool absent = false;
  };
  struct Acl {
    ListedAcl acl;  ///< with one operation
    bool absent = false;
    bool future_user = false;  ///< a DENY may name somebody who cannot log in yet
  };
  struct QuotaEntry {
    Quota quota = {};
    bool absent = false;
  };
  std::vector<Topic> topics = {};
  std::vector<Acl> acls = {};
  std::vector<QuotaEntry> quotas = {};
  TopicSettings defaults = {};
  std::vector<std::string> kept_topic_prefixes = {};  ///< --prune spares these topics
};

/// Accepts arbitrary bytes. kInvalidArgument names the entry and the cause. Values that only a node can judge pass.
Result<ClusterFile> parse_cluster_file(std::string_view bytes);
OrderedJson cluster_file_json(const ClusterFile& file);
std::string cluster_file_toml(const ClusterFile& file);

}  // namespace walrus::cli
