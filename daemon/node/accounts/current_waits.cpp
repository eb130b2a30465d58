#include "daemon/node/accounts/current_waits.hpp"

#include <utility>

namespace quorumd::node {

void current_waits::add(work w, coro::time_point by) {
  waiting_.push_back({++last_id_, std::move(w)});
  read_request any{.to = {.sink = this, .id = last_id_}, .deadline = by, .leader_by = by, .hold = {}, .range = {}};
  any.range.key = std::string_view("\0", 1);
  any.range.count_only = true;
  any.range.skip_count = true;
  any.needs_data = false;
  read_(std::move(any));
}

void current_waits::answered(const reply_to& to) {
  run_([this, id = to.id] { run_up_to(id); });
}

void current_waits::run_up_to(std::uint64_t id) {
  while (!waiting_.empty() && waiting_.front().id <= id) {
    const work next = std::move(waiting_.front().what);
    waiting_.pop_front();
    next();
  }
}

void current_waits::clear() {
  run_up_to(last_id_);
}

} // namespace quorumd::node
