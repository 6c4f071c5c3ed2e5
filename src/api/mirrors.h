// Mirrors as JSON, for MIRRORS, METRICS and the HTTP API. Pure.
#pragma once

#include <vector>

#include "admin/mirror_status.h"
#include "api/shared_forms.h"

namespace walrus::api {

Json mirror_summary_json(const admin::MirrorSummary& summary);
Json mirrors_json(const std::vector<admin::MirrorStatus>& mirrors);

}  // namespace walrus::api
