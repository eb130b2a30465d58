#include "daemon/node/tenants/catalog_desk.hpp"

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/validate_command.hpp"
#include "daemon/node/accounts/operators.hpp"
#include "daemon/node/tenants/tenant_stores.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <variant>
#include <vector>

namespace quorumd::node {
namespace {

using client::keyspace_action;
using client::keyspace_state;

constexpr const char* changed_meanwhile =
    "somebody else has changed the keyspace meanwhile. Nothing was changed: try again";

keyspaces_answer refusal(std::string why) {
  return {.error = request_errc::refused, .text = std::move(why)};
}

/// The action in the audit log; null for those that it does not have.
const char* audited_as(keyspace_action a) {
  if (a == keyspace_action::create || a == keyspace_action::reserve) return "keyspace create";
  if (a == keyspace_action::update) return "keyspace update";
  return a == keyspace_action::remove ? "keyspace delete" : nullptr;
}

template <class Measure>
std::vector<client::keyspace_row> highest(const tenant_table::by_name& all, std::size_t count, Measure measure) {
  std::vector<std::pair<std::uint64_t, tenant*>> ranked;
  for (const auto& [name, t] : all) ranked.emplace_back(measure(*t), t);
  const auto end =
      ranked.begin() + static_cast<std::ptrdiff_t>(std::min({count, ranked.size(), client::keyspace_rows_max}));
  std::partial_sort(ranked.begin(), end, ranked.end(), [](const auto& a, const auto& b) {
    return a.first != b.first ? a.first > b.first : a.second->keyspace_id() < b.second->keyspace_id();
  });
  std::vector<client::keyspace_row> rows;
  for (auto one = ranked.begin(); one != end; ++one) rows.push_back(one->second->row());
  return rows;
}

} // namespace

void catalog_desk::ask(const client::keyspace_request& r, const credentials_ref& by, coro::time_point deadline,
                       keyspaces_receiver done) {
  if (context_.of_default.is_witness()) return done({.error = request_errc::not_leader, .text = witness_refusal});
  if (is_unproven(context_.of_default.store(), by)) return done(refusal(only_for_operators));
  if (r.action == keyspace_action::largest || r.action == keyspace_action::busiest) return done({.reply = rows_for(r)});
  const auto go_on = [this, j = job{r, by, deadline, std::move(done)}](const verdict& v) {
    if (v.undecided != request_errc::none) return j.done({.error = v.undecided, .text = describe(v.undecided)});
    carry_out(j);
  };
  // A leader asks a majority too: it may have been replaced, and would then answer from a stale catalog.
  action_request current{.by = of_the_member(), .what = kv::action::see_cluster, .deadline = deadline, .to = {}};
  current.linearizable = true;
  context_.of_default.accounts().gate().judge(std::move(current), go_on);
}

client::keyspaces_reply catalog_desk::rows_for(const client::keyspace_request& r) const {
  const tenant_table::by_name& all = table_.all();
  client::keyspaces_reply reply{.total = all.size()};
  if (r.action == keyspace_action::largest) {
    reply.rows = highest(all, r.part, [](tenant& t) { return t.the_keyspace().store().stored_bytes(); });
  } else if (r.action == keyspace_action::busiest) {
    reply.rows = highest(all, r.part, [](tenant& t) { return t.recent_work(); });
  } else if (r.action == keyspace_action::list) {
    auto next = all.upper_bound(r.name);
    for (; next != all.end() && reply.rows.size() != client::keyspace_rows_max; ++next)
      reply.rows.push_back(next->second->row());
    reply.more = next != all.end();
  } else if (const auto found = all.find(r.name); found != all.end()) {
    reply.rows.push_back(found->second->row());
  }
  return reply;
}

void catalog_desk::carry_out(job j) {
  const client::keyspace_request& r = j.what;
  if (r.action == keyspace_action::list) return j.done({.reply = rows_for(r)});
  if (const std::string why = client::objection_to_keyspace_name(r.name); !why.empty()) return j.done(refusal(why));
  if (r.action == keyspace_action::create || r.action == keyspace_action::reserve) return create(std::move(j));
  const auto found = table_.listed().find(r.name);
  if (!found) return j.done(refusal("there is no keyspace " + r.name + ": 'quorumd keyspace list' shows all"));
  if (r.action == keyspace_action::show) return j.done({.reply = rows_for(r)});
  if (r.id != found->id && (r.id || r.action != keyspace_action::remove))
    return j.done(refusal("the keyspace " + r.name + " was deleted and created again meanwhile. Nothing was changed"));
  change(std::move(j), *found);
}

std::string catalog_desk::objection_to(const client::keyspace_request& r) const {
  if (std::string why = client::objection_to(r.settings); !why.empty()) return why;
  for (const std::string& name : r.settings.certificates)
    if (const std::string_view owner = table_.listed().owner_of(name); !owner.empty() && owner != r.name)
      return "the certificate " + name + " selects the keyspace " + std::string(owner) + " already";
  return {};
}

void catalog_desk::create(job j) {
  const client::keyspace_request& r = j.what;
  if (table_.all().contains(r.name)) return j.done(refusal("the keyspace " + r.name + " exists already"));
  if (table_.all().size() + writing_.size() >= client::keyspaces_max)
    return j.done(refusal("a cluster has at most " + std::to_string(client::keyspaces_max) + " keyspaces"));
  if (std::string why = objection_to(r); !why.empty()) return j.done(refusal(std::move(why)));
  const keyspace_state state = r.action == keyspace_action::create ? keyspace_state::ready : keyspace_state::loading;
  const client::keyspace_record record{.name = r.name, .settings = r.settings, .state = state};
  store(std::move(j), record);
}

void catalog_desk::change(job j, const item& found) {
  if (j.what.action == keyspace_action::remove) return store(std::move(j), std::nullopt);
  if (j.what.action == keyspace_action::update) return update(std::move(j), found);
  if (j.what.action == keyspace_action::load) return load(std::move(j), found);
  finish(std::move(j), found);
}

void catalog_desk::update(job j, const item& found) {
  if (found.record.state != keyspace_state::ready)
    return j.done(
        refusal("the keyspace " + j.what.name + " is not loaded yet. If nobody loads it any more, delete it"));
  if (found.record.settings != j.what.before) return j.done(refusal(changed_meanwhile));
  if (std::string why = objection_to(j.what); !why.empty()) return j.done(refusal(std::move(why)));
  client::keyspace_record record = found.record;
  record.settings = j.what.settings;
  store(std::move(j), record);
}

void catalog_desk::load(job j, const item& found) {
  if (found.record.state != keyspace_state::loading) return j.done(refusal("the keyspace takes no further parts"));
  const std::string key = part_key(j.what.part);
  const std::string bytes = std::move(j.what.bytes);
  const kv::command part = kv::put{.key = key, .value = bytes};
  if (!kv::validate(part, kv::widest_limits) || !kv::check_encodable(part))
    return j.done(refusal("the part is too large"));
  write_request w = write_for(std::move(j), kv::encode_command(context_.arena, part));
  w.bulk = true;
  tenant& t = *table_.get(found.id);
  context_.wake(t);
  t.the_keyspace().admit(std::move(w));
}

void catalog_desk::finish(job j, const item& found) {
  const applier& state = *context_.queues.find(found.id);
  client::keyspace_record record = found.record;
  if (record.state == keyspace_state::ready || !state.drained()) return j.done({.reply = rows_for(j.what)});
  if (record.state == keyspace_state::loading && state.store().keys() != j.what.part)
    return j.done(refusal("the keyspace has " + std::to_string(state.store().keys()) + " parts, not " +
                          std::to_string(j.what.part)));
  if (record.state == keyspace_state::building && state.index_offset() == 0)
    return j.done(refusal("the parts are no whole snapshot. Delete the keyspace, and load it again"));
  record.state = record.state == keyspace_state::loading ? keyspace_state::building : keyspace_state::ready;
  store(std::move(j), record);
}

// --- the way through the log ---

write_request catalog_desk::write_for(job j, proposal command) {
  const coro::time_point deadline = j.deadline;
  writing_.emplace(++last_id_, std::move(j));
  return {.to = {.sink = this, .id = last_id_},
          .deadline = deadline,
          .command = std::move(command),
          .level = kv::keyspace_level};
}

void catalog_desk::store(job j, const std::optional<client::keyspace_record>& to) {
  proposal command = table_.listed().change(context_.arena, j.what.name, to);
  write_request w = write_for(std::move(j), std::move(command));
  w.keyspace = kv::catalog_keyspace;
  w.grows = to.has_value();
  if (const auto no = context_.turn.admitted.objection_to(w)) return failed(w.to, no.why, no.detail);
  context_.turn.queues.expect(w.deadline);
  context_.log->submit(std::move(w));
}

void catalog_desk::wrote(const reply_to& to, const kv::result<kv::reply>& r) {
  if (!r) return ended(to.id, request_errc::refused, r.error().message());
  const auto* const t = std::get_if<kv::txn_reply>(&r->body);
  if (t != nullptr && !t->succeeded) return ended(to.id, request_errc::refused, changed_meanwhile);
  // The keyspaces follow the catalog after this call.
  context_.later([this, id = to.id] { ended(id, request_errc::none, {}); });
}

void catalog_desk::failed(const reply_to& to, request_errc why, std::string_view detail) {
  ended(to.id, why, detail.empty() ? describe(why) : std::string(detail));
}

void catalog_desk::ended(std::uint64_t id, request_errc why, std::string text) {
  const job j = std::move(writing_.extract(id).mapped());
  if (const char* const action = audited_as(j.what.action))
    context_.of_default.accounts().guard().audit(j.by, {.action = action, .object = j.what.name, .error = text});
  j.done({.error = why, .text = std::move(text), .reply = rows_for(j.what)});
}

} // namespace quorumd::node
