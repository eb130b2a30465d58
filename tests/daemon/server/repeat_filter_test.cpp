#include "daemon/telemetry/repeat_filter.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace repeat_filter_test {

using quorumd::telemetry::repeat_filter;
using namespace std::chrono_literals;

// For example, an emptied member is refused four times a second until somebody repairs it.
TEST_CASE("a lasting state is logged more and more rarely") {
  repeat_filter filter;
  const repeat_filter::time_point began{};
  std::vector<std::chrono::seconds> written;
  for (auto t = 0ms; t < 1h; t += 250ms)
    if (filter.admit("refused", "n2 was wiped", began + t))
      written.push_back(std::chrono::duration_cast<std::chrono::seconds>(t));
  REQUIRE(written.size() >= 6);
  CHECK(std::vector(written.begin(), written.begin() + 6) ==
        std::vector<std::chrono::seconds>{0s, 1s, 5s, 21s, 85s, 341s});
  CHECK(written.size() <= 12);
}

TEST_CASE("the next line has the number of omitted ones, and a state that returns counts as new") {
  repeat_filter filter;
  const repeat_filter::time_point began{};
  CHECK(filter.admit("accept", "no files", began) == 0u);
  for (int i = 1; i <= 99; ++i) CHECK_FALSE(filter.admit("accept", "no files", began + i * 10ms).has_value());
  CHECK(filter.admit("accept", "no files", began + 1s) == 99u);
  CHECK_FALSE(filter.admit("accept", "no files", began + 4s).has_value());
  CHECK(filter.admit("accept", "no files", began + 64s) == 1u);
  CHECK(filter.admit("accept", "no files", began + 65s) == 0u);
}

// Each subject has its own lines. An unknown client that invents subjects gets only a few lines a second.
TEST_CASE("many subjects are few lines") {
  repeat_filter filter;
  const repeat_filter::time_point began{};
  std::size_t admitted = 0;
  for (int i = 0; i < 10000; ++i)
    if (filter.admit("client", "nonsense " + std::to_string(i), began + std::chrono::microseconds(99 * i))) ++admitted;
  CHECK(admitted == repeat_filter::new_subjects_max);
  // Lines of another kind are still logged.
  CHECK(filter.admit("member", "n2 was wiped", began + 999ms) == 0u);
  CHECK(filter.admit("client", "nonsense", began + 2s) == 10000 - repeat_filter::new_subjects_max);
}

TEST_CASE("a stranger who invents subjects all the time gets three lines a minute") {
  repeat_filter filter;
  const repeat_filter::time_point began{};
  std::size_t admitted = 0;
  for (int i = 0; i < 36'000; ++i)
    if (filter.admit("client", "nonsense " + std::to_string(i), began + i * 100ms)) ++admitted;
  CHECK(admitted >= 3 * 60);
  CHECK(admitted <= 3 * 60 + 64);
}

} // namespace repeat_filter_test
