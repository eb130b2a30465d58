#include "daemon/client/library/watch_positions.hpp"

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
  for (const auto& [at, watchers] : std::exchange(current_, {})) stale_[at] += watchers;
  if (stale_listed_.size() + listed_.size() > entries_max) stale_listed_.clear();
  for (const auto& [at, lists] : std::exchange(listed_, {})) stale_listed_[at] += lists;
  told_.clear();
  doubted_through_ = highest_replaced;
}

void watch_positions::add(counts& to, const place& p) {
  if (to.size() >= entries_max) to.clear();
  ++to[p];
}

bool watch_positions::take(counts& from, const place& p) {
  const auto found = from.find(p);
  if (found == from.end()) return false;
  if (--found->second == 0) from.erase(found);
  return true;
}

void watch_positions::listed(const v1::range& keys, std::int64_t next) {
  add(listed_, {hash_of_range(keys), next});
}

void watch_positions::moved(const v1::range& keys, std::int64_t from, std::int64_t next) {
  const std::size_t range = hash_of_range(keys);
  if (!take(current_, {range, from})) take(listed_, {range, from});
  add(current_, {range, next});
}

bool watch_positions::take_stale(const v1::range& keys, std::int64_t from) {
  if (restores_ == 0 || from == 0) return false;
  const place at{hash_of_range(keys), from};
  if (!take(stale_, at)) {
    if (current_.contains(at) || listed_.contains(at)) return false;
    if (!take(stale_listed_, at) && (from - 1 > doubted_through_ || told_.contains(at.first))) return false;
  }
  if (told_.size() >= entries_max) told_.clear();
  told_.insert(at.first);
  return true;
}

} // namespace quorumd::library
