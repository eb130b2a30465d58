#include "daemon/cli/keys/key_range.hpp"

#include "daemon/kv/command.hpp"

#include <format>

namespace quorumd::cli {

result<client::key_range> key_range_of(const invocation& in) {
  const std::string name = std::string(in.command().name) + ": ";
  const bool prefix = in.has("prefix");
  const bool from = in.has("from-key");
  const bool to = in.has("range-end");
  if (prefix + from + to > 1)
    return usage(std::format("{}--prefix, --range-end and --from-key cannot be combined", name));
  client::key_range out{in.argument(0), {}};
  const std::string zero(1, '\0'); // the lowest key; as an end, the end of all keys
  if (out.key.empty()) {
    if (!prefix && !from && !to) return usage(name + "the key is empty");
    out.key = zero;
  }
  if (prefix) out.range_end = kv::prefix_end(in.argument(0));
  if (from) out.range_end = zero;
  if (to) {
    out.range_end = in.text("range-end");
    if (out.range_end.empty())
      return usage(std::format("{}--range-end is empty. For all keys from KEY on, use --from-key", name));
    if (out.range_end <= out.key) return usage(std::format("{}--range-end must be greater than KEY", name));
  }
  return out;
}

std::vector<option_spec> with_range_options(std::vector<option_spec> own) {
  own.insert(own.begin(), {{"prefix", "", option_kind::flag, "all keys that begin with KEY; '' means all keys"},
                           {"range-end", "END", option_kind::text, "all keys from KEY up to END, without END"},
                           {"from-key", "", option_kind::flag, "all keys from KEY on"}});
  return own;
}

} // namespace quorumd::cli
