// The rows of the list of groups. Any thread.
#pragma once

#include "http/handlers/support.h"

namespace walrus::http {

Json group_json(const metadata::View& view, const stats::GroupFigures& group);

}  // namespace walrus::http
