#include "tests/sim/usage/tenant_life.hpp"

#include "tests/sim/usage/channel.hpp"
#include "tests/sim/usage/route_settings.hpp"

#include <algorithm>
#include <vector>

namespace quorumd::sim {

using namespace std::chrono_literals;

coro::task<void> tenant_life::run(coro::time_point until) {
  if (random_.coin()) co_await pause(until);
  const kv::keyspace_id id = co_await create();
  co_await pause(until);
  const std::uint64_t fate = random_.below(3);
  if (fate == 0) co_await add_users();
  if (fate != 1) co_return;
  facts_.is_doomed = records_.history_of(id).doomed = true;
  const client::keyspace_request removal{.action = client::keyspace_action::remove, .name = name_, .id = id};
  co_await ask("", removal);
}

coro::task<void> tenant_life::pause(coro::time_point until) {
  const coro::duration left = std::max<coro::duration>(until - host_.clock().now(), 2ms);
  co_await host_.loop().timers().sleep_for(random_.between(1ms, left * 2 / 3));
}

coro::task<client::call_result> tenant_life::ask(std::string keyspace, client::client_body request) {
  client::client& c = host_.open(keyspace, admin_endpoint_of(random_.pick(host_.nodes().with_data())));
  client::call_result answer =
      co_await c.call(std::move(request), host_.clock().now() + call_timeout(host_.nodes().the_plan()));
  co_await host_.close(&c);
  if (answer) co_return answer;
  host_.note("the operator of " + name_ + " is told: " + answer.error().message());
  co_await host_.loop().timers().sleep_for(100ms);
  co_return answer;
}

coro::task<kv::keyspace_id> tenant_life::create() {
  facts_.is_requested = true;
  client::keyspace_request r{.name = name_, .settings = {.open = true, .certificates = {name_}}};
  for (bool creates = true;; creates = !creates) {
    r.action = creates ? client::keyspace_action::create : client::keyspace_action::show;
    const client::call_result answer = co_await ask("", r);
    if (!answer) continue;
    const auto& rows = std::get<client::keyspaces_reply>(answer->reply.body).rows;
    if (rows.empty()) continue;
    facts_.is_created = true;
    host_.note(name_ + " is created");
    co_return rows.front().id;
  }
}

coro::task<void> tenant_life::add_users() {
  std::vector<std::string> names{std::string(kv::root_name)};
  for (std::size_t n = 0; n != route_settings::tenants; ++n) names.push_back(route_settings::tenant_name(n));
  std::vector<kv::command> steps;
  for (const std::string& name : names) {
    steps.emplace_back(kv::auth_command{kv::add_user{name, "hash"}});
    steps.emplace_back(kv::auth_command{kv::grant_role{name, kv::root_name}});
  }
  steps.emplace_back(kv::auth_command{kv::enable_auth{}});
  for (std::size_t i = 0; i != steps.size();) {
    const client::call_result answer = co_await ask(name_, steps[i]);
    if (answer || answer.error().code() == wire::request_errc::store) ++i; // an earlier attempt has added the user
  }
  facts_.has_users = true;
  host_.note(name_ + " has users");
}

} // namespace quorumd::sim
