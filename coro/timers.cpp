#include "coro/timers.hpp"

#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/error.hpp>

namespace quorumd::coro {

timers::~timers() = default;

task<void> timers::sleep_until(time_point deadline) {
  return boost::asio::async_initiate<const use_task_t, void(boost::system::error_code)>(
      [this, deadline](waiting_task wake) {
        const key k{deadline, next_number_++};
        auto slot = boost::asio::get_associated_cancellation_slot(wake);
        if (slot.is_connected()) slot.assign([this, k](boost::asio::cancellation_type) { cancel(k); });
        add(k, std::move(wake));
      },
      use_task);
}

task<void> timers::alarm::wait() {
  return boost::asio::async_initiate<const use_task_t, void(boost::system::error_code)>(
      [this](waiting_task wake) {
        key_.second = timers_.next_number_++;
        auto slot = boost::asio::get_associated_cancellation_slot(wake);
        if (slot.is_connected()) slot.assign([this](boost::asio::cancellation_type) { timers_.cancel(key_); });
        timers_.add(key_, std::move(wake));
      },
      use_task);
}

void timers::alarm::set(time_point deadline) {
  if (deadline == key_.first) return;
  sleepers& all = timers_.sleepers_;
  const std::optional<time_point> before = timers_.earliest();
  auto node = all.extract(key_);
  key_.first = deadline;
  if (node.empty()) return; // no coroutine waits
  node.key() = key_;
  all.insert(std::move(node));
  const time_point earliest = all.begin()->first.first;
  if (timers_.driver_ == nullptr || earliest == before) return;
  if (earliest < before)
    timers_.driver_->arm(earliest);
  else
    timers_.driver_->postponed(earliest);
}

time_point timers::after(duration d) const {
  const time_point t = now();
  return d < time_point::max() - t ? t + d : time_point::max();
}

void timers::add(key k, waiting_task wake) {
  sleepers::iterator at;
  if (spare_.empty()) {
    at = sleepers_.try_emplace(k).first;
  } else {
    spare_.back().key() = k;
    at = sleepers_.insert(std::move(spare_.back())).position;
    spare_.pop_back();
  }
  at->second.emplace(std::move(wake));
  if (driver_ != nullptr && at == sleepers_.begin()) driver_->arm(k.first);
}

void timers::cancel(key k) {
  const auto found = sleepers_.find(k);
  if (found == sleepers_.end()) return;
  complete(found, boost::asio::error::operation_aborted);
  if (driver_ != nullptr && sleepers_.empty()) driver_->idle();
}

void timers::complete(sleepers::iterator sleeper, boost::system::error_code why) {
  auto node = sleepers_.extract(sleeper);
  const time_point deadline = node.key().first;
  waiting_task wake = std::move(*node.mapped());
  node.mapped().reset();
  spare_.push_back(std::move(node));
  ready_.post([this, deadline, w = std::move(wake), why]() mutable { this->wake(w, deadline, why); });
}

/// Resumes a sleeping coroutine, and measures how late it is.
void timers::wake(waiting_task& w, time_point deadline, boost::system::error_code why) {
  if (!why) lag_.record(now() - deadline);
  w(why);
}

std::size_t timers::fire_due() {
  const time_point t = now();
  std::size_t fired = 0;
  while (!sleepers_.empty() && sleepers_.begin()->first.first <= t) {
    complete(sleepers_.begin(), {});
    ++fired;
  }
  if (driver_ != nullptr && !sleepers_.empty()) driver_->arm(sleepers_.begin()->first.first);
  return fired;
}

} // namespace quorumd::coro
