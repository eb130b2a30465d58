#include "daemon/node/control/certificate_claims.hpp"

#include <algorithm>
#include <chrono>
#include <format>
#include <optional>
#include <string_view>

namespace quorumd::node {
namespace {

using client::keyspace_action;

constexpr auto release_time = std::chrono::seconds(2); // the request's own time may be up

bool lists_certificate(const client::keyspace_settings& s, const std::string& certificate) {
  return std::ranges::count(s.certificates, certificate) != 0;
}

bool is_listed(const keyspaces_answer& found, const std::string& certificate) {
  return !found.reply.rows.empty() && lists_certificate(found.reply.rows.front().record.settings, certificate);
}

keyspaces_answer objection_to(const std::vector<client::status_row>& members) {
  for (const client::status_row& r : members)
    if (!r.error.empty())
      return {.error = request_errc::refused,
              .text = std::format(
                  "{} does not answer. All members must run when a keyspace lists the first certificate", r.name)};
  return {};
}

} // namespace

void certificate_claims::change(const client::keyspace_request& r, coro::time_point deadline, keyspaces_receiver done) {
  const bool updates = r.action == keyspace_action::update;
  const job j = std::make_shared<order>(order{r, deadline, std::move(done)});
  for (const std::string& c : r.settings.certificates) {
    const std::string_view owner = table_.listed().owner_of(c);
    if (!updates || !lists_certificate(r.before, c) || owner != r.name) j->added.push_back(c);
    if (owner.empty()) j->unclaimed.push_back(c);
  }
  if (j->added.empty()) return send_(r, deadline, std::move(j->done));
  if (table_.has_claims()) return begin(j);
  await_members(j);
}

void certificate_claims::check_members(keyspaces_receiver then) {
  context_.root.cluster().collect_status(
      [then = std::move(then)](const std::vector<client::status_row>& rows) { then(objection_to(rows)); });
}

void certificate_claims::maintain() {
  for (const job& j : std::exchange(parked_, {})) await_members(j);
}

void certificate_claims::await_members(const job& j) {
  if (context_.turn.admitted.is_closed() || j->deadline <= context_.turn.loop.now())
    return j->done({.error = request_errc::not_applied, .text = "a member has not caught up"});
  const roster& members = context_.root.state().members().roster();
  const bool witnesses_can_know = members.groups.count != 0 || members.witnesses().empty();
  if (!j->known_from && witnesses_can_know) j->known_from = context_.queues.reached();
  context_.root.cluster().collect_status([this, j](const std::vector<client::status_row>& rows) {
    if (const keyspaces_answer a = objection_to(rows); a.error != request_errc::none) return j->done(a);
    const auto knows = [&j](const client::status_row& r) { return r.applied >= j->known_from; };
    if (j->known_from && std::ranges::all_of(rows, knows)) return begin(j);
    parked_.push_back(j);
  });
}

void certificate_claims::begin(const job& j) {
  const bool updates = j->what.action == keyspace_action::update;
  look_up(j->what.name, j, [this, j, updates](const keyspaces_answer& found) {
    if (found.error != request_errc::none) return j->done(found);
    if (found.reply.rows.empty() == updates)
      return j->done({.error = request_errc::refused,
                      .text = updates ? no_such_keyspace(j->what.name) : keyspace_exists(j->what.name)});
    claim(j, [this, j](const keyspaces_answer& claimed) {
      if (claimed.error == request_errc::none) return store_record(j);
      j->done(claimed);
    });
  });
}

void certificate_claims::look_up(const std::string& name, const job& j, keyspaces_receiver then) {
  send_({.action = keyspace_action::show, .name = name}, j->deadline,
        [then = std::move(then)](const keyspaces_answer& a) {
          then(a.detail == client::error_detail::no_such_keyspace ? keyspaces_answer() : a);
        });
}

/// The transaction is made first, so it fails if a claim changes while its owner is asked.
void certificate_claims::claim(const job& j, const keyspaces_receiver& then) {
  check(j, j->added, std::make_shared<proposal>(table_.listed().claim(context_.arena, j->what.name, j->added)), then);
}

void certificate_claims::check(const job& j, std::vector<std::string> unchecked, std::shared_ptr<proposal> claims,
                               const keyspaces_receiver& then) {
  std::erase_if(unchecked, [&](const std::string& c) {
    const std::string_view owner = table_.listed().owner_of(c);
    return owner.empty() || owner == j->what.name;
  });
  if (unchecked.empty())
    return writer_.store(std::move(*claims), true, j->deadline, [this, j, then](const keyspaces_answer& a) {
      if (a.detail == client::error_detail::changed_meanwhile && context_.turn.loop.now() < j->deadline)
        return claim(j, then);
      then(a);
    });
  const std::string certificate = std::move(unchecked.back());
  unchecked.pop_back();
  const std::string owner(table_.listed().owner_of(certificate));
  look_up(owner, j, [=, this](const keyspaces_answer& found) {
    if (found.error != request_errc::none) return then(found);
    if (!is_listed(found, certificate)) return check(j, unchecked, claims, then);
    then({.error = request_errc::refused,
          .text = std::format("the certificate {} selects the keyspace {} already", certificate, owner)});
  });
}

void certificate_claims::store_record(const job& j) {
  send_(j->what, j->deadline, [this, j](const keyspaces_answer& stored) {
    if (stored.error != request_errc::none && stored.error != request_errc::unknown) return release(j, stored);
    if (stored.error != request_errc::none || stored.reply.rows.empty()) return j->done(stored);
    claim(j, [this, j, stored](const keyspaces_answer& again) {
      if (again.error == request_errc::refused) return undo(j, stored.reply.rows.front(), again);
      if (again.error == request_errc::none) return j->done(stored);
      j->done({.error = request_errc::unknown, .text = describe(request_errc::unknown)});
    });
  });
}

/// A claim would keep the certificate out of `default`, although no keyspace has listed it.
void certificate_claims::release(const job& j, const keyspaces_answer& refusal) {
  std::erase_if(j->unclaimed, [&](const std::string& c) { return table_.listed().owner_of(c) != j->what.name; });
  if (j->unclaimed.empty()) return j->done(refusal);
  j->deadline = context_.turn.loop.now() + release_time;
  const auto claims = std::make_shared<proposal>(table_.listed().claim(context_.arena, std::nullopt, j->unclaimed));
  look_up(j->what.name, j, [this, j, claims, refusal](const keyspaces_answer& found) {
    const auto by_another_request = [&](const std::string& c) { return is_listed(found, c); };
    if (found.error != request_errc::none || std::ranges::any_of(j->unclaimed, by_another_request))
      return j->done(refusal);
    writer_.store(std::move(*claims), false, j->deadline, [j, refusal](const keyspaces_answer&) { j->done(refusal); });
  });
}

void certificate_claims::undo(const job& j, const client::keyspace_row& made, const keyspaces_answer& refusal) {
  const client::keyspace_request back{.action = j->what.action == keyspace_action::update ? keyspace_action::update
                                                                                          : keyspace_action::remove,
                                      .name = j->what.name,
                                      .id = made.id,
                                      .settings = j->what.before,
                                      .before = j->what.settings};
  send_(back, j->deadline, [this, j, refusal](const keyspaces_answer& undone) {
    if (undone.error == request_errc::none) return release(j, refusal);
    j->done(
        {.error = request_errc::unknown,
         .text = std::format("{}, and {} may list it too: see 'quorumd keyspace show'", refusal.text, j->what.name)});
  });
}

} // namespace quorumd::node
