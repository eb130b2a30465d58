#include "daemon/node/state/snapshots/state_load.hpp"

#include <format>
#include <memory>
#include <utility>
#include <vector>

namespace quorumd::node {

coro::task<std::optional<applier::state>> load_state(snapshot_transfer& published, kv::options store,
                                                     std::size_t slice_bytes, disposal place, coro::fatal_hook& fatal) {
  co_await place.loop.yield(); // the old state reaches the worker first
  storage::snapshot_reader& file = published.reread();
  const auto builder = place.shared(std::make_unique<state_builder>(kv::restoration(), store));
  std::vector<std::byte> ledger; // it came with the outline
  builder->keep_ledger(ledger);
  const auto step = [&]() -> storage::result<applier::state> {
    const storage::result<bool> more = builder->read_on(file, slice_bytes);
    if (!more) return more.error();
    return *more ? applier::state() : builder->finish();
  };
  storage::result<applier::state> state;
  while (state && !state->store) state = co_await coro::run_on(place.worker, place.loop, step);
  if (state) co_return std::move(*state);
  storage::error why = state.error();
  why.path = storage::parent_of(why.path); // the file was opened under its temporary name
  const bool is_corrupt = why.code == storage::error_code::corrupt;
  fatal.fatal(is_corrupt ? coro::fatal_cause::corruption : coro::fatal_cause::disk,
              std::format("the received snapshot cannot be read again: {}. Check the disk, and restart this member",
                          why.message()));
  co_return std::nullopt;
}

} // namespace quorumd::node
