#include "daemon/replication/link/mode_rule.hpp"

#include <algorithm>
#include <format>
#include <utility>

namespace quorumd::link {
namespace {

using client::link_mode;

constexpr std::chrono::seconds answer_in_time{1};
constexpr unsigned failures_to_cut_off = 3;
// In checks: the calm time before the mode is good, and the time within which its second end doubles that.
constexpr int calm_checks = 6;
constexpr int remembered_checks = 120;
constexpr unsigned doublings_max = 4;

} // namespace

void mode_rule::worsen(coro::time_point now, link_mode to, std::string why) {
  if (mode_ == link_mode::good) {
    const bool is_again = left_good_at_ && now - *left_good_at_ < remembered_checks * check_every_;
    doublings_ = is_again ? std::min(doublings_ + 1, doublings_max) : 0;
    left_good_at_ = now;
  }
  mode_ = std::min(mode_, to);
  why_ = std::move(why);
  calm_since_.reset();
}

void mode_rule::checked(coro::time_point now, coro::duration slowest, standing copy) {
  failures_ = 0;
  if (is_refused_) return;
  if (mode_ == link_mode::cut_off) {
    mode_ = link_mode::strained;
    why_ = "the connection works, but has not been stable for long";
  }
  if (slowest > answer_in_time) {
    const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(slowest).count();
    return worsen(now, link_mode::strained, std::format("an answer took {} ms", ms));
  }
  if (mode_ == link_mode::good) {
    if (copy == standing::behind) worsen(now, link_mode::strained, "the keys change faster than the copy follows");
    return;
  }
  if (!calm_since_) calm_since_ = now;
  if (now - *calm_since_ < (calm_checks << doublings_) * check_every_) return;
  const bool is_good = copy == standing::caught_up;
  mode_ = is_good ? link_mode::good : link_mode::strained;
  why_ = is_good ? "answers come in time, and the copy has caught up" : "the copy has not caught up";
}

void mode_rule::failed(coro::time_point now, std::string why) {
  worsen(now, ++failures_ >= failures_to_cut_off ? link_mode::cut_off : link_mode::strained, std::move(why));
}

void mode_rule::refused(coro::time_point now, std::string why) {
  is_refused_ = true;
  worsen(now, link_mode::cut_off, std::move(why));
}

} // namespace quorumd::link
