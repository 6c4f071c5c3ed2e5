#include "admin/name_pattern.h"

#include <re2/re2.h>

#include "base/limits.h"

namespace walrus::admin {

Result<NamePattern> NamePattern::compile(std::string_view pattern) {
  constexpr std::size_t kMaxPatternBytes = 4 * limits::kKiB;
  if (pattern.size() > kMaxPatternBytes) return fail(ErrorCode::kInvalidArgument, "a pattern has at most 4 KiB");
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(256 * limits::kKiB);
  NamePattern result;
  result.compiled_ = std::make_shared<const RE2>(std::string(pattern), options);
  if (!result.compiled_->ok()) return fail(ErrorCode::kInvalidArgument, result.compiled_->error());
  return result;
}

bool NamePattern::matches(std::string_view name) const {
  return RE2::FullMatch({name.data(), name.size()}, *compiled_);
}

}  // namespace walrus::admin
