#include "daemon/node/common/requests/pending_table.hpp"

#include <utility>

namespace quorumd::node {

void pending_table::push(log_index index, quorumd::term term, const reply_to& to, coro::time_point deadline) {
  while (count_ != 0 && first_ + (count_ - 1) >= index) {
    fail_record(at(count_ - 1));
    --count_;
  }
  if (count_ == 0) first_ = index;
  while (first_ + count_ < index) { // entries that nobody waits for
    if (count_ == ring_.size()) grow();
    at(count_++) = record{};
  }
  if (count_ == ring_.size()) grow();
  at(count_++) = record{term, deadline, to};
  ++waiting_;
}

std::optional<pending_table::record> pending_table::take(log_index index) {
  if (index < first_ || index - first_ >= count_) return std::nullopt;
  const record r = std::exchange(at(index - first_), record{});
  while (count_ != 0 && !at(0).term) drop_front();
  if (!r.term) return std::nullopt;
  --waiting_;
  return r;
}

void pending_table::covered(log_index index) {
  while (count_ != 0 && first_ <= index) {
    fail_record(at(0));
    drop_front();
  }
}

void pending_table::expire(coro::time_point now) {
  for (std::size_t i = 0; i < count_; ++i)
    if (at(i).term && at(i).deadline <= now) fail_record(at(i));
}

void pending_table::end() {
  for (std::size_t i = 0; i < count_; ++i) fail_record(at(i));
  count_ = 0;
}

void pending_table::grow() {
  std::vector<record> larger(ring_.size() * 2);
  for (std::size_t i = 0; i < count_; ++i) larger[i] = at(i);
  ring_ = std::move(larger);
  head_ = 0;
}

void pending_table::drop_front() {
  head_ = (head_ + 1) & (ring_.size() - 1);
  --count_;
  first_ = first_.next();
}

void pending_table::fail_record(record& r) {
  if (!r.term) return;
  --waiting_;
  sinks_.write_failed(std::exchange(r, record{}).to, request_errc::unknown);
}

} // namespace quorumd::node
