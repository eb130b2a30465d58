#include "consensus/storage/end_damage.hpp"

#include "consensus/storage/wal_recovery.hpp"

#include <algorithm>
#include <format>
#include <utility>

namespace quorumd::storage {

end_damage::end_damage(error why, log_seal seal, bool is_known)
    : why_(std::move(why))
    , seal_(std::move(seal))
    , is_known_(is_known) {}

result<std::optional<end_damage>> end_damage::find(const readable_end& end, const std::optional<log_seal>& seal) {
  const bool lacks_batch = seal && end.batch < seal->batch;
  if (!lacks_batch && !end.is_file_short) return std::optional<end_damage>();
  const std::string what =
      end.is_file_short
          ? "the segment is shorter than it was made"
          : std::format("batch {} is damaged or missing, but the seal says that it was durable", end.batch + 1);
  if (!seal) return corrupt_log(end.path, end.offset, std::format("{}, and the log has no seal", what));
  // An earlier version may have continued the log after a closed seal.
  const bool ends_at_seal = seal->closed && end.batch <= seal->batch;
  const bool is_local = !end.is_file_short && end.next_has_headers && end.batch + 1 == seal->batch;
  return std::optional(
      end_damage(error(error_code::corrupt, end.path, what).at(end.offset), *seal, ends_at_seal || is_local));
}

std::map<group_id, log_seal::group_end> end_damage::promises(const group_logs& readable) const {
  std::map<group_id, log_seal::group_end> all = seal_.groups;
  if (is_known_) return all;
  for (const auto& [group, log] : readable.by_id) all[group].hard = log.hard();
  for (auto& [group, end] : all) {
    const term unused = std::max(seal_.term_max(group), end.hard.term).next();
    end = {.hard = {unused, node_id()}, .last = {unused, log_index()}};
  }
  return all;
}

} // namespace quorumd::storage
