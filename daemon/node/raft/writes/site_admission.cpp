#include "daemon/node/raft/writes/site_admission.hpp"

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/copy_limits.hpp"

#include <algorithm>
#include <format>
#include <utility>

namespace quorumd::node {

site_admission::growth* site_admission::find(kv::keyspace_id keyspace, std::string_view prefix) {
  const auto at =
      std::ranges::find_if(in_flight_, [&](const growth& g) { return g.keyspace == keyspace && g.prefix == prefix; });
  return at == in_flight_.end() ? nullptr : &*at;
}

void site_admission::forget_applied() {
  std::erase_if(in_flight_, [this](const growth& g) {
    if (!g.last || g.last > stores_.reached()) return false;
    const applier* const state = stores_.find(g.keyspace);
    return state == nullptr || state->applied() >= g.last;
  });
}

site_admission::refusal site_admission::admit(const kv::store& s, const write_request& r, const circumstances& now) {
  if (!s.accounts().enabled()) return {};
  const auto c = kv::decode_command(r.command.payload());
  if (!c) return {};
  const std::vector<std::string_view> prefixes = kv::prefixes_of_site(s, c->by);
  if (prefixes.empty()) return {};
  if (kv::has_oversized_link_key(c->what))
    return {request_errc::refused,
            std::format("a site's checkpoint and mode have at most {} bytes each", kv::mark_bytes_max)};

  forget_applied();
  const kv::copy_limits limits(s, now.free_bytes, now.pending_bytes);
  std::vector<std::pair<std::string_view, std::uint64_t>> added;
  for (const std::string_view prefix : prefixes) {
    const std::uint64_t bytes = kv::put_bytes_under(prefix, c->what);
    if (bytes == 0) continue;
    const growth* const ahead = find(r.keyspace, prefix);
    if (!now.is_current || (ahead != nullptr && !limits.has_capacity(prefix, ahead->bytes + bytes)))
      return {request_errc::overloaded, "earlier writes may fill the site's copy; nothing was changed, try again"};
    if (const auto no = limits.objection_to_site(prefix, c->what)) return {request_errc::no_space, no->message()};
    added.emplace_back(prefix, bytes);
  }
  for (const auto& [prefix, bytes] : added) {
    growth* g = find(r.keyspace, prefix);
    if (g == nullptr) g = &in_flight_.emplace_back(growth{r.keyspace, std::string(prefix)});
    g->bytes += bytes;
    g->last = {};
  }
  return {};
}

void site_admission::end_batch(log_index last) {
  for (growth& g : in_flight_)
    if (!g.last) g.last = last;
  forget_applied();
}

} // namespace quorumd::node
