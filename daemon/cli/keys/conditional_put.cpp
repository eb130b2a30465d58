#include "daemon/cli/keys/conditional_put.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/client/context.hpp"

#include <format>
#include <utility>

namespace quorumd::cli {
namespace {

/// The reply to the only operation of the branch that ran, if it has this type.
template <class Reply>
const Reply* only_reply_in(const client::call_result& answer) {
  const auto* const ran = client::reply_of<kv::txn_reply>(answer);
  return ran != nullptr && ran->responses.size() == 1 ? std::get_if<Reply>(&ran->responses[0].what) : nullptr;
}

} // namespace

kv::command conditional_put(const kv::put& p, revision expected) {
  QUORUMD_INVARIANT(std::in_range<std::int64_t>(expected.value()), "a compare can hold the revision");
  kv::txn t;
  t.compares.push_back({.key = p.key,
                        .range_end = {},
                        .target = kv::compare_target::mod,
                        .number = static_cast<std::int64_t>(expected.value()),
                        .value = {}});
  t.success.push_back({p});
  t.failure.push_back({kv::range_request{.key = p.key, .keys_only = true}});
  return t;
}

std::optional<revision> revision_in_conflict(const client::call_result& answer) {
  const auto* const found = only_reply_in<kv::range_reply>(answer);
  if (found == nullptr) return std::nullopt;
  return found->kvs.empty() ? revision() : found->kvs.front().mod_revision;
}

const kv::put_reply* put_reply_in(const client::call_result& answer) {
  const auto* const plain = client::reply_of<kv::put_reply>(answer);
  return plain != nullptr ? plain : only_reply_in<kv::put_reply>(answer);
}

std::string unmet_condition(std::string_view key, revision expected, revision found) {
  const std::string fact =
      !found      ? "does not exist"
      : !expected ? "exists already"
                  : std::format("was last changed at revision {}, not {}", found.value(), expected.value());
  return std::format("the key {} {}. Nothing was changed", shown(key), fact);
}

} // namespace quorumd::cli
