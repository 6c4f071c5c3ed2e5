// The precompiled header of the modules that no record passes through.
#pragma once

#include <nlohmann/json.hpp>

#include "product.h"
