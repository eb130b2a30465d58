#include "daemon/node/upkeep/cluster_settings.hpp"

namespace quorumd::node {

void cluster_settings::maintain() {
  const auto& settings = state_.store().settings();
  if (!settings || settings == told_) return;
  told_ = settings;
  observer_.settings_changed(*settings);
}

void cluster_settings::begin(term leads_in) {
  const auto& in_force = state_.store().settings();
  if ((in_force && !enforced_) || proposed_in_ == leads_in) return;
  kv::configure c{.keep_revisions = initial_.keep_revisions,
                  .history_bytes_max = initial_.history_bytes_max,
                  .quota_bytes = initial_.quota_bytes,
                  .initial = !enforced_,
                  .strict = !in_force};
  if (initial_.keep_for_ms != 0 || (in_force && in_force->keep_for_ms != 0)) {
    if (state_.store().level() >= kv::age_level)
      c.keep_for_ms = initial_.keep_for_ms;
    else if (log_.raise_level(kv::age_level).empty())
      return; // until the level is applied. If a member does not support it, the cluster begins without that limit
  }
  if (log_.propose(kv::command(c))) proposed_in_ = leads_in;
}

} // namespace quorumd::node
