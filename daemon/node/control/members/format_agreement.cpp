#include "daemon/node/control/members/format_agreement.hpp"

#include "config/phrases/phrases.hpp"
#include "consensus/storage/data_directory.hpp"
#include "daemon/health/catalog.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

namespace quorumd::node {
namespace {

health::condition stays_packed(const std::string& name) {
  return {.code = name_of(health::code::stays_packed),
          .how = health::severity::threatens,
          .member = name,
          .title = "Snapshots stay packed",
          .text = phrases::escaped_text(name) +
                  " asks for plain snapshots, by its version or by storage.snapshot_format. "
                  "But at their full size, the keys and their history do not fit into the memory limit or the volume.",
          .advice = "Upgrade that member, or remove its setting. To go back to an earlier version, first make the data "
                    "smaller or raise the limits.",
          .commands = {"quorumd du --memory"}};
}

} // namespace

void format_agreement::maintain(const roster& members, std::size_t groups) {
  constexpr std::uint64_t feature = wire::feature_packed_snapshots;
  const wire::local_identity& self = context_.options.self;
  std::optional<std::string> objects;
  if ((self.features & feature) == 0) objects = self.name;
  std::size_t supporters = objects ? 0 : 1;
  std::string unmet; // a member whose features are not known; empty: none
  for (const auto& [id, record] : members.records) {
    if (id == self.id) continue;
    const std::optional<bool> supports = last_knew(context_.peers, id, feature);
    if (supports == false && !objects) objects = context_.peers.at(id).name;
    if (!supports) unmet = record.name;
    if (supports == true) ++supporters;
  }
  const bool all_agree = !objects && unmet.empty();
  was_packed_ = was_packed_ || budget_.is_packed();
  is_confirmed_ = is_confirmed_ || 2 * supporters > members.records.size() || context_.state.began_packed();
  const bool is_replayed = has_replayed(groups);
  const bool can_judge = objects && is_replayed;
  // This member may have given way while it lagged, or it lacks a member that the leader has met.
  const bool must_follow = has_outgrown_plain(is_replayed) && (was_packed_ || !objects);
  if (all_agree || must_follow)
    budget_.set_packed(true);
  else if (can_judge && (budget_.fits_plain() || !is_confirmed_))
    budget_.set_packed(false);

  const bool is_packed = budget_.is_packed();
  if (!saved_ && !was_packed_) saved_ = false;
  if (saved_ != is_packed && context_.loop.now() >= save_at_) {
    save_at_ = coro::time_point::max();
    context_.tasks.spawn(save(is_packed));
  }
  budget_.set_plain_for(is_packed ? "" : objects.value_or(unmet));
  const std::string overruled = is_packed && can_judge ? *objects : "";
  if (std::exchange(overruled_, overruled) == overruled) return;
  context_.machine.conditions().post("format", overruled.empty() ? std::vector<health::condition>()
                                                                 : std::vector{stays_packed(overruled)});
}

/// Whether the stores have grown far beyond the capacity at their full size. Only a leader that counts packed values
/// lets them. Their size alone proves nothing, because the limit may have been lowered.
bool format_agreement::has_outgrown_plain(bool is_replayed) {
  const std::uint64_t bytes = budget_.plain_bytes();
  const std::uint64_t capacity = budget_.capacity_bytes();
  // A size from during the replay is no measure for the growth afterwards.
  const bool is_comparable = std::exchange(capacity_bytes_, is_replayed ? capacity : 0) == capacity && is_replayed;
  least_plain_bytes_ = is_comparable ? std::min(least_plain_bytes_, bytes) : bytes;
  return bytes - bytes / 8 > std::max(capacity, least_plain_bytes_); // the eighth is for writes in flight
}

/// Whether the stores of all groups have at least their size from before the start.
bool format_agreement::has_replayed(std::size_t groups) const {
  if (groups <= 1) return context_.machine.ready().holds();
  const group_board::standings all = context_.outside.board.groups();
  return all.size() >= groups && std::ranges::all_of(all, [](const auto& one) { return one.second.ready; });
}

coro::task<void> format_agreement::save(bool is_packed) {
  constexpr auto retry_after = std::chrono::seconds(5);
  auto job = [&outside = context_.outside, is_packed] {
    return storage::set_packed_marker(outside.snapshots.files, outside.data_dir, is_packed);
  };
  const storage::result<void> done = co_await context_.on_worker(std::move(job));
  saved_ = done ? std::optional(is_packed) : std::nullopt;
  save_at_ = context_.loop.now() + (done ? coro::duration() : retry_after);
}

} // namespace quorumd::node
