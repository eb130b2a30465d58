#include "coro/run_queue.hpp"

namespace quorumd::coro {

void run_queue::resume(waiting_task t, boost::system::error_code why) {
  if (takes_more_ && posted_.load(std::memory_order_relaxed) == 0 && clock_.now() - began_ < pass_max)
    woken_.push_back({std::move(t), why});
  else
    post([w = std::move(t), why]() mutable { w(why); });
}

void run_queue::resume_from_socket(waiting_task t, boost::system::error_code why) {
  begin_pass(sleep_least);
  t(why);
  end_pass();
}

void run_queue::begin_pass(duration idle_least) {
  if (!has_passes_) return;
  began_ = clock_.now();
  takes_more_ = began_ - ended_ >= idle_least;
}

void run_queue::end_pass() {
  if (!has_passes_) return;
  for (std::size_t i = 0; !woken_.empty();) {
    woken next = std::move(woken_[i]);
    if (++i == woken_.size()) { // so that a long chain needs no memory
      woken_.clear();
      i = 0;
    }
    next.task(next.why);
  }
  takes_more_ = false;
  ended_ = clock_.now();
}

} // namespace quorumd::coro
