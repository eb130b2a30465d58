#include "daemon/library/watch_positions.hpp"

#include <boost/container_hash/hash.hpp>

namespace quorumd::library {
namespace {

std::size_t hash_of_range(const v1::range& keys) {
  std::size_t hash = boost::hash_value(keys.key);
  boost::hash_combine(hash, keys.end);
  return hash;
}

} // namespace

void watch_positions::follow(std::uint64_t restores, std::int64_t highest_replaced) {
  if (std::exchange(restores_, restores) == restores) return;
  if (stale_.size() + current_.size() > entries_max) stale_.clear();
  for (const auto& [at, watchers] : std::exchange(current_, {}))
    if (watchers != 0) stale_[at] += watchers;
  told_.clear();
  doubted_through_ = highest_replaced;
}

std::size_t& watch_positions::watchers_at(const place& p) {
  if (current_.size() >= entries_max) {
    std::erase_if(current_, [](const auto& entry) { return entry.second == 0; });
    if (current_.size() >= entries_max / 2) current_.clear();
  }
  return current_[p];
}

void watch_positions::listed(const v1::range& keys, std::int64_t next) {
  if (restores_ != 0) watchers_at({hash_of_range(keys), next});
}

void watch_positions::moved(const v1::range& keys, std::int64_t from, std::int64_t next) {
  const std::size_t range = hash_of_range(keys);
  if (const auto left = current_.find({range, from}); left != current_.end() && left->second-- <= 1)
    current_.erase(left);
  ++watchers_at({range, next});
}

bool watch_positions::take_stale(const v1::range& keys, std::int64_t from) {
  if (restores_ == 0 || from == 0) return false;
  const place at{hash_of_range(keys), from};
  if (const auto found = stale_.find(at); found != stale_.end()) {
    if (--found->second == 0) stale_.erase(found);
  } else if (from - 1 > doubted_through_ || current_.contains(at) || told_.contains(at.first)) {
    return false;
  }
  if (told_.size() >= entries_max) told_.clear();
  told_.insert(at.first);
  return true;
}

} // namespace quorumd::library
