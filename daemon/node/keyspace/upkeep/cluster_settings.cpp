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

void cluster_settings::add_age_limit() {
  kv::configure c;
  c.keep_for_ms = initial_.keep_for_ms;
  if (state_.store().level() < kv::age_level)
    (void)log_.raise_level(kv::age_level); // the next call tries again
  else if (log_.propose(kv::command(c)))
    owes_age_limit_ = false;
}

bool cluster_settings::are_due(term leads_in) const {
  if (proposed_in_ == leads_in) return owes_age_limit_ && state_.store().level() >= kv::age_level;
  return enforced_ || !state_.store().settings();
}

void cluster_settings::begin(term leads_in) {
  if (proposed_in_ == leads_in && owes_age_limit_) return add_age_limit();
  if (!are_due(leads_in)) return;
  const auto& in_force = state_.store().settings();
  kv::configure c{.keep_revisions = initial_.keep_revisions,
                  .history_bytes_max = history_bytes(),
                  .quota_bytes = quota_bytes(),
                  .initial = !enforced_,
                  .strict = !in_force};
  if (initial_.keep_for_ms != 0 || (in_force && in_force->keep_for_ms != 0)) {
    if (state_.store().level() >= kv::age_level)
      c.keep_for_ms = initial_.keep_for_ms;
    else if (log_.raise_level(kv::age_level).empty())
      return; // until the level is applied. If a member does not support it, the cluster begins without that limit
  }
  if (!log_.propose(kv::command(c))) return;
  proposed_in_ = leads_in;
  owes_age_limit_ = enforced_ && initial_.keep_for_ms != 0 && !c.keep_for_ms;
}

} // namespace quorumd::node
