#include "daemon/archive/core/reporter.hpp"

#include "coro/utc.hpp"

#include <chrono>
#include <format>

namespace quorumd::archive {

namespace {

std::string text_of(duty work) {
  switch (work) {
  case duty::copying:
    return "copying the log";
  case duty::dating:
    return "dating the log";
  case duty::snapshots:
    return "storing a snapshot";
  case duty::retention:
    return "removing old objects";
  }
  return {};
}

} // namespace

void reporter::tell(duty work, const result<>& outcome, coro::time_point now, std::uint64_t archived_ms) {
  if (outcome) {
    if (failing_.erase(work) != 0) say(std::format("{} works again", text_of(work)));
    return;
  }
  ongoing_failure& f = failing_[work];
  f.text = std::format("{} fails, and is retried: {}", text_of(work), outcome.error().text);
  if (now < f.due) return;
  f.due = now + std::chrono::minutes(1);
  say(f.text + (archived_ms == 0 ? "" : std::format(". The last good time is {}", coro::utc_text(archived_ms))));
}

std::string reporter::failure_of(duty work) const {
  const auto found = failing_.find(work);
  return found == failing_.end() ? "" : found->second.text;
}

} // namespace quorumd::archive
