// Mirrors and promotions as JSON, for MIRRORS, MIRROR, METRICS and the HTTP API. Pure.
#pragma once

#include <vector>

#include "admin/mirror_status.h"
#include "admin/promotions.h"
#include "admin/reversals.h"
#include "api/shared_forms.h"

namespace walrus::api {

Json mirror_summary_json(const admin::MirrorSummary& summary);
Json mirrors_json(const std::vector<admin::MirrorStatus>& mirrors);
Json verify_report_json(const admin::VerifyReport& report);
Json promoted_json(const admin::Promoted& promoted);
Json reversal_report_json(const admin::ReversalReport& report);
Json promotions_json(const admin::PromotionList& list);

}  // namespace walrus::api
