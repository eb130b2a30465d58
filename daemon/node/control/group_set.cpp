#include "daemon/node/control/group_set.hpp"

#include "consensus/types/invariant.hpp"

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <boost/asio/post.hpp>

namespace quorumd::node {
namespace {

coro::task<void> note_lag(further_group* g, coro::duration at_most, std::atomic<bool>* lags) {
  if (!co_await g->the_group().catch_up(at_most)) *lags = true;
}

} // namespace

void group_set::start() {
  if (closed_ || seams_.groups != 1) return;
  const std::shared_ptr<const roster> first = commons_.board.members();
  QUORUMD_INVARIANT(first->groups.count <= wire::groups_max, "a roster names no more groups than a node has slots");
  seams_.groups = first->groups.count;
  for (std::size_t n = 2; n <= first->groups.count; ++n) {
    const auto from = std::make_shared<recovered_replica>(std::move(recovered_[group_id(n)]));
    loop_of(n).post([this, n, first, from] {
      slot& s = slots_[n];
      QUORUMD_INVARIANT(!s.owner, "a member runs one replica of a group, so it votes once");
      s.owner = std::make_unique<further_group>(commons_, group_id(n), loop_of(n), *first, std::move(*from));
      s.owner->start();
      s.running = s.owner.get();
      seams_.network_loop.post([this, n, &g = s.owner->the_group()] {
        seams_.peers.attach(group_id(n), [&g](peer_event e) { g.deliver(std::move(e)); });
      });
    });
  }
  recovered_.clear();
}

coro::task<void> group_set::run_step(std::size_t number, const step* s) {
  co_await boost::asio::post(loop_of(number).get_executor(), coro::use_task); // the group's start may still be queued
  QUORUMD_INVARIANT(slots_[number].owner != nullptr, "a group has started before it catches up, drains or ends");
  co_await (*s)(*slots_[number].owner);
}

coro::task<void> group_set::visit(std::size_t number, const step* s) {
  auto there = run_step(number, s);
  co_await boost::asio::co_spawn(loop_of(number).get_executor(), std::move(there), coro::use_task);
}

coro::task<void> group_set::with_all(step s) {
  if (seams_.groups == 1) co_return;
  coro::task_group all(loop_of(1));
  for (std::size_t n = 2; n <= seams_.groups; ++n) all.spawn(visit(n, &s));
  co_await all.join();
}

coro::task<bool> group_set::catch_up(coro::duration at_most) {
  std::atomic<bool> lags = false;
  auto all = with_all([&](further_group& g) { return note_lag(&g, at_most, &lags); });
  co_await std::move(all);
  co_return !lags;
}

coro::task<void> group_set::drain(coro::duration at_most) {
  closed_ = true;
  return with_all([at_most](further_group& g) { return g.the_group().drain(at_most); });
}

coro::task<void> group_set::end() {
  return with_all([](further_group& g) { return g.end(); });
}

further_group* group_set::running(group_id id) const {
  return id.value() < slots_.size() ? slots_[id.value()].running.load() : nullptr;
}

std::string group_set::trouble() const {
  if (seams_.groups == 1) return {};
  group_board::standings all = commons_.board.groups();
  for (std::size_t n = 2; n <= seams_.groups; ++n) {
    const group_standing& s = all[group_id(n)];
    const std::string group = "group " + std::to_string(n);
    if (!s.corrupt.empty()) return "this member is corrupt in " + group;
    if (!s.ready) return s.leader ? "this member is catching up with " + group : group + " has no leader";
  }
  return {};
}

std::vector<group*> group_set::groups_on(const coro::loop& l) const {
  std::vector<group*> all;
  for (std::size_t n = 2; n <= seams_.groups; ++n)
    if (const further_group* const g = running(group_id(n)); g != nullptr && &loop_of(n) == &l)
      all.push_back(&g->the_group());
  return all;
}

// --- the directory ---

std::optional<keyspace_directory::listing> group_set::find(std::string_view name) const {
  const group_id id = group_of_name(name, seams_.groups);
  if (id == wire::first_group) return seams_.of_first.find(name);
  const further_group* const g = running(id);
  return g != nullptr ? g->the_group().keyspaces().find(name) : std::nullopt;
}

std::optional<std::string> group_set::keyspace_of_certificate(std::string_view name) const {
  auto claim = seams_.of_first.keyspace_of_certificate(name);
  if (!claim) return std::nullopt;
  const auto found = find(*claim);
  return found && std::ranges::count(found->settings.certificates, name) != 0 ? claim : std::string();
}

bool group_set::is_complete() const {
  for (std::size_t n = 2; n <= seams_.groups; ++n)
    if (const further_group* const g = running(group_id(n)); g == nullptr || !g->the_group().keyspaces().is_complete())
      return false;
  return true;
}

std::uint64_t group_set::changes() const {
  std::uint64_t sum = seams_.of_first.changes();
  for (std::size_t n = 2; n <= seams_.groups; ++n)
    if (const further_group* const g = running(group_id(n))) sum += g->the_group().keyspaces().changes();
  return sum;
}

} // namespace quorumd::node
