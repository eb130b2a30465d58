#include "daemon/node/keyspace/tenants/catalog_service.hpp"

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/validate_command.hpp"
#include "daemon/node/keyspace/accounts/operators.hpp"
#include "daemon/node/keyspace/tenants/tenant_stores.hpp"

#include <algorithm>
#include <cstddef>
#include <format>
#include <utility>
#include <vector>

namespace quorumd::node {
namespace {

using client::keyspace_action;
using client::keyspace_state;

keyspaces_answer refusal(std::string why) {
  return {.error = request_errc::refused, .text = std::move(why)};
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

void when_current(keyspace& root, coro::time_point deadline, std::function<void(request_errc)> then) {
  action_request current{.by = of_the_member(), .what = kv::action::see_cluster, .deadline = deadline, .to = {}};
  current.linearizable = true;
  root.accounts().gate().judge(std::move(current), [then = std::move(then)](const verdict& v) { then(v.undecided); });
}

void catalog_service::ask(const client::keyspace_request& r, coro::time_point deadline, keyspaces_receiver done) {
  if (r.action == keyspace_action::largest || r.action == keyspace_action::busiest) return done({.reply = rows_for(r)});
  when_current(context_.root, deadline, [this, j = job{r, deadline, std::move(done)}](request_errc failure) {
    if (failure != request_errc::none) return j.done({.error = failure, .text = describe(failure)});
    carry_out(j);
  });
}

client::keyspaces_reply catalog_service::rows_for(const client::keyspace_request& r) const {
  const tenant_table::by_name& all = table_.all();
  client::keyspaces_reply reply{.total = all.size()};
  if (r.action == keyspace_action::largest) {
    reply.rows = highest(all, r.part, [](tenant& t) { return t.the_keyspace().store().stored_bytes(); });
  } else if (r.action == keyspace_action::busiest) {
    reply.rows =
        highest(all, r.part, [](tenant& t) { return t.the_keyspace().activity().recent(t.the_keyspace().now()); });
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

void catalog_service::carry_out(job j) {
  const client::keyspace_request& r = j.what;
  if (r.action == keyspace_action::list) return j.done({.reply = rows_for(r)});

  if (r.action == keyspace_action::create || r.action == keyspace_action::reserve) return create(std::move(j));
  const auto found = table_.listed().find(r.name);
  if (!found)
    return j.done({.error = request_errc::refused,
                   .text = no_such_keyspace(r.name),
                   .detail = client::error_detail::no_such_keyspace});
  if (r.action == keyspace_action::show) return j.done({.reply = rows_for(r)});
  if (r.id != found->id && (r.id || r.action != keyspace_action::remove))
    return j.done(
        refusal(std::format("the keyspace {} was deleted and created again meanwhile. Nothing was changed", r.name)));
  change(std::move(j), *found);
}

void catalog_service::create(job j) {
  const client::keyspace_request& r = j.what;
  if (table_.all().contains(r.name)) return j.done(refusal(keyspace_exists(r.name)));
  if (table_.all().size() + writer_.under_way() >= client::keyspaces_max)
    return j.done(refusal(std::format("a group has at most {} keyspaces", client::keyspaces_max)));
  const keyspace_state state = r.action == keyspace_action::create ? keyspace_state::ready : keyspace_state::loading;
  const client::keyspace_record record{
      .name = r.name, .settings = r.settings, .state = state, .group = context_.host.group_number()};
  store(std::move(j), record);
}

void catalog_service::change(job j, const item& found) {
  if (j.what.action == keyspace_action::remove) return store(std::move(j), std::nullopt);
  if (j.what.action == keyspace_action::update) return update(std::move(j), found);
  if (j.what.action == keyspace_action::load) return load(std::move(j), found);
  finish(std::move(j), found);
}

void catalog_service::update(job j, const item& found) {
  if (found.record.state != keyspace_state::ready)
    return j.done(
        refusal(std::format("the keyspace {} is not loaded yet. If nobody loads it any more, delete it", j.what.name)));
  if (found.record.settings != j.what.before) return j.done(changed_meanwhile());

  client::keyspace_record record = found.record;
  record.settings = j.what.settings;
  store(std::move(j), record);
}

void catalog_service::load(job j, const item& found) {
  if (found.record.state != keyspace_state::loading) return j.done(refusal("the keyspace takes no further parts"));
  const std::string key = part_key(j.what.part);
  const std::string bytes = std::move(j.what.bytes);
  const kv::command part = kv::put{.key = key, .value = bytes};
  if (!kv::validate(part, kv::widest_limits) || !kv::check_encodable(part))
    return j.done(refusal("the part is too large"));
  const coro::time_point deadline = j.deadline;
  write_request w = writer_.write_for(kv::encode_command(context_.arena, part), deadline, answer_of(std::move(j)));
  w.bulk = true;
  tenant& t = *table_.get(found.id);
  context_.scheduler.wake(t.the_keyspace());
  t.the_keyspace().admit(std::move(w));
}

void catalog_service::finish(job j, const item& found) {
  const applier& state = *context_.queues.find(found.id);
  client::keyspace_record record = found.record;
  if (record.state == keyspace_state::ready || !state.drained()) return j.done({.reply = rows_for(j.what)});
  if (record.state == keyspace_state::loading && state.store().keys() != j.what.part)
    return j.done(refusal(std::format("the keyspace has {} parts, not {}", state.store().keys(), j.what.part)));
  if (record.state == keyspace_state::building && state.index_offset() == 0)
    return j.done(refusal("the parts are no whole snapshot. Delete the keyspace, and load it again"));
  record.state = record.state == keyspace_state::loading ? keyspace_state::building : keyspace_state::ready;
  store(std::move(j), record);
}

void catalog_service::store(job j, const std::optional<client::keyspace_record>& to) {
  proposal command = table_.listed().change(context_.arena, j.what.name, to);
  const coro::time_point deadline = j.deadline;
  writer_.store(std::move(command), to.has_value(), deadline, answer_of(std::move(j)));
}

catalog_writer::receiver catalog_service::answer_of(job j) const {
  return [this, j = std::move(j)](keyspaces_answer a) {
    a.reply = rows_for(j.what);
    j.done(a);
  };
}

} // namespace quorumd::node
