#include "daemon/replication/link/shorter_values.hpp"

#include <algorithm>

namespace quorumd::link {

void shorter_values::suspect(const kv::key_value_view& at_source) {
  if (next_.empty() || at_source.mod_revision < oldest_change_) oldest_change_ = at_source.mod_revision;
  newest_creation_ = std::max(newest_creation_, at_source.create_revision);
  if (next_.empty()) next_ = at_source.key;
  end_.assign(at_source.key).push_back('\0');
}

void shorter_values::narrow(kv::range_request& r) const {
  r.key = next_;
  r.range_end = end_;
  r.min_mod_revision = oldest_change_;
  r.max_create_revision = newest_creation_;
}

void shorter_values::take(const page& of_source) {
  for (const kv::key_value_view& one : of_source.keys().kvs) values_.emplace_back(one.key, one.value);
  next_ = of_source.next();
}

coro::task<std::vector<shorter_values::pair>> shorter_values::compare(replica* copy) {
  std::vector<pair> shorter;
  if (values_.empty()) co_return shorter;
  const std::string end = values_.back().first + '\0';
  const client::range_read r{
      .request = {.key = values_.front().first, .range_end = end, .page_bytes_max = copy->limits().bytes_max}};
  const page held = co_await copy->read(r);
  const kv::key_values& all = held.keys().kvs;
  for (; !values_.empty() && (!held.keys().more || values_.front().first <= all.back().key); values_.pop_front()) {
    const std::string_view key = values_.front().first;
    const auto own = std::ranges::equal_range(all, key, {}, &kv::key_value_view::key);
    if (!own.empty() && values_.front().second.size() < own.front().value.size())
      shorter.push_back(std::move(values_.front()));
  }
  co_return shorter;
}

} // namespace quorumd::link
