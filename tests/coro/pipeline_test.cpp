#include "coro/pipeline.hpp"

#include <array>
#include <doctest/doctest.h>
#include <vector>

namespace quorumd::coro {

TEST_CASE("a pipeline finishes its items in order, and none after a refusal") {
  for (const int refused : {500, 5000}) {
    std::array<int, 4> slots{};
    int fetched = 0;
    std::vector<int> finished;
    const auto fetch = [&](int& slot) { return (slot = fetched++) < 1000; };
    const auto work = [](int& slot) {
      if (slot % 3 == 0) std::this_thread::yield();
      slot *= 2;
    };
    const auto finish = [&](const int& slot) { return finished.emplace_back(slot) != 2 * refused; };
    run_pipeline(std::span<int>(slots), fetch, work, finish);
    std::vector<int> expected;
    for (int i = 0; i != 1000 && i <= refused; ++i) expected.push_back(2 * i);
    CHECK(finished == expected);
  }
}

} // namespace quorumd::coro
