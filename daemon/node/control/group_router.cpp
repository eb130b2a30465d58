#include "daemon/node/control/group_router.hpp"

#include "daemon/node/keyspace/accounts/operators.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>

namespace quorumd::node {
namespace {

using client::keyspace_action;

keyspaces_answer refused(std::string why) {
  return {.error = request_errc::refused, .text = std::move(why)};
}

keyspaces_answer failed(request_errc why) {
  return {.error = why, .text = describe(why)};
}

bool creates(keyspace_action a) {
  return a == keyspace_action::create || a == keyspace_action::reserve;
}

/// The action in the audit log; null for those that it does not have.
const char* audited_as(keyspace_action a) {
  if (creates(a)) return "keyspace create";
  if (a == keyspace_action::update) return "keyspace update";
  return a == keyspace_action::remove ? "keyspace delete" : nullptr;
}

/// Adds one group's answer. Each group has answered with its own first rows, so the first of all are among them.
void merge(keyspaces_answer& all, const keyspaces_answer& part, const client::keyspace_request& r) {
  if (all.error != request_errc::none) return;
  if (part.error != request_errc::none) {
    all = part;
    return;
  }
  std::vector<client::keyspace_row>& rows = all.reply.rows;
  rows.insert(rows.end(), part.reply.rows.begin(), part.reply.rows.end());
  const auto measure = [&r](const client::keyspace_row& row) -> std::uint64_t {
    return r.action == keyspace_action::largest   ? row.stored_bytes
           : r.action == keyspace_action::busiest ? row.recent_work
                                                  : 0;
  };
  std::ranges::sort(rows, [&](const auto& a, const auto& b) {
    return measure(a) != measure(b) ? measure(a) > measure(b) : a.record.name < b.record.name;
  });
  const bool lists = r.action == keyspace_action::list;
  const std::size_t most = lists ? client::keyspace_rows_max : std::min<std::size_t>(r.part, client::keyspace_rows_max);
  all.reply.more = lists && (all.reply.more || part.reply.more || rows.size() > most);
  all.reply.total += part.reply.total;
  rows.resize(std::min(rows.size(), most));
}

constexpr auto majority_timeout = std::chrono::seconds(4);

/// On the further group's loop.
void copy_there(keyspace& k, const client::snapshot_request& r, const snapshot_receiver& done) {
  if (r.handle != 0 || r.at_least || r.stale) return k.copy_snapshot(r, snapshot_format::own, done);
  when_current(k, k.now() + majority_timeout, [&k, r, done](request_errc failure) {
    if (failure != request_errc::none) return done(snapshot_answer(failure, describe(failure)));
    k.copy_snapshot(r, snapshot_format::own, done);
  });
}

/// On the group's loop.
void ship_when_current(keyspace& k, const client::log_request& r, const log_receiver& done) {
  when_current(k, k.now() + majority_timeout, [&k, r, done](request_errc failure) {
    if (failure != request_errc::none) return done({.error = failure, .text = describe(failure)});
    k.cluster().ship_log(r, done);
  });
}

} // namespace

void group_router::ask(const client::keyspace_request& r, const credentials_ref& by, coro::time_point deadline,
                       keyspaces_receiver done) {
  keyspace& first = context_.root;
  if (first.is_witness()) return done(refused("this member is a witness, and knows no keyspaces: ask another member"));
  if (is_unproven(first.store(), by)) return done(only_for_operators<keyspaces_answer>());
  if (const char* const action = audited_as(r.action))
    done = [&first, by, action, name = r.name, next = std::move(done)](const keyspaces_answer& a) {
      first.accounts().guard().audit(
          by, {.action = action, .object = name.substr(0, client::keyspace_name_max), .error = a.text});
      next(a);
    };
  job j{r, deadline, std::move(done)};
  if (r.action == keyspace_action::largest || r.action == keyspace_action::busiest) return gather(std::move(j));
  when_current(first, deadline, [this, j = std::move(j)](request_errc failure) {
    if (failure != request_errc::none) return j.done(failed(failure));
    carry_out(j);
  });
}

void group_router::carry_out(job j) {
  const client::keyspace_request& r = j.what;
  if (r.action == keyspace_action::list) return gather(std::move(j));
  if (const auto flaw = client::objection_to_keyspace_name(r.name)) return j.done(refused(flaw->message()));
  if (!creates(r.action) && r.action != keyspace_action::update) return pass_on(std::move(j));
  if (const auto flaw = client::objection_to(r.settings)) return j.done(refused(flaw->message()));
  if (!creates(r.action) || table_.listed().groups() != 0) return claims_.change(r, j.deadline, std::move(j.done));
  if (r.settings.certificates.empty()) return decide_groups(std::move(j));
  // The groups cannot be taken back, so a refusal must come first.
  claims_.check_members([this, j = std::move(j)](const keyspaces_answer& a) {
    if (a.error != request_errc::none) return j.done(a);
    if (context_.turn.admitted.is_closed()) return j.done(failed(request_errc::shutting_down));
    table_.listed().groups() == 0 ? decide_groups(j) : carry_out(j);
  });
}

void group_router::decide_groups(job j) {
  proposal decision = table_.listed().decide_groups(context_.arena, context_.options.groups);
  const coro::time_point deadline = j.deadline;
  writer_.store(std::move(decision), true, deadline, [this, j = std::move(j)](const keyspaces_answer& a) {
    if (table_.listed().groups() != 0) return carry_out(j); // by this request, or by another
    if (a.error == request_errc::none || a.error == request_errc::unknown)
      return j.done(failed(request_errc::not_applied));
    j.done(a);
  });
}

// --- the way to the groups ---

void group_router::gather(job j) {
  struct gathering {
    job its;
    std::size_t missing;
    keyspaces_answer sum{};
  };
  const std::size_t groups = std::max<std::size_t>(table_.listed().groups(), 1);
  const auto g = std::make_shared<gathering>(gathering{std::move(j), groups});
  const auto add = [g](const keyspaces_answer& part) {
    merge(g->sum, part, g->its.what);
    if (--g->missing == 0) g->its.done(g->sum);
  };
  for (std::size_t n = 1; n <= groups; ++n) pass_to(group_id(n), {g->its.what, g->its.deadline, add});
}

void group_router::pass_on(job j) {
  const group_id to = group_of_name(j.what.name, table_.listed().groups());
  pass_to(to, std::move(j));
}

void group_router::pass_to(group_id to, job j) {
  if (to == wire::first_group) return own_.ask(j.what, j.deadline, std::move(j.done));
  if (context_.turn.admitted.is_closed()) return j.done(failed(request_errc::shutting_down));
  if (j.deadline <= context_.turn.loop.now()) return j.done(failed(request_errc::no_quorum));
  group* const there = groups_.running(to);
  if (there == nullptr) return parked_.push_back({to, std::move(j)});
  there->call([this, there, its = std::make_shared<job>(std::move(j))](keyspace&) {
    there->keyspaces().the_catalog().ask(its->what, its->deadline, [this, its](const keyspaces_answer& a) {
      context_.later([done = std::exchange(its->done, nullptr), a] { done(a); });
    });
  });
}

void group_router::copy_group(const client::snapshot_request& r, snapshot_receiver done) {
  const std::uint16_t groups = context_.root.state().members().roster().groups.count;
  if (groups <= 1 || r.group == wire::first_group)
    return context_.root.copy_snapshot(r, snapshot_format::own, std::move(done));
  if (!r.group || r.group.value() > groups)
    return done(
        snapshot_answer(request_errc::refused,
                        "this cluster has several groups, and this client would save only one: use a later version"));
  if (context_.turn.admitted.is_closed())
    return done(snapshot_answer(request_errc::shutting_down, "the node is stopping"));
  group* const there = groups_.running(r.group);
  if (there == nullptr)
    return done(snapshot_answer(request_errc::overloaded, "this member is still catching up; ask another member"));
  const auto its = std::make_shared<snapshot_receiver>(std::move(done));
  const auto come_back = [this, its, groups](const snapshot_answer& a) {
    context_.later([done = std::exchange(*its, nullptr), groups, whole = a, bytes = std::string(a.reply.bytes),
                    note = std::string(a.reply.note)]() mutable {
      whole.reply.bytes = bytes;
      whole.reply.note = note;
      whole.reply.groups = groups;
      done(whole);
    });
  };
  there->call([r, come_back](keyspace& k) { copy_there(k, r, come_back); });
}

void group_router::ship_log(const client::log_request& r, log_receiver done) {
  if (context_.turn.admitted.is_closed())
    return done({.error = request_errc::shutting_down, .text = "the node is stopping"});
  if (r.group == wire::first_group) return ship_when_current(context_.root, r, done);
  keyspace& root = context_.root;
  const auto exists = [&root, id = r.group] {
    return id && id.value() <= root.state().members().roster().groups.count;
  };
  group* const there = exists() ? groups_.running(r.group) : nullptr;
  if (there == nullptr)
    return when_current(root, root.now() + majority_timeout, [exists, r, done = std::move(done)](request_errc failure) {
      if (failure != request_errc::none || exists() || !r.after)
        return done({.error = request_errc::no_quorum, .text = "this member does not run that group"});
      done({.reply = {.is = client::log_reply::verdict::diverged}});
    });
  const auto come_back = [this, its = std::make_shared<log_receiver>(std::move(done))](const log_answer& a) {
    context_.later([done = std::exchange(*its, nullptr), a] { done(a); });
  };
  there->call([r, come_back](keyspace& k) { ship_when_current(k, r, come_back); });
}

void group_router::maintain() {
  claims_.maintain();
  for (parked& p : std::exchange(parked_, {})) pass_to(p.to, std::move(p.its));
}

} // namespace quorumd::node
