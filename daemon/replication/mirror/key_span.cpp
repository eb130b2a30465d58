#include "daemon/replication/mirror/key_span.hpp"

#include "daemon/kv/command.hpp"
#include "daemon/kv/version.hpp"

#include <algorithm>
#include <format>

namespace quorumd::mirror {

key_span::key_span(const side& s)
    : cluster_(s)
    , prefix_(s.prefix) {
  all_.set_key(prefix_.empty() ? std::string(1, '\0') : prefix_);
  all_.set_range_end(kv::prefix_end(prefix_));
  parts_.assign(1, all_);
  for (const std::string_view own : left_out) {
    if (!own.starts_with(prefix_)) continue;
    parts_.back().set_range_end(std::string(own));
    parts_.emplace_back(all_).set_key(kv::prefix_end(own));
  }
}

std::uint64_t key_span::identity() {
  if (cluster_.cluster() == 0) revision();
  return kv::hash_of_text(std::format("{} {}", cluster_.cluster(), prefix_));
}

std::int64_t key_span::revision(std::int64_t readable) {
  pb::RangeRequest r;
  r.set_key(all_.key());
  r.set_count_only(true);
  r.set_revision(readable);
  return cluster_.call<pb::RangeResponse>("KV/Range", r).header().revision();
}

bool key_span::is_readable(std::int64_t at) {
  return unless_compacted([&] { revision(at); });
}

std::int64_t key_span::count(const std::string& key, const std::string& end, std::int64_t at) {
  pb::RangeRequest r;
  r.set_key(key);
  r.set_range_end(end);
  r.set_count_only(true);
  r.set_revision(at);
  return cluster_.call<pb::RangeResponse>("KV/Range", r).count();
}

std::int64_t key_span::count(std::int64_t at) {
  std::int64_t keys = 0;
  for (const pb::RangeRequest& r : parts_) keys += count(r.key(), r.range_end(), at);
  return keys;
}

bool key_span::has_newer(std::int64_t since, std::int64_t at) {
  return std::any_of(parts_.begin(), parts_.end(), [&](pb::RangeRequest r) {
    r.set_min_mod_revision(since + 1);
    r.set_revision(at);
    r.set_keys_only(true);
    r.set_limit(1);
    return cluster_.call<pb::RangeResponse>("KV/Range", r).kvs_size() != 0;
  });
}

bool key_span::has_changed(std::int64_t since, std::int64_t at) {
  return since != at && (count(since) != count(at) || has_newer(since, at));
}

bool key_span::has_between(const std::string& first, const std::string& last, std::int64_t at) {
  return count(prefix_ + first, prefix_ + last, at) != 0;
}

/// Pages are large because etcd walks over all remaining keys for each one.
const pb::RangeResponse& page_reader::read(pb::RangeRequest range) {
  constexpr std::int64_t page_bytes = std::int64_t{8} * 1024 * 1024;
  page_ = {}; // a message keeps the capacity of each of its texts
  range.set_limit(limit_);
  grpc_status s;
  while (is_too_large(s = cluster_.attempt("KV/Range", range, page_)) && range.limit() > 1) range.set_limit(1);
  cluster_.check(s, page_.header());
  if (page_.kvs().empty()) return page_;
  const std::int64_t fitting = page_bytes * page_.kvs_size() / static_cast<std::int64_t>(page_.ByteSizeLong());
  limit_ = std::clamp<std::int64_t>(fitting, 1, std::min<std::int64_t>(8 * range.limit(), 50'000));
  return page_;
}

key_walk::key_walk(key_span& keys, std::int64_t at)
    : keys_(keys)
    , request_(keys.all())
    , pages_(keys.cluster()) {
  request_.set_revision(at);
  read_page();
  if (!done() && !keys_.has(pair().key())) next();
}

void key_walk::next() {
  do {
    ++at_;
    if (done() && pages_.page().more()) read_page();
  } while (!done() && !keys_.has(pair().key()));
}

void key_walk::read_page() {
  const pb::RangeResponse& page = pages_.read(request_);
  at_ = 0;
  if (!done()) request_.set_key(page.kvs().rbegin()->key() + '\0');
}

pair_walk::pair_walk(key_span& source, std::int64_t source_at, key_span& copy, std::int64_t copy_at)
    : wanted_(source, source_at)
    , there_(copy, copy_at) {}

int pair_walk::order() const {
  return wanted_.done() ? 1 : there_.done() ? -1 : wanted_.name().compare(there_.name());
}

void pair_walk::next() {
  if (order_ <= 0) wanted_.next();
  if (order_ >= 0) there_.next();
  order_ = order();
}

} // namespace quorumd::mirror
