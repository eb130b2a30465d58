#include "tests/sim/keyspaces/member_operator.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::sim {

using namespace std::chrono_literals;

coro::task<client::call_result> member_operator::ask(client::client_body body) {
  co_await host_.loop().timers().sleep_for(20ms);
  client::client& c = host_.open("", admin_endpoint_of(random_.pick(world_.with_data())));
  client::call_result answer = co_await c.call(std::move(body), world_.clock().now() + 1s);
  co_await host_.close(&c);
  co_return answer;
}

coro::task<void> member_operator::add(node_id replaced) {
  keyspaces_member& m = world_.new_member();
  const node_id id(m.host());
  world_.note("the operator adds " + name_of(id) + (replaced ? " for " + name_of(replaced) : ""));
  client::member_change change{.action = replaced ? client::member_action::replace : client::member_action::add,
                               .members = {}};
  client::member_spec& spec = change.members.emplace_back();
  spec.name = name_of(replaced ? replaced : id);
  spec.address = address_of(id);
  if (replaced) spec.new_name = name_of(id);
  const client::join_request join{.name = name_of(id), .address = address_of(id)};
  for (;;) {
    co_await ask(change);
    const client::call_result told = co_await ask(join);
    if (!told) continue;
    m.join(node::introduction_from(std::get<client::members_reply>(told->reply.body)));
    break;
  }
  co_await await_vote(id);
}

coro::task<void> member_operator::await_vote(node_id id) {
  const auto votes = [id](const client::member_row& r) { return r.id == id && r.role == client::member_role::voter; };
  for (;;) {
    const client::call_result all = co_await ask(client::members_request());
    if (all && std::ranges::any_of(std::get<client::members_reply>(all->reply.body).rows, votes)) break;
  }
  world_.note(name_of(id) + " votes");
}

coro::task<void> member_operator::remove(node_id id) {
  world_.note("the operator removes " + name_of(id));
  world_.member(id).expect_removal();
  client::member_change change{.action = client::member_action::remove, .members = {}};
  change.members.emplace_back().name = name_of(id);
  for (;;) {
    const client::call_result answer = co_await ask(change);
    if (answer || answer.error().message().find(name_of(id) + " is no member") != std::string::npos) break;
  }
  world_.note(name_of(id) + " has left");
  world_.member(id).retire();
}

coro::task<void> member_operator::work(coro::time_point until) {
  const coro::duration pause_most = random_.pick(std::array<coro::duration, 2>{50ms, 3s});
  while (world_.clock().now() < until && world_.members().size() < 12) {
    co_await host_.loop().timers().sleep_for(random_.between(coro::duration(1ms), pause_most));
    const std::vector<node_id> all = world_.with_data();
    const node_id one = random_.pick(all);
    const bool has_witness = world_.the_plan().first_witness;
    if (all.size() > (has_witness ? 2 : 1) && random_.coin()) {
      co_await remove(one);
    } else if (all.size() >= 3 && !has_witness && random_.coin()) { // a witness may know what only the lost one has
      world_.member(one).retire();
      co_await add(one);
    } else if (all.size() < 5) {
      co_await add(node_id());
    }
  }
}

} // namespace quorumd::sim
