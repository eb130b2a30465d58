#pragma once

#include "config/config.hpp"
#include "config/validate.hpp"

namespace quorumd::config {

/// Lowers the sizes that were not given to their shares of the memory limit. Valid settings stay valid.
void fit_to_memory(settings& s, const provenance& from);

} // namespace quorumd::config
