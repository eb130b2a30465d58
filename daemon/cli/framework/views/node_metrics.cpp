#include "daemon/cli/framework/views/node_metrics.hpp"

#include "coro/task_group.hpp"
#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/health/rows.hpp"

#include <algorithm>
#include <format>
#include <utility>

namespace quorumd::cli {
namespace {

using sights = boost::system::result<std::vector<node_sight>, client::call_error>;

} // namespace

fleet::fleet(command_context& s, std::string only)
    : session_(s)
    , only_(std::move(only)) {}

fleet::~fleet() = default;

/// A HotStuff member answers only its own operators.
void fleet::keep_reachable(std::vector<client::status_row>& rows) {
  if (health::hotstuff_in(rows) != nullptr)
    std::erase_if(rows, [](const client::status_row& r) { return !r.hotstuff; });
}

coro::task<void> fleet::stop() {
  for (auto& [address, client] : clients_) co_await client->stop();
  clients_.clear();
}

coro::task<sights> fleet::look() {
  auto rows = co_await ask_members(&session_);
  if (rows.has_error()) co_return rows.error();
  keep_reachable(*rows);

  std::vector<node_sight> all;
  for (const client::status_row& row : *rows)
    if (only_.empty() || row.name == only_) all.push_back({.row = row, .metrics = {}, .error = row.error});
  if (all.empty())
    co_return client::call_error(wire::request_errc::invalid, session_.client.endpoint(),
                                 std::format("the cluster has no member {}", shown(only_)));
  coro::task_group asking(session_.loop);
  for (node_sight& n : all)
    if (n.error.empty()) asking.spawn(ask(&n));
  co_await asking.join();
  co_return std::move(all);
}

coro::task<void> fleet::ask(node_sight* n) {
  if (n->row.of_keyspace && !(session_.client.uses_socket() && session_.client.node_name() == n->row.name)) {
    n->error = "only clients of the keyspace 'default' get this node's measurements";
    co_return;
  }
  member_answer got{.name = {}, .answer = client::call_error()};
  co_await ask_one(&n->row, client::metrics_request{}, &got);
  const client::call_result& answer = got.answer;
  if (answer.has_error()) {
    n->error = answer.error().message();
    co_return;
  }
  const auto* m = body_of<client::metrics_reply>(answer);
  if (m != nullptr && m->node == n->row.name)
    n->metrics = *m;
  else
    n->error = std::format("another node answered at {}", n->row.address);
}

coro::task<boost::system::result<std::vector<member_answer>, client::call_error>> fleet::ask_each(question q) {
  auto rows = co_await ask_members(&session_);
  if (rows.has_error()) co_return rows.error();
  keep_reachable(*rows);
  std::erase_if(*rows, [](const client::status_row& r) { return r.of_keyspace && r.witness; }); // it refuses tenants
  std::vector<member_answer> all;
  for (const client::status_row& row : *rows)
    all.push_back({row.name, client::call_error(wire::request_errc::none, "", row.error), row});
  coro::task_group asking(session_.loop);
  for (std::size_t i = 0; i < all.size(); ++i)
    if ((*rows)[i].error.empty()) asking.spawn(ask_one(&(*rows)[i], q, &all[i]));
  co_await asking.join();
  co_return std::move(all);
}

coro::task<void> fleet::ask_one(const client::status_row* row, question q, member_answer* into) {
  const coro::time_point deadline = session_.deadline();
  if (session_.client.uses_socket() && session_.client.node_name() != row->name) {
    client::client_body passed_on = client::member_question{row->id, q};
    into->answer = co_await session_.client.call(std::move(passed_on), deadline);
    const auto code = into->answer.has_error() ? into->answer.error().code() : wire::request_errc::none;
    // The member's port may still answer, for example if the two members have no connection.
    if (code != wire::request_errc::invalid && code != wire::request_errc::too_large) co_return;
  }
  client::client* const client = client_of(*row);
  if (client == nullptr) {
    into->answer = client::call_error(wire::request_errc::none, "", "its address for clients is not known");
    co_return;
  }
  client::client_body body = std::visit([](const auto& what) { return client::client_body(what); }, q);
  into->answer = co_await client->call(std::move(body), deadline);
}

client::client* fleet::client_of(const client::status_row& row) {
  if (session_.client.connected() && session_.client.node_name() == row.name) return &session_.client;
  const auto at = coro::parse_endpoint(row.address);
  if (!at || at->port == 0) return nullptr;
  auto& client = clients_[row.address];
  if (!client) {
    client::client_options o = session_.options;
    o.endpoints = {{*at, {}}};
    client = std::make_unique<client::client>(session_.loop, session_.network, session_.entropy, std::move(o));
  }
  return client.get();
}

metrics::histogram measured(const client::metrics_reply& now, const client::metrics_reply* earlier,
                            std::string_view name, std::string_view of) {
  const auto find = [&](const client::metrics_reply& m) -> const metrics::histogram* {
    const auto d = std::find_if(m.distributions.begin(), m.distributions.end(),
                                [&](const client::distribution& o) { return o.name == name && o.of == of; });
    return d == m.distributions.end() ? nullptr : &d->values;
  };
  const metrics::histogram* h = find(now);
  if (h == nullptr) return {};
  const metrics::histogram* before = earlier == nullptr ? nullptr : find(*earlier);
  return before == nullptr ? *h : h->since(*before);
}

std::uint64_t reading_of(const client::metrics_reply& now, std::string_view name, std::string_view of) {
  const auto r = std::find_if(now.readings.begin(), now.readings.end(),
                              [&](const client::reading& o) { return o.name == name && o.of == of; });
  return r == now.readings.end() ? 0 : r->value;
}

const client::metrics_reply* same_node(const std::vector<node_sight>& earlier, const node_sight& n) {
  const auto e = std::find_if(earlier.begin(), earlier.end(), [&](const auto& o) { return o.row.id == n.row.id; });
  if (e == earlier.end() || !e->metrics || !n.metrics || e->metrics->up > n.metrics->up) return nullptr;
  return &*e->metrics;
}

} // namespace quorumd::cli
