#include "daemon/cli/cluster/verify.hpp"

#include "daemon/cli/framework/escapes.hpp"

namespace quorumd::cli {
namespace {

/// Where the states begin to differ; empty if the members do not know.
std::string where(const client::verification& v) {
  if (!v.unequal.revision) return {};
  const std::string to = std::to_string(v.unequal.revision.value());
  if (!v.equal.index) return ". They began to differ at or before revision " + to;
  const revision from = std::min(v.equal.revision.next(), v.unequal.revision);
  return ". They began to differ between revisions " + std::to_string(from.value()) + " and " + to;
}

} // namespace

std::string verification_text(const client::verification& v) {
  const std::string at =
      " at index " + std::to_string(v.at.value()) + (v.group == 0 ? "" : " of group " + std::to_string(v.group));
  if (!v.differ.empty() && v.same.empty()) return "the states of " + listed(v.differ) + " differ" + at + where(v);
  if (!v.differ.empty())
    return "the state of " + listed(v.differ) + " differs from that of " + listed(v.same) + at + where(v);
  if (!v.at) return "not compared: " + listed(v.missing) + " have no index in common yet";
  std::string out = v.same.size() == 1 ? listed(v.same) + " has nothing to compare with" + at
                                       : "the states of " + listed(v.same) + " are equal" + at;
  if (v.group != 0) out += ", and in all other groups";
  if (!v.missing.empty()) out += "; not compared: " + listed(v.missing);
  return out;
}

} // namespace quorumd::cli
