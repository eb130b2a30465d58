#include "daemon/archive/core/policy_guard.hpp"

#include "config/values.hpp"
#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <format>

namespace quorumd::archive {

namespace {

failure refusal(std::string text) {
  return {failure::kind::policy, std::move(text)};
}

std::string age_text(std::chrono::milliseconds age) {
  const auto days = std::chrono::floor<std::chrono::days>(age);
  return days == age ? std::format("{}d", days.count()) : config::format_duration(age);
}

} // namespace

std::string retention_text(std::chrono::milliseconds keep) {
  return keep == for_ever ? "for ever" : std::format("for {}", age_text(keep));
}

result<> policy_guard::admit(const precedent& before, std::string cluster_name) {
  QUORUMD_INVARIANT(!own_, "an archiver is admitted once");
  // An archiver removes objects some minutes after their time.
  const auto kept = std::chrono::ceil<std::chrono::days>(before.kept - std::chrono::hours(1));
  own_ = {.cluster_name = std::move(cluster_name),
          .keep = options_.keep.value_or(std::max<std::chrono::milliseconds>(usual_retention, kept)),
          .recipients = options_.recipients};
  std::ranges::sort(own_->recipients);
  own_->recipients.erase(std::unique(own_->recipients.begin(), own_->recipients.end()), own_->recipients.end());
  if (before.recorded) return follow(*before.recorded);
  if (!before.is_encrypted || !options_.recipients.empty() || options_.drops_recipients) return {};
  return refusal("the archive is encrypted, and this archiver would write plain text into it. Add --encrypt-to, or "
                 "end the encryption with --drop-recipients");
}

void policy_guard::follow_cluster(std::string name) {
  QUORUMD_INVARIANT(own_.has_value(), "an archiver is admitted first");
  own_->cluster_name = std::move(name);
}

result<> policy_guard::compare(const std::optional<policy>& recorded) {
  QUORUMD_INVARIANT(own_.has_value(), "an archiver is admitted first");
  const result<> followed = recorded ? follow(*recorded) : result<>();
  is_recorded_ = followed && recorded && recorded->keep == own_->keep && recorded->recipients == own_->recipients;
  if (is_recorded_) is_starting_ = false;
  return followed;
}

result<> policy_guard::follow(const policy& recorded) {
  const auto is_dropped = [this](const age_key& key) { return !std::ranges::binary_search(own_->recipients, key); };
  const auto dropped = std::ranges::find_if(recorded.recipients, is_dropped);
  if (dropped != recorded.recipients.end() && !(is_starting_ && options_.drops_recipients))
    return refusal(std::format("the archive is encrypted to {}, and this archiver {}. Add the key with --encrypt-to, "
                               "or start with --drop-recipients",
                               recipient_text(*dropped),
                               own_->recipients.empty() ? "would write plain text into it" : "lacks that key"));

  own_->keep = options_.keep.value_or(recorded.keep);
  if (own_->keep >= recorded.keep) return {};
  if (!is_starting_) own_->keep = recorded.keep;
  if (!is_starting_ || options_.shortens_retention) return {};
  return refusal(std::format("the archive keeps its restore points {}, and --keep would remove those older than {}. "
                             "Leave --keep out, or add --shorten-retention",
                             retention_text(recorded.keep), age_text(own_->keep)));
}

void policy_guard::record_stored() {
  is_recorded_ = true;
  is_starting_ = false;
}

const policy& policy_guard::own() const {
  QUORUMD_INVARIANT(own_.has_value(), "an archiver is admitted first");
  return *own_;
}

} // namespace quorumd::archive
