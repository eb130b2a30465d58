#pragma once

#include <condition_variable>
#include <cstddef>
#include <mutex>
#include <span>
#include <thread>
#include <vector>

namespace quorumd::coro {

/// Passes items through three steps, with one thread for each slot. The caller's thread is the first. Blocks until the
/// end. No step may throw.
///
/// - `fetch(slot)` runs for one item at a time. False: there is no further item.
/// - `work(slot)` runs for several items at once.
/// - `finish(slot)` runs for one item at a time, in the order of fetch. False: later items are dropped.
template <class Slot, class Fetch, class Work, class Finish>
void run_pipeline(std::span<Slot> slots, Fetch fetch, Work work, Finish finish) {
  std::mutex fetching;
  std::size_t fetched = 0; // under `fetching`
  std::mutex finishing;
  std::condition_variable next_turn;
  std::size_t finished = 0; // under `finishing`
  bool continues = true;    // likewise

  const auto pass_one = [&](Slot& slot) {
    std::unique_lock first(fetching);
    if (!fetch(slot)) return false;
    const std::size_t turn = fetched++;
    first.unlock();
    work(slot);
    std::unique_lock last(finishing);
    next_turn.wait(last, [&] { return finished == turn; });
    continues = continues && finish(slot);
    ++finished;
    next_turn.notify_all();
    return continues;
  };
  const auto pass_all = [&](Slot* slot) {
    while (pass_one(*slot)) {
    }
  };
  std::vector<std::jthread> others;
  for (Slot& slot : slots.subspan(1)) others.emplace_back(pass_all, &slot);
  pass_all(&slots.front());
}

} // namespace quorumd::coro
