#include "daemon/node/hotstuff/snapshot_scrub.hpp"

#include "consensus/storage/snapshot_file.hpp"

#include <chrono>
#include <format>
#include <utility>

namespace quorumd::node {
namespace {

constexpr std::chrono::seconds scrub_every = std::chrono::hours(24);
/// Limits the reads that other members can cause.
constexpr std::chrono::seconds scrub_pause{5};
constexpr std::size_t scrub_slice_bytes = std::size_t{1024} * 1024;

} // namespace

void snapshot_scrub::maintain(hotstuff::block_height newest) {
  if (busy_ || is_damaged(newest) || turn_.loop.now() < checked_at_ + (is_wanted_ ? scrub_pause : scrub_every)) return;
  busy_ = true;
  is_wanted_ = false;
  turn_.tasks.spawn(run(newest));
}

coro::task<void> snapshot_scrub::run(hotstuff::block_height newest) {
  const snapshot_place& place = folder_.place;
  auto open = [&] { return storage::open_newest_snapshot(place.files, place.directory, place.group); };
  auto opened = co_await folder_.on_worker(std::move(open));
  storage::result<bool> more = opened ? storage::result<bool>(true) : opened.error();
  const auto file = opened ? folder_.leftovers.shared(std::move(*opened)) : nullptr;
  if (file && file->info().mark.index.value() < newest.value())
    more = storage::error(storage::error_code::not_found, place.directory, "the newest snapshot is missing");
  while (more && *more) {
    auto check = [&] { return file->check_on(scrub_slice_bytes); };
    more = co_await folder_.on_worker(std::move(check));
  }
  busy_ = false;
  checked_at_ = turn_.loop.now();
  if (more) co_return;
  damaged_ = newest;
  turn_.observer.snapshot_failed(
      std::format("{}. This member fetches the file again. Check the disk", more.error().message()));
}

} // namespace quorumd::node
