#include "daemon/node/keyspace/upkeep/cluster_settings.hpp"

#include <algorithm>

namespace quorumd::node {

void cluster_settings::maintain() {
  const auto& settings = state_.store().settings();
  if (!settings || settings == told_) return;
  told_ = settings;
  observer_.settings_changed(*settings);
}

std::uint64_t cluster_settings::quota_bytes() const {
  if (!derived_.quota) return initial_.quota_bytes;
  const kv::store& store = state_.store();
  if (!store.settings()) // keys that came from etcd get room to grow
    return std::max(initial_.quota_bytes, std::min(2 * store.stored_bytes(), kv::settings().quota_bytes));
  const std::uint64_t stored = store.settings()->quota_bytes;
  return stored == 0 ? 0 : std::max(initial_.quota_bytes, stored);
}

std::uint64_t cluster_settings::history_bytes() const {
  const auto& in_force = state_.store().settings();
  if (!derived_.history || !in_force) return initial_.history_bytes_max;
  const std::uint64_t kept = std::max(initial_.history_bytes_max, in_force->history_bytes_max);
  return quota_bytes() == 0 ? kept : std::min(kept, quota_bytes() / 2);
}

bool cluster_settings::are_due(term leads_in) const {
  return proposed_in_ != leads_in && (enforced_ || !state_.store().settings());
}

void cluster_settings::begin(term leads_in) {
  if (!are_due(leads_in)) return;
  const auto& in_force = state_.store().settings();
  kv::configure c{.keep_revisions = initial_.keep_revisions,
                  .history_bytes_max = history_bytes(),
                  .quota_bytes = quota_bytes(),
                  .initial = !enforced_,
                  .strict = !in_force};
  if (initial_.keep_for_ms != 0 || (in_force && in_force->keep_for_ms != 0)) c.keep_for_ms = initial_.keep_for_ms;
  if (log_.propose(kv::command(c))) proposed_in_ = leads_in;
}

} // namespace quorumd::node
