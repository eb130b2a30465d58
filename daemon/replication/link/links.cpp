#include "daemon/replication/link/links.hpp"

#include "daemon/marks/copy_report.hpp"
#include "daemon/marks/fleet.hpp"
#include "daemon/replication/link/follower.hpp"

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

std::vector<direction> links::directions() const {
  std::vector<direction> all;
  for (const std::string& prefix : options_.reads) all.emplace_back(prefix, true);
  for (const std::string& prefix : options_.writes) all.emplace_back(prefix, false);
  return all;
}

std::vector<direction> links::wanted() const {
  constexpr unsigned surveys_to_stand_in = 2; // a new leader's link needs a moment
  std::vector<direction> all = directions();
  std::erase_if(all, [&](const direction& d) {
    return stops_ || (!leads_ && (!vacant_.contains(d) || vacant_.at(d) < surveys_to_stand_in));
  });
  return all;
}

bool links::works_here(const direction& d) const {
  return followers_.contains(d) && followers_.at(d)->works();
}

coro::task<void> links::run() {
  for (;;) {
    const std::vector<direction> mine = wanted();
    const bool ends_all = stops_ || running_with_ != options_.line || directions().empty();
    if (monitor_ && ends_all) {
      monitor_->task.cancel();
      co_await monitor_->task.join();
      co_await monitor_->own.stop();
      monitor_.reset();
      continue;
    }
    const auto unwanted = std::ranges::find_if(
        followers_, [&](const auto& f) { return ends_all || std::ranges::count(mine, f.first) == 0; });
    if (unwanted != followers_.end()) {
      const std::unique_ptr<follower> ending = std::move(followers_.extract(unwanted).mapped());
      co_await ending->stop();
      continue;
    }
    if (stops_) co_return;
    running_with_ = options_.line;
    for (const direction& d : mine)
      if (!followers_.contains(d))
        followers_[d] = std::make_unique<follower>(seams_, running_with_, d.first, d.second, reporter_);
    if (!monitor_ && !directions().empty()) {
      monitor_ = std::make_unique<monitor>(seams_, running_with_);
      monitor_->task.spawn(watch(&monitor_->own));
    }
    co_await changed_.wait();
  }
}

/// Polls, because no event tells this member that the link of another member has failed.
coro::task<void> links::watch(cluster_end* own) {
  for (;;) {
    co_await seams_.loop.timers().sleep_for(std::min(running_with_.check_every, line_options().check_every));
    try {
      co_await ask_others(own);
      if (!followers_.empty()) co_await tell_centre(own);
    } catch (const trouble&) { // an election must not end the links that this member stands in for
      survey_ = {};
    }
  }
}

coro::task<void> links::ask_others(cluster_end* own) {
  survey found;
  if (!leads_ || !std::ranges::all_of(directions(), [this](const direction& d) { return works_here(d); }))
    found = co_await survey::take(own);
  survey_ = std::move(found);
  std::map<direction, unsigned> vacant;
  for (const direction& d : directions()) {
    const survey::member* const runner = survey_.runner_of(d);
    if (!leads_ && (runner == nullptr || (works_here(d) && !runner->precedes))) vacant[d] = vacant_[d] + 1;
    if (const std::string why = survey_.leaders_trouble(d); works_here(d) && !why.empty())
      reporter_.failed(d.first, why, seams_.loop.now());
  }
  vacant_ = std::move(vacant);
  changed_.set();
}

coro::task<void> links::tell_centre(cluster_end* own) {
  const client::client_answer answer = co_await own->ask(client::links_request{}, "tell its links");
  std::vector all{own->expect<client::links_reply>(answer.reply.body)};
  if (!all.front().runs) co_return;
  for (const survey::member& m : survey_.others) all.push_back(m.links);
  std::vector<client::link_row> rows = merged(all).rows;
  std::erase_if(rows, [](const client::link_row& r) { return r.standby; });
  std::optional<client::site_row> due = reporter_.due(rows, options_, seams_.loop.now());
  if (!due) co_return;
  due->name = own->server().cluster_name;
  for (const auto& one : followers_)
    if (one.second->carry(*due)) break;
}

void links::describe(const direction& d, client::link_row& row) const {
  const survey::member* const runner = survey_.runner_of(d);
  row.standby = !followers_.contains(d) || (!works_here(d) && runner != nullptr);
  if (!followers_.contains(d)) return;
  followers_.at(d)->describe(row);
  row.is_stopped = row.is_stopped || (!row.standby && followers_.at(d)->is_refused());
  if (row.standby) row.mode = runner->row_of(d)->mode;
  if (row.note.empty()) row.note = survey_.leaders_trouble(d);
}

client::links_reply links::report(const kv::store& s, const moment& now, bool leaderless,
                                  std::uint64_t free_bytes) const {
  client::links_reply out = report_copies(s, now, free_bytes);
  add_sites(out, s, now);
  for (const direction& d : directions()) {
    auto row = std::ranges::find_if(out.rows, [&](const auto& r) { return direction(r.prefix, r.is_copy) == d; });
    if (row == out.rows.end())
      row = out.rows.insert(row, {.prefix = d.first, .is_copy = d.second, .note = "this member does not run the link"});
    describe(d, *row);
    out.runs = out.runs || !row->standby;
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
