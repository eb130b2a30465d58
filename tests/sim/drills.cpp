#include "tests/sim/drills.hpp"

#include "consensus/raft/quorum.hpp"
#include "consensus/storage/data_directory.hpp"
#include "daemon/node/group/group.hpp"

#include <array>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;
using etcd::json_post;
using etcd::text_client;

constexpr std::uint64_t drills_owner = 104; // the owner of their loop
constexpr int drills_in_a_run = 12;
constexpr coro::duration prompt_answer = 250ms;
constexpr const char* leader_header = "Grpc-Metadata-Hasleader: true\r\n";
constexpr const char* put_of_k = R"({"key":"aw==","value":"dg=="})";

} // namespace

drills::drills(scheduler& s, cluster& c, const plan& p, waiter until)
    : clock_(s)
    , cluster_(c)
    , plan_(p)
    , until_(std::move(until))
    , random_(s.random().fork(3900))
    , dialer_(s, c, drills_owner, host_of_line(0), 1) {}

void drills::run() {
  static constexpr std::array repeatable{&drills::lose_lease_in_queue, &drills::lose_majority,
                                         &drills::read_after_sleep, &drills::leave_half};
  // These change the cluster for good.
  static constexpr std::array last{&drills::list_much, &drills::lose_first_disk, &drills::stop_beside_corrupt};
  for (int n = 0; n <= drills_in_a_run; ++n) {
    settle();
    if (!cluster_.wrong().empty()) return;
    (this->*(n == drills_in_a_run ? random_.pick(last) : random_.pick(repeatable)))();
  }
}

/// A client that waits for a lock or an election hears that its own lease has ended, while the holder stays.
void drills::lose_lease_in_queue() {
  const std::string path = random_.coin() ? "lock/lock" : "election/campaign";
  const auto claim = [&](const std::string& lease) {
    return json_post(path, R"({"name":"bg==","lease":)" + lease + "}");
  };
  const auto revoke = [&](const std::string& lease) {
    ask(any_node(), json_post("lease/revoke", R"({"ID":)" + lease + "}"), "200 OK");
  };
  const std::string holder = grant();
  const std::string second = grant();
  ask(any_node(), claim(holder), "200 OK");
  const text_client waits(dialer_, any_node(), claim(second));
  rest(0ms, random_.coin() ? 5ms : 500ms);
  if (!waits.answer().empty()) cluster_.complain(path + " did not wait for the holder: " + waits.answer());
  revoke(second);
  expect(waits, R"("error")", path + ", whose lease has ended,");
  revoke(holder);
}

void drills::lose_majority() {
  const node_id alone = any_node();
  const std::vector<node_id> members = cluster_.members();
  ask(alone, json_post("kv/put", put_of_k, leader_header), "200 OK");
  const text_client watch(dialer_, alone, json_post("watch", R"({"create_request":{"key":"aw=="}})", leader_header));
  // Its body never ends.
  const text_client renewals(dialer_, alone,
                             std::string("POST /v3/lease/keepalive HTTP/1.1\r\nHost: localhost\r\n") + leader_header +
                                 "Transfer-Encoding: chunked\r\n\r\nA\r\n{\"ID\":999}\r\n");
  expect(watch, "created", "a watch");
  expect(renewals, "999", "a renewal");
  for (const node_id id : members)
    if (id != alone) cluster_.crash(id, random_.coin(), 1h, "a drill");
  rest(6 * plan_.election_timeout(), 10 * plan_.election_timeout());
  expect(watch, "no leader", "a watch that needs a leader");
  expect(renewals, "no leader", "a stream of renewals that needs a leader");
  ask_without_leader(alone);
  for (const node_id id : members)
    if (id != alone && cluster_.down(id)) cluster_.come_back(id);
}

void drills::ask_without_leader(node_id alone) {
  const std::string local = R"({"key":"aw==","serializable":true})";
  ask(alone, json_post("kv/put", put_of_k, leader_header), "no leader");
  ask(alone, json_post("kv/range", local, leader_header), "no leader");
  ask(alone, json_post("kv/range", local), "dg==");
  ask(alone, json_post("kv/txn", R"({"success":[{"request_range":)" + local + "}]}"), "dg==");
  const auto request = [](const std::string& line) { return line + " HTTP/1.1\r\nHost: localhost\r\n\r\n"; };
  ask(alone, request("GET /readyz"), "HTTP/1.1 503");
  ask(alone, request("GET http://localhost/health"), "HTTP/1.1 503");
  ask(alone, request("HEAD /health") + request("GET /livez"), "\r\n\r\nHTTP/1.1 200");
}

/// A list is complete though it is larger than every buffer: in both orders, and in a transaction.
void drills::list_much() {
  const std::string value(400'000, 'A');
  for (char last = 'a'; last <= 'z'; ++last)
    ask(any_node(), json_post("kv/put", R"({"value":")" + value + R"(","key":"bGl)" + last + "\"}"), "200 OK");
  const std::string range = R"({"key":"bA==","range_end":"bQ==")";
  for (const std::string& text :
       {json_post("kv/range", range + "}"), json_post("kv/range", range + R"(,"sort_order":2})"),
        json_post("kv/txn", R"({"success":[{"request_range":)" + range + "}}]}")}) {
    const text_client list(dialer_, any_node(), text);
    rest(3s, 3s);
    if (list.answer().size() < 26 * value.size() || !list.has(R"("count":"26")"))
      cluster_.complain("a list of 8 MB is incomplete: " + list.answer().substr(0, 300));
  }
}

/// The time that a machine slept counts for the age of its state.
void drills::read_after_sleep() {
  const node_id leader = cluster_.leader();
  const node_id sleeper = any_follower();
  const auto read = [&] {
    std::vector<node::read_request> batch(1);
    batch[0].to = {.sink = &read_};
    batch[0].range.key = "k";
    batch[0].max_age = 100ms;
    const coro::time_point now = cluster_.the_node(sleeper).the_keyspace().now();
    batch[0].arrival = {.received = now, .handed = now};
    batch[0].deadline = now + 5s;
    read_.at = {};
    cluster_.the_node(sleeper).the_group().submit(batch);
    until_([&] { return read_.at != revision(); }, 7s);
    return read_.at;
  };
  const revision before = read();
  cluster_.sleep(sleeper, random_.between(coro::duration(400ms), coro::duration(2s)));
  ask(leader, json_post("kv/put", put_of_k), "200 OK");
  until_([&] { return !cluster_.paused(sleeper); }, 3s);
  if (read() <= before) cluster_.complain(name_of(sleeper) + " slept, and then a read exceeds its maximum age");
}

/// One of two voters is no majority.
void drills::leave_half() {
  const node_id away = any_follower();
  const node_id other(6 - cluster_.leader().value() - away.value());
  cluster_.crash(away, random_.coin(), 4s, "a drill");
  rest(2s, 3s);
  if (change(client::member_action::remove, other) != node::request_errc::refused)
    cluster_.complain("a change was not refused, though only half of the remaining voters run");
}

/// The acknowledgements of a newcomer's first disk do not count for its second one.
void drills::lose_first_disk() {
  const node_id fourth(4);
  const raft::core& leader = cluster_.the_node(cluster_.leader()).the_raft().core();
  if (change(client::member_action::add, fourth) != node::request_errc::none)
    return cluster_.complain("a member cannot be added");
  join(fourth);
  const auto acknowledged = [&](const raft::peer_progress& p) { return p.id == fourth && p.match != log_index(); };
  until_([&] { return std::ranges::any_of(leader.progress(), acknowledged); }, 5s);
  if (cluster_.the_node(cluster_.leader()).the_keyspace().state().members().recorded(fourth)) return; // too late
  cluster_.expel(fourth, "a drill");
  join(fourth);
  if (!until_([&] { return raft::is_voter(leader.members(), fourth) && cluster_.why_not_settled().empty(); }, 5s))
    cluster_.complain("a newcomer with a second disk does not get the log and a vote");
}

node::request_errc drills::change(client::member_action action, node_id who) {
  const bool adds = action == client::member_action::add;
  const client::member_change c{
      .action = action,
      .members = {{.name = name_of(who), .address = adds ? address_of(who) : "", .new_name = {}}},
      .promote = adds};
  const auto answer = std::make_shared<std::optional<node::request_errc>>();
  cluster_.the_node(cluster_.leader()).call([=](node::keyspace& space) {
    space.cluster().administration().members->change(c, node::at_follower::forward, {}, space.now() + 500ms,
                                                     [=](const node::member_answer& a) { *answer = a.error; });
  });
  until_([&] { return answer->has_value(); }, 1s);
  return answer->value_or(node::request_errc::unknown);
}

void drills::join(node_id who) {
  if (!until_([&] { return cluster_.down(who); }, 5s)) return cluster_.complain("a crashed node does not end");
  cluster_.join(who, node::introduction_from(cluster_.the_node(cluster_.leader()).the_keyspace().cluster().members()));
}

/// A leader that stops finds the sound follower, though it has not heard that the other one is corrupt.
void drills::stop_beside_corrupt() {
  const node_id leader = cluster_.leader();
  const node_id odd = any_follower();
  const node_id sound(6 - leader.value() - odd.value());
  cluster_.crash(odd, false, 1h, "it turns corrupt");
  if (!until_([&] { return cluster_.down(odd); }, 5s)) return cluster_.complain("a crashed node does not end");
  if (!storage::write_corruption_marker(cluster_.disk(odd).memory(), "/data", "a drill"))
    return cluster_.complain("a drill cannot mark a member as corrupt");
  cluster_.come_back(odd);
  settle();
  if (!cluster_.wrong().empty()) return;
  cluster_.stop(leader, 10s, 1h);
  if (!until_([&] { return cluster_.leader() == sound; }, 3s))
    cluster_.complain(name_of(leader) + " stops, and the only sound follower does not take over");
}

void drills::settle() {
  if (!until_([&] { return cluster_.leader() && cluster_.why_not_settled().empty(); }, 10s))
    cluster_.complain("the cluster does not recover from a drill: " + cluster_.why_not_settled());
  rest(1s, 2s);
}

void drills::rest(coro::duration least, coro::duration most) {
  until_([] { return false; }, random_.between(least, most));
}

/// Returns the new lease's id.
std::string drills::grant() {
  cluster_.changes().leases().asked(++leases_, 3600s, clock_.now());
  std::string id = std::to_string(leases_);
  ask(any_node(), json_post("lease/grant", R"({"TTL":3600,"ID":)" + id + "}"), "200 OK");
  return id;
}

void drills::expect(const text_client& c, std::string_view part, const std::string& what) {
  if (!until_([&] { return c.has(part); }, prompt_answer))
    cluster_.complain(what + " did not get '" + std::string(part) + "' at once, but: " + c.answer());
}

void drills::ask(node_id at, const std::string& text, std::string_view part) {
  expect(text_client(dialer_, at, text), part, text.substr(0, text.find(" HTTP")) + " at " + name_of(at));
}

} // namespace quorumd::sim
