#include "daemon/node/keyspace/tenants/catalog_office.hpp"

#include "daemon/node/keyspace/accounts/operators.hpp"

#include <algorithm>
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

} // namespace

void catalog_office::ask(const client::keyspace_request& r, const credentials_ref& by, coro::time_point deadline,
                         keyspaces_receiver done) {
  keyspace& first = context_.of_default;
  if (first.is_witness()) return done(refused("this member is a witness, and knows no keyspaces: ask another member"));
  if (is_unproven(first.store(), by)) return done(refused(only_for_operators));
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

void catalog_office::carry_out(job j) {
  const client::keyspace_request& r = j.what;
  if (r.action == keyspace_action::list) return gather(std::move(j));
  if (std::string why = client::objection_to_keyspace_name(r.name); !why.empty())
    return j.done(refused(std::move(why)));
  if (!creates(r.action) && r.action != keyspace_action::update) return pass_on(std::move(j));
  if (std::string why = client::objection_to(r.settings); !why.empty()) return j.done(refused(std::move(why)));
  if (!creates(r.action) || table_.listed().groups() != 0) return claims_.change(r, j.deadline, std::move(j.done));
  if (r.settings.certificates.empty()) return decide_groups(std::move(j));
  // The groups cannot be taken back, so a refusal must come first.
  claims_.check_members([this, j = std::move(j)](const keyspaces_answer& a) {
    if (a.error != request_errc::none) return j.done(a);
    if (context_.turn.admitted.is_closed()) return j.done(failed(request_errc::shutting_down));
    table_.listed().groups() == 0 ? decide_groups(j) : carry_out(j);
  });
}

void catalog_office::decide_groups(job j) {
  proposal decision = table_.listed().decide_groups(context_.arena, further_ ? context_.options.groups : 1);
  const coro::time_point deadline = j.deadline;
  writer_.store(std::move(decision), true, deadline, [this, j = std::move(j)](request_errc why, std::string text) {
    if (table_.listed().groups() != 0) return carry_out(j); // by this request, or by another
    if (why == request_errc::none || why == request_errc::unknown) return j.done(failed(request_errc::not_applied));
    j.done({.error = why, .text = std::move(text)});
  });
}

// --- the way to the groups ---

void catalog_office::gather(job j) {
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

void catalog_office::pass_on(job j) {
  const group_id group = group_of_name(j.what.name, table_.listed().groups());
  pass_to(group, std::move(j));
}

void catalog_office::pass_to(group_id group, job j) {
  if (group == wire::first_group) return own_.ask(j.what, j.deadline, std::move(j.done));
  if (context_.turn.admitted.is_closed()) return j.done(failed(request_errc::shutting_down));
  if (j.deadline <= context_.turn.loop.now()) return j.done(failed(request_errc::no_quorum));
  const auto its = std::make_shared<job>(std::move(j));
  const auto ask = [this, its](keyspace& k) {
    k.cluster().ask_keyspaces(its->what, of_the_member(), its->deadline, [this, its](const keyspaces_answer& a) {
      context_.later([done = std::exchange(its->done, nullptr), a] { done(a); });
    });
  };
  if (!further_ || !further_(group, ask)) parked_.push_back({group, std::move(*its)});
}

void catalog_office::maintain() {
  claims_.maintain();
  for (parked& p : std::exchange(parked_, {})) pass_to(p.group, std::move(p.its));
}

} // namespace quorumd::node
