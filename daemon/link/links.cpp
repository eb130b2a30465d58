#include "daemon/link/links.hpp"

#include "daemon/link/follower.hpp"
#include "daemon/link/marks/copy_report.hpp"

#include <algorithm>

namespace quorumd::link {

links::links(const seams& s)
    : seams_(s)
    , changed_(s.loop)
    , tasks_(s.loop) {}

links::~links() = default;

void links::start() {
  tasks_.spawn(run());
}

void links::configure(options o) {
  options_ = std::move(o);
  changed_.set();
}

void links::set_leading(bool leads) {
  if (std::exchange(leads_, leads) != leads) changed_.set();
}

coro::task<void> links::stop() {
  stops_ = true;
  changed_.set();
  co_await tasks_.join();
}

std::vector<links::direction> links::directions() const {
  std::vector<direction> all;
  for (const std::string& prefix : options_.reads) all.emplace_back(prefix, true);
  for (const std::string& prefix : options_.writes) all.emplace_back(prefix, false);
  return all;
}

coro::task<void> links::run() {
  for (;;) {
    const std::vector<direction> wanted = leads_ && !stops_ ? directions() : std::vector<direction>();
    const auto unwanted = std::ranges::find_if(followers_, [&](const auto& f) {
      return running_with_ != options_.line || std::ranges::count(wanted, f.first) == 0;
    });
    if (unwanted != followers_.end()) {
      const std::unique_ptr<follower> ending = std::move(followers_.extract(unwanted).mapped());
      co_await ending->stop();
      continue;
    }
    if (stops_) co_return;
    running_with_ = options_.line;
    for (const direction& d : wanted)
      if (!followers_.contains(d)) followers_[d] = std::make_unique<follower>(seams_, running_with_, d.first, d.second);
    co_await changed_.wait();
  }
}

client::links_reply links::report(const kv::store& s, const moment& now, bool leaderless) const {
  client::links_reply out = report_copies(s, now);
  out.runs = !followers_.empty();
  for (const direction& d : directions()) {
    const auto running = followers_.find(d);
    auto row = std::ranges::find_if(out.rows, [&](const auto& r) { return direction(r.prefix, r.is_copy) == d; });
    if (row == out.rows.end())
      row = out.rows.insert(row, {.prefix = d.first, .is_copy = d.second, .note = "the link runs on the leader"});
    if (running != followers_.end()) running->second->describe(*row);
  }
  for (client::link_row& row : out.rows) {
    if (!leaderless) break;
    row.mode = client::link_mode::cut_off;
    row.note = "this member knows no leader";
  }
  std::ranges::sort(out.rows, {}, &client::link_row::prefix);
  return out;
}

} // namespace quorumd::link
