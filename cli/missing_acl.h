// Names the ACL that a refused request lacks, in the words of `acl add`. Pure.
#pragma once

#include <string>
#include <string_view>

namespace walrus::cli {

/// A sentence of advice for a node's refusal; empty unless that says that the user has no right to something.
std::string missing_acl_advice(std::string_view refusal);

}  // namespace walrus::cli
