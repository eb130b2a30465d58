#include "daemon/node/keyspace/accounts/read_barrier.hpp"

#include <utility>

namespace quorumd::node {

void read_barrier::add(work w, coro::time_point deadline, const reply_to& to) {
  waiting_.emplace(++last_id_, waiting{std::move(w), to});
  read_request any{
      .to = {.sink = this, .id = last_id_}, .deadline = deadline, .leader_by = deadline, .hold = {}, .range = {}};
  any.range.key = std::string_view("\0", 1);
  any.range.count_only = true;
  any.range.skip_count = true;
  any.needs_data = false;
  entry_.admit(std::move(any));
}

bool read_barrier::gone(const reply_to& to) const {
  const auto at = waiting_.find(to.id);
  return at == waiting_.end() || has_left(at->second.client);
}

void read_barrier::answered(const reply_to& to, request_errc why) {
  entry_.later([this, id = to.id, why] {
    if (why == request_errc::none || failure_ == failure::ends_earlier) return run_up_to(id, why);
    if (auto one = waiting_.extract(id)) one.mapped().what(why);
  });
}

void read_barrier::run_up_to(std::uint64_t id, request_errc why) {
  while (!waiting_.empty() && waiting_.begin()->first <= id) waiting_.extract(waiting_.begin()).mapped().what(why);
}

} // namespace quorumd::node
