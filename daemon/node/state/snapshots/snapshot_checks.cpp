#include "daemon/node/state/snapshots/snapshot_checks.hpp"

#include <algorithm>
#include <chrono>
#include <format>

namespace quorumd::node {
namespace {
constexpr auto check_time_max = std::chrono::milliseconds(400);
} // namespace

coro::task<storage::result<snapshot_checks::outcome>> snapshot_checks::open(log_index at_least) {
  const std::shared_ptr<check> c = co_await begin(at_least);
  if (!c) co_return outcome{.needs_another = true};
  for (const coro::time_point until = leftovers_.loop.now() + check_time_max; leftovers_.loop.now() < until;) {
    auto job = [file = c->reading.get()] { return file->check_on(snapshot_transfer_options().slice_bytes); };
    const auto more = co_await coro::run_on(leftovers_.worker, leftovers_.loop, std::move(job));
    if (!more) co_return found_damaged(c->unread->info(), more.error());
    if (*more) continue;
    damaged_.reset();
    co_return outcome{.whole = std::move(c->unread)};
  }
  c->paused = leftovers_.loop.now();
  if (paused_.size() == paused_max) paused_.pop_front();
  paused_.push_back(c);
  co_return outcome{};
}

/// Null if no snapshot is new enough.
coro::task<std::shared_ptr<snapshot_checks::check>> snapshot_checks::begin(log_index at_least) {
  const auto fits = [at_least](const auto& c) { return c->unread->info().mark.index >= at_least; };
  if (const auto found = std::ranges::find_if(paused_, fits); found != paused_.end()) {
    std::shared_ptr<check> continued = std::move(*found);
    paused_.erase(found);
    co_return continued;
  }
  auto job = [place = place_, at_least]() -> std::unique_ptr<check> {
    auto first = storage::open_newest_snapshot(place.files, place.directory, place.group);
    if (!first || (*first)->info().mark.index < at_least) return nullptr;
    auto second = storage::snapshot_reader::open(place.files, (*first)->path());
    if (!second) return nullptr;
    return std::make_unique<check>(check{std::move(*first), std::move(*second), {}});
  };
  std::unique_ptr<check> opened = co_await coro::run_on(leftovers_.worker, leftovers_.loop, std::move(job));
  if (!opened) co_return nullptr;
  co_return leftovers_.shared(std::move(opened));
}

storage::result<snapshot_checks::outcome> snapshot_checks::found_damaged(const storage::snapshot_info& which,
                                                                         const storage::error& e) {
  const std::optional<storage::snapshot_info> before = std::exchange(damaged_, which);
  if (before != which)
    observer_.snapshot_failed(std::format("{}. A new snapshot replaces it. Check the disk", e.message()));
  if (before && before != which) return e;
  return outcome{.needs_another = true};
}

void snapshot_checks::drop_before(coro::time_point then) {
  std::erase_if(paused_, [then](const auto& c) { return c->paused < then; });
}

} // namespace quorumd::node
