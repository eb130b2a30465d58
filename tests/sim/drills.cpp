#include "tests/sim/drills.hpp"

#include "consensus/storage/data_directory.hpp"
#include "daemon/node/group.hpp"

#include <utility>

namespace quorumd::sim {
namespace {

using namespace std::chrono_literals;
using etcd::json_post;
using etcd::text_client;

constexpr std::uint64_t drills_owner = 104; // the owner of their loop
constexpr int drills_in_a_run = 8;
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
  for (int n = 0; n <= drills_in_a_run; ++n) {
    settle();
    if (!cluster_.wrong().empty()) return;
    if (n == drills_in_a_run)
      stop_beside_corrupt(); // last, because the member stays corrupt
    else if (random_.coin())
      lose_lease_in_queue();
    else
      lose_majority();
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
  ask(alone, json_post("kv/put", put_of_k, leader_header), "200 OK");
  const text_client watch(dialer_, alone, json_post("watch", R"({"create_request":{"key":"aw=="}})", leader_header));
  // Its body never ends.
  const text_client renewals(dialer_, alone,
                             std::string("POST /v3/lease/keepalive HTTP/1.1\r\nHost: localhost\r\n") + leader_header +
                                 "Transfer-Encoding: chunked\r\n\r\nA\r\n{\"ID\":999}\r\n");
  expect(watch, "created", "a watch");
  expect(renewals, "999", "a renewal");
  for (const node_id id : cluster_.ids())
    if (id != alone) cluster_.crash(id, random_.coin(), 1h, "a drill");
  rest(6 * plan_.election_timeout(), 10 * plan_.election_timeout());
  expect(watch, "no leader", "a watch that needs a leader");
  expect(renewals, "no leader", "a stream of renewals that needs a leader");
  ask_without_leader(alone);
  for (const node_id id : cluster_.ids())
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

/// A leader that stops finds the sound follower, though it has not heard that the other one is corrupt.
void drills::stop_beside_corrupt() {
  const node_id leader = cluster_.leader();
  const node_id odd((leader.value() + random_.below(2)) % 3 + 1);
  const node_id sound(6 - leader.value() - odd.value());
  cluster_.crash(odd, false, 1h, "it turns corrupt");
  if (!until_([&] { return cluster_.down(odd); }, 5s)) return cluster_.complain("a crashed node does not end");
  if (!storage::write_doubt(cluster_.disk(odd).memory(), "/data", "a drill"))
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
