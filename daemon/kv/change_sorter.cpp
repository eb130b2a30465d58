#include "daemon/kv/change_sorter.hpp"

#include <boost/sort/pdqsort/pdqsort.hpp>

#include <algorithm>
#include <cstddef>
#include <tuple>

namespace quorumd::kv {
namespace {

constexpr std::size_t sorted_run_max = 16'384;
constexpr auto changed_later = [](const auto& a, const auto& b) {
  return std::tie(a.at, a.sub) > std::tie(b.at, b.sub);
};

} // namespace

void change_sorter::add(const item& c) {
  unsorted_.push_back(c);
  if (unsorted_.size() == sorted_run_max) end_run();
}

void change_sorter::end_run() {
  // After an import, the changes are nearly sorted. That is a worst case of std::sort.
  boost::sort::pdqsort(unsorted_.rbegin(), unsorted_.rend(), changed_later);
  push_head(runs_.emplace_back(unsorted_.begin(), unsorted_.end()));
  unsorted_.clear();
}

void change_sorter::push_head(std::deque<item>& run) {
  heads_.push_back({run.front().at, run.front().sub, &run});
  std::ranges::push_heap(heads_, changed_later);
}

change_sorter::item change_sorter::take() {
  if (!unsorted_.empty()) end_run();
  std::ranges::pop_heap(heads_, changed_later);
  std::deque<item>& run = *heads_.back().run;
  heads_.pop_back();
  const item first = run.front();
  run.pop_front();
  if (!run.empty()) push_head(run);
  return first;
}

} // namespace quorumd::kv
