#pragma once

#include "daemon/cli/framework/grammar/args.hpp"
#include "daemon/client/range_pages.hpp"

#include <vector>

namespace quorumd::cli {

/// Reads KEY, --prefix, --range-end and --from-key. Returns an error if they contradict each other.
[[nodiscard]] result<client::key_range> key_range_of(const invocation& in);

/// The options that key_range_of() reads, and then the command's own.
[[nodiscard]] std::vector<option_spec> with_range_options(std::vector<option_spec> own);

} // namespace quorumd::cli
