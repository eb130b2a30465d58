#include "daemon/kv/change_log.hpp"

#include "tests/sim/prng.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <string>
#include <vector>

namespace change_log_test {

using namespace quorumd;
using namespace quorumd::kv;

namespace {

/// A log beside a list that stores the revision and the sums of every change.
class log_and_list {
 public:
  explicit log_and_list(std::uint64_t seed)
      : random_(seed) {
    for (int n = 0; n < 20; ++n) records_.push_back(record::make(pages_, "key" + std::to_string(n)));
  }

  void change_some() {
    const std::uint64_t what = random_.below(4);
    for (std::uint64_t n = random_.below(random_.coin() ? 5 : 200); n > 0; --n) {
      if (what < 2) push();
      if (what == 2 && !list_.empty()) undo();
      if (what == 3 && !list_.empty()) forget();
    }
  }

  void compare() {
    REQUIRE(log_.size() == list_.size());
    REQUIRE(log_.total() == total());
    REQUIRE(log_.total_before(log_.size()) == total());
    REQUIRE(log_.first_from(now_.next()) == log_.size());
    for (int n = 0; n < 30 && !list_.empty(); ++n) {
      const std::size_t i = n == 0 ? 0 : random_.below(list_.size());
      const superseded before = i == 0 ? forgotten_ : list_[i - 1].sum;
      REQUIRE(&log_.of(i) == list_[i].of);
      REQUIRE(log_.at(i) == list_[i].at);
      REQUIRE(log_.total_before(i) == before);
      REQUIRE(log_.reaching(before.bytes + 1) == i);
      REQUIRE(log_.reaching(list_[i].sum.bytes) == i);
      const revision wanted = list_[i].at + random_.below(2);
      const auto found = std::ranges::lower_bound(list_, wanted, {}, &noted::at);
      REQUIRE(log_.first_from(wanted) == static_cast<std::size_t>(found - list_.begin()));
    }
  }

 private:
  struct noted {
    revision at;
    record* of;
    superseded sum;
  };

  [[nodiscard]] superseded total() const { return list_.empty() ? forgotten_ : list_.back().sum; }

  void push() {
    record& r = *records_[random_.below(records_.size())];
    const version& before = r.newest();
    if (before.mod == now_ || random_.coin()) now_ = now_.next();
    if (random_.below(40) == 0) now_ = now_ + (std::uint64_t{1} << random_.below(40));
    const std::string value(random_.below(200), 'v');
    version_parts parts{value, r.live() ? before.create() : now_, now_, 0, before.number() + 1, {}};
    if (r.live() && random_.below(4) == 0) parts = {.mod = now_};
    version::owner next = version::make(pages_, parts, version_hash(r.key(), parts));
    const superseded own = superseded::by(r.key(), before, *next, next->hash(r.key()));
    log_.push_back(now_, r, own, next->hash(r.key()));
    list_.push_back({now_, &r, total() + own});
    r.push(std::move(next));
  }

  void undo() {
    log_.pop_back();
    list_.back().of->pop_newest();
    list_.pop_back();
  }

  /// Frees versions as a compaction does.
  void forget() {
    record& r = *list_.front().of;
    while (r[0].mod < list_.front().at) r.pop_oldest();
    if (r[0].tombstone() && r.size() > 1) r.pop_oldest();
    forgotten_ = list_.front().sum;
    list_.pop_front();
    log_.pop_front();
  }

  sim::prng random_;
  page_heap pages_;
  std::vector<record::owner> records_;
  change_log log_;
  std::deque<noted> list_;
  superseded forgotten_;
  revision now_{2};
};

} // namespace

TEST_CASE("the log of changes knows each revision and sum, through gaps, undone changes and compactions") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    log_and_list both(seed);
    for (int phase = 0; phase < 60; ++phase) {
      both.change_some();
      both.compare();
    }
  }
}

} // namespace change_log_test
