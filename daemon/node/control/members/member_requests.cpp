#include "daemon/node/control/members/member_requests.hpp"

#include "consensus/types/overloaded.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/node/keyspace/accounts/operators.hpp"
#include "daemon/node/state/audit_events.hpp"

#include <utility>

namespace quorumd::node {

void member_requests::take(node_id from, const wire::relay_request& m) {
  const auto r = relay_.accept(from, m);
  if (!r) return;
  const coro::time_point deadline = loop_.now() + m.remaining;
  const relayed_receiver done = relay_.answer_to(from, m);
  const overloaded serve{
      [&](const client::member_change& c) {
        const auto by = kv::caller_in(c.by);
        const credentials_ref who = !by || !*by ? credentials_ref()
                                                : std::make_shared<const credentials>(credentials{
                                                      .how = by->how, .name = std::string(by->name), .token_at = {}});
        change_here(c, who, deadline, to_relay(done));
      },
      [&](const client::leader_transfer& t) { transfer_here(t, deadline, to_relay(done)); },
      [&](const client::join_request& j) { to_relay(done)(admin_.join(j)); },
      [&](const client::watchers_request& w) {
        done(client::watchers_reply{.ranges = operators_.watchers_of(w.key, client::watchers_named_max)});
      },
      [&](const client::links_request&) { done(reports_.links()); },
      [&](const client::clients_request& c) { reports_.survey(c, loop_, done); },
      [&](const client::metrics_request&) {
        if (!reports_.measure(loop_, done))
          done(client::client_error{.code = request_errc::overloaded, .text = describe(request_errc::overloaded)});
      }};
  std::visit(serve, *r);
}

bool member_requests::reaches(node_id member) const {
  return peers_.contains(member) && transport_.connected(member);
}

node_id member_requests::relaying_leader(at_follower how) const {
  if (how == at_follower::refuse) return {};
  return !soft_.leads() && reaches(soft_.leader) ? soft_.leader : node_id();
}

void member_requests::join_at_leader(const client::join_request& r, coro::time_point deadline, member_receiver done) {
  const node_id leader = relaying_leader(at_follower::forward);
  if (!leader || relay_.is_crowded()) return done(admin_.join(r));
  relay_.ask(leader, r, loop_.now(), deadline, from_relay(std::move(done)));
}

void member_requests::change(const client::member_change& c, at_follower how, const credentials_ref& by,
                             coro::time_point deadline, member_receiver done) {
  const node_id leader = relaying_leader(how);
  if (!leader) return change_here(c, by, deadline, std::move(done));
  client::member_change passed_on = c;
  passed_on.by = kv::principal_of(caller_of(by));
  relay_.ask(leader, passed_on, loop_.now(), deadline, from_relay(std::move(done)));
}

void member_requests::change_here(const client::member_change& c, const credentials_ref& by, coro::time_point deadline,
                                  member_receiver done) {
  // The leader decides. Other members change nothing, and their answer says so.
  if (!soft_.leads()) return admin_.change(c, deadline, std::move(done));
  const auto decided = [this, c, by, deadline, done = std::move(done)](const verdict& v) {
    if (v && is_unproven_among_tenants(state_.store(), by)) return done(only_for_operators<member_answer>());
    if (v) return admin_.change(c, deadline, with_audit(by, audit_of(c), done));
    if (!v.refusal) return done({.error = v.undecided, .text = describe(v.undecided), .reply = {}});
    done({.error = request_errc::denied, .text = v.refusal->message(), .reply = {}});
  };
  operators_.accounts().gate().judge({.by = by, .what = kv::action::change_cluster, .deadline = deadline}, decided);
}

void member_requests::transfer_leadership(const client::leader_transfer& t, at_follower how, const credentials_ref& by,
                                          coro::time_point deadline, member_receiver done) {
  done = with_audit(by, {.action = "leader transfer", .object = t.to}, std::move(done));
  if (is_unproven_among_tenants(state_.store(), by)) return done(only_for_operators<member_answer>());
  const node_id leader = relaying_leader(how);
  if (!leader) return transfer_here(t, deadline, std::move(done));
  relay_.ask(leader, t, loop_.now(), deadline, from_relay(std::move(done)));
}

void member_requests::transfer_here(const client::leader_transfer& t, coro::time_point deadline, member_receiver done) {
  admin_.transfer(t, deadline, gathering_.after_transfer(deadline, std::move(done)));
}

void member_requests::ask_member(const client::member_question& q, coro::time_point deadline, relayed_receiver done) {
  if (!reaches(q.member))
    return done(client::client_error{.code = request_errc::invalid, .text = "this node cannot ask that member"});
  const auto request = std::visit([](const auto& what) { return relayed_request(what); }, q.what);
  relay_.ask(q.member, request, loop_.now(), deadline, std::move(done));
}

/// Returns a receiver that also reports the outcome to the audit log.
member_receiver member_requests::with_audit(const credentials_ref& by, audit_record r, member_receiver done) {
  return [this, by, r = std::move(r), done = std::move(done)](const member_answer& a) mutable {
    if (a.error != request_errc::none) r.error = a.text.empty() ? std::string(describe(a.error)) : a.text_with_advice();
    if (a.error != request_errc::not_leader) operators_.accounts().guard().audit(by, r);
    done(a);
  };
}

} // namespace quorumd::node
