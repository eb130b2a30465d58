#pragma once

#include "daemon/cli/framework/args.hpp"

#include <string>
#include <vector>

namespace quorumd::cli {

/// The keys that a command works on, as in kv::range_request.
struct key_range {
  std::string key;
  std::string range_end; ///< empty: a single key
  [[nodiscard]] bool single() const { return range_end.empty(); }
};

/// Reads KEY, --prefix, --range-end and --from-key. Returns an error if they contradict each other.
[[nodiscard]] result<key_range> key_range_of(const invocation& in);

/// The options that key_range_of() reads, and then the command's own.
[[nodiscard]] std::vector<option_spec> with_range_options(std::vector<option_spec> own);

} // namespace quorumd::cli
