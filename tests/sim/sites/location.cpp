#include "tests/sim/sites/location.hpp"

#include "daemon/kv/copy_limits.hpp"

#include <algorithm>
#include <utility>

namespace quorumd::sim {

using namespace std::chrono_literals;

location::location(cluster& c, std::string own, link::options links, std::deque<copied_prefix>& copies)
    : nodes(c)
    , prefix(std::move(own))
    , links_(std::move(links))
    , copies_(copies) {
  c.add_listener(*this);
  move_calendar(std::chrono::years(55) + std::chrono::milliseconds(random_.below(7'200'000)));
}

/// A link proves its user with a certificate. The admin socket stands for that.
std::vector<client::client_endpoint> location::endpoints() const {
  std::vector<client::client_endpoint> all;
  for (const node_id id : nodes.trusted())
    all.push_back({nodes.the_plan().load.users ? admin_endpoint_of(id) : client_endpoint_of(id), {}});
  return all;
}

void location::move_calendar(std::chrono::milliseconds by) {
  if (nodes.the_plan().charter) return; // its leases need calendars that are nearly right
  calendar_fell_ = calendar_fell_ || by < 0ms;
  calendar_ += by;
  for (const node_id id : nodes.ids()) clock_.set_calendar(id.value(), calendar_);
}

void location::starting(node_id id, process& p) {
  leads_[id] = false;
  p.have_links(links_, *this, runs_links_);
}

void location::run_links(bool yes) {
  runs_links_ = yes;
  for (const node_id id : nodes.ids()) update_links(id);
}

void location::update_links(node_id id) {
  if (nodes.up(id)) nodes.the_process(id).run_links(runs_links_, leads_[id]);
}

void location::role_changed(node_id id, raft::role now) {
  const bool leads = now == raft::role::leader;
  if (std::exchange(leads_[id], leads) == leads) return;
  // A link must do no harm if it runs on beside the next leader's.
  const bool lingers = !leads && random_.coin();
  const std::chrono::milliseconds delay(lingers ? random_.below(15'000) : 0);
  lingers_until_ = std::max(lingers_until_, clock_.now() + delay);
  clock_.after(delay, [this, id] { update_links(id); });
}

void location::applied(node_id id, const kv::store& store) {
  if (store.current() <= latest || (nodes.has_forgotten() && !runs_links_)) return;
  latest = store.current();
  for (copied_prefix& c : copies_) {
    if (&c.home == this) c.checker.home_is(store, clock_.now());
    if (&c.target == this) nodes.complain(c.checker.copy_is(store));
    if (&c.target == this) check_size(c.checker.prefix(), store);
  }
  check_ages(id);
}

/// One write may have been admitted before the limit was applied.
void location::check_size(const std::string& copied, const kv::store& store) {
  if (store.copies() == nullptr || !store.copies()->all().contains(copied)) return;
  const std::string end = kv::prefix_end(copied);
  const auto keys = store.range({.key = copied, .range_end = end});
  std::uint64_t bytes = 0;
  for (const kv::key_value_view& one : keys->kvs) bytes += one.key.size() + one.value.size() + kv::record_overhead;
  if (bytes != store.copies()->bytes_of(copied)) nodes.complain("the store has miscounted the copy of " + copied);
  const std::string key = kv::limit_key_of(copied);
  const auto limit = store.range({.key = key, .range_end = {}});
  copy_size& size = sizes_[copied];
  if (std::exchange(size.bytes, bytes) >= bytes || nodes.has_forgotten()) return;
  const bool is_beyond = !limit->kvs.empty() && bytes > std::stoull(std::string(limit->kvs.front().value));
  if (std::exchange(size.grew_beyond_limit, is_beyond) && is_beyond)
    nodes.complain("the copy of " + copied + " grows beyond its limit");
}

/// An age by the calendar is right only while nobody sets the calendar back.
void location::check_ages(node_id id) {
  if (!nodes.machine_of(id).runs() || !runs_links_) return;
  for (const client::link_row& row : nodes.the_process(id).links().rows) {
    if (row.by_calendar && calendar_fell_) continue;
    if (row.by_calendar && !row.age) nodes.complain("the mark of " + row.prefix + " has a time in the future");
    if (!row.age) continue;
    for (const copied_prefix& c : copies_)
      if (c.checker.prefix() == row.prefix && &(row.is_copy ? c.target : c.home) == this)
        nodes.complain(c.checker.check_age(row.revision, *row.age, clock_.now()));
  }
}

void location::check_ages() {
  for (const node_id id : nodes.trusted()) check_ages(id);
}

void location::mode_changed(const std::string& copied, client::link_mode now, const std::string& why) {
  clock_.trace().note(clock_.now(), "at " + prefix + ", " + copied + " is " + client::name_of(now) + ": " + why);
  if (why.contains("refuses to read") && !why.contains("revision"))
    nodes.complain("a sound cluster has refused a link: " + why);
  if (now != client::link_mode::good) return;
  for (const copied_prefix& c : copies_) {
    if (c.checker.prefix() != copied || (&c.home != this && &c.target != this)) continue;
    if (c.checker.mark() && c.checker.mark()->home_id.empty()) continue; // a link sees a reset only at its next write
    if (!c.checker.mark() && c.target.nodes.has_forgotten()) continue;
    const revision marked = c.checker.mark() ? c.checker.mark()->revision : revision();
    const std::string stale = c.checker.check_age(marked, 3 * links_.line.check_every, clock_.now());
    if (!stale.empty()) nodes.complain("the mode is good too early: " + stale);
  }
}

std::size_t location::good_links() const {
  const client::links_reply said = nodes.leader() ? nodes.the_process(nodes.leader()).links() : client::links_reply();
  return said.runs
             ? static_cast<std::size_t>(std::ranges::count(said.rows, client::link_mode::good, &client::link_row::mode))
             : 0;
}

} // namespace quorumd::sim
