#include "daemon/cli/console/cluster_view.hpp"
#include "daemon/cli/console/gate.hpp"
#include "daemon/cli/console/key_tree_view.hpp"
#include "daemon/cli/console/page_files.hpp"
#include "daemon/cli/console/url_text.hpp"
#include "daemon/cli/framework/troubles.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <set>

// The parts of `quorumd console` that need no socket.
namespace quorumd::cli {
namespace {

using namespace std::chrono_literals;

class counting_entropy final : public coro::entropy {
 public:
  std::uint64_t next() override { return ++last_; }

 private:
  std::uint64_t last_ = 0;
};

http_request request_for(std::string target, std::string host = "127.0.0.1:8080", std::string origin = {}) {
  return {
      .method = "GET", .target = std::move(target), .host = std::move(host), .origin = std::move(origin), .body = {}};
}

client::distribution timed(const char* name, std::chrono::nanoseconds each, std::uint64_t n, const char* of = "") {
  client::distribution d{.name = name, .of = of, .unit = client::metric_unit::nanoseconds, .values = {}};
  d.values.record(each, n);
  return d;
}

node_sight seen_member(std::uint64_t id, raft::role role, std::chrono::milliseconds up, std::uint64_t puts,
                       std::uint64_t reads) {
  node_sight n;
  n.row.id = node_id(id);
  n.row.name = "n" + std::to_string(id);
  n.row.role = role;
  n.row.accepting = true;
  n.metrics.emplace();
  n.metrics->node = n.row.name;
  n.metrics->up = up;
  n.metrics->distributions = {timed("put.propose", 100us, puts), timed("put.commit", 700us, puts),
                              timed("put.sync", 600us, puts),    timed("peer.acknowledged", 900us, puts, "n2"),
                              timed("put.apply", 50us, puts),    timed("put.whole", 850us, puts),
                              timed("read.whole", 80us, reads)};
  return n;
}

std::vector<std::string> entries_of(tree_walk& w) {
  std::vector<std::string> out;
  for (const tree_entry& e : w.entries()) out.push_back(e.key);
  return out;
}

std::vector<std::string> troubles_in(std::span<const client::status_row> rows) {
  std::vector<std::string> out;
  for (const trouble& t : troubles_of(rows)) out.push_back(t.title);
  return out;
}

} // namespace

// A web page elsewhere, a name that resolves to this machine, or another user of it: none of them gets an answer.
TEST_CASE("the console answers only who has its address") {
  counting_entropy e;
  const gate g(e);
  const std::string page = g.page_path();
  CHECK(page == "/00000000000000010000000000000002/");
  CHECK(g.judge(request_for(page)).status == 200);
  CHECK(g.judge(request_for(page)).path.empty());
  const http_request r = request_for(page + "api/tree?prefix=a%2F&from=b");
  CHECK(g.judge(r).path == "api/tree");
  CHECK(g.judge(r).query == "prefix=a%2F&from=b");
  CHECK(g.judge(request_for(page.substr(0, page.size() - 1))).status == 308);

  for (const char* target : {"/", "", "/api/cluster", "/00000000000000010000000000000003/", "/0000000000000001/", "//",
                             "*", "http://127.0.0.1:8080/", "/00000000000000010000000000000002x/"})
    CHECK_MESSAGE(g.judge(request_for(target)).status == 403, target);

  for (const char* host : {"localhost:9", "127.0.0.1", "[::1]:8080"})
    CHECK(g.judge(request_for(page, host)).status == 200);
  for (const char* host :
       {"", "evil.example", "127.0.0.1.evil.example:8080", "10.0.0.1:8080", "localhost.evil.example"})
    CHECK_MESSAGE(g.judge(request_for(page, host)).status == 421, host);

  CHECK(g.judge(request_for(page, "localhost:8080", "http://localhost:8080")).status == 200);
  for (const char* origin : {"http://evil.example", "null", "https://localhost:8080", "http://localhost:9090"})
    CHECK_MESSAGE(g.judge(request_for(page, "localhost:8080", origin)).status == 403, origin);
}

TEST_CASE("keys in addresses: every byte comes back") {
  std::string all;
  for (int b = 0; b < 256; ++b) all += static_cast<char>(b);
  CHECK(url_decoded(url_encoded(all)) == all);
  CHECK(url_encoded("a/b c") == "a%2Fb%20c");
  for (const char* wrong : {"%", "%1", "%zz", "%+1", "a%4"}) CHECK_MESSAGE(!url_decoded(wrong), wrong);
  const url_query q("key=a%3D1&n=12&empty=&bad=%x");
  CHECK(q.text("key") == "a=1");
  CHECK(q.text("empty") == "");
  CHECK(!q.text("bad"));
  CHECK(!q.text("ke"));
  CHECK(q.number("n") == 12);
  CHECK(!q.number("empty"));
  CHECK(!q.number("key"));
}

// A folder costs one step however many keys it has, and is named once.
TEST_CASE("a level of the tree") {
  tree_walk w("a/", {}, 4);
  CHECK(w.from() == "a/");
  w.take({"a/", "a/b", "a/c/1", "a/c/2", "a/c/3"}, true);
  CHECK(entries_of(w) == std::vector<std::string>{"a/", "a/b", "a/c/"});
  CHECK(w.entries()[2].folder);
  CHECK(!w.entries()[0].folder);
  CHECK(w.from() == "a/c0"); // behind the folder
  CHECK(!w.done());
  w.take({"a/d", "a/e"}, true);
  CHECK(w.done());
  CHECK(!w.ended());
  CHECK(entries_of(w).back() == "a/d");

  tree_walk rest("a/", w.from(), 4);
  rest.take({"a/e"}, false);
  CHECK(rest.ended());
  CHECK(entries_of(rest) == std::vector<std::string>{"a/e"});
}

TEST_CASE("the whole tree: keys that begin with a slash, and none at all") {
  tree_walk w({}, {}, 10);
  CHECK(w.from() == std::string(1, '\0'));
  w.take({"/registry/pods/a", "greeting"}, false);
  CHECK(entries_of(w) == std::vector<std::string>{"/", "greeting"});
  tree_walk none({}, {}, 10);
  none.take({}, false);
  CHECK(none.ended());
  CHECK(none.entries().empty());
}

// Where a read brings one large folder again and again, the next one asks for little.
TEST_CASE("reads of large folders become small") {
  tree_walk w({}, {}, 100);
  std::vector<std::string> keys;
  for (int i = 0; i < 100; ++i) keys.push_back("big/" + std::to_string(1000 + i));
  w.take({keys.begin(), keys.end()}, true);
  CHECK(w.limit() < 20);
  w.take({"c", "d"}, true);
  CHECK(w.limit() > 20);
}

// A put that a follower forwards is measured there as well. It counts once; reads count wherever they are answered.
TEST_CASE("traffic between two looks") {
  const std::vector<node_sight> before{seen_member(1, raft::role::leader, 10s, 1000, 10),
                                       seen_member(2, raft::role::follower, 10s, 500, 10)};
  const std::vector<node_sight> after{seen_member(1, raft::role::leader, 12s, 3000, 110),
                                      seen_member(2, raft::role::follower, 12s, 900, 310)};
  const traffic t = traffic_between(before, after);
  CHECK(t.known);
  CHECK(t.writes.per_second == doctest::Approx(1000));
  CHECK(t.reads.per_second == doctest::Approx(200));
  CHECK(t.writes.p99 >= 850'000);
  CHECK(t.reads.p50 < 90'000);
  CHECK(!traffic_between({}, after).known);
  CHECK(!traffic_between(after, before).known); // started anew
}

TEST_CASE("the stages of a put follow each other, and some run within the commit") {
  const node_sight now = seen_member(1, raft::role::leader, 12s, 3000, 0);
  const std::vector<put_stage> all = put_stages(*now.metrics, nullptr);
  const auto find = [&](std::string_view name) {
    return *std::find_if(all.begin(), all.end(), [&](const put_stage& s) { return s.name == name; });
  };
  CHECK(find("put.commit").from == doctest::Approx(100'000));
  CHECK(find("put.sync").from == find("put.commit").from);
  CHECK(find("peer.acknowledged").of == "n2");
  CHECK(find("peer.acknowledged").within);
  CHECK(find("put.apply").from == doctest::Approx(800'000));
  CHECK(all.back().name == "put.whole");
  CHECK(put_stages(*now.metrics, &*now.metrics).empty());
}

TEST_CASE("alarms say what to do, the worst first") {
  std::vector<client::status_row> rows;
  for (const node_sight& n :
       {seen_member(1, raft::role::leader, 1s, 0, 0), seen_member(2, raft::role::follower, 1s, 0, 0),
        seen_member(3, raft::role::follower, 1s, 0, 0)})
    rows.push_back(n.row);
  CHECK(troubles_in(rows).empty());
  rows[2].error = "unreachable";
  REQUIRE(troubles_in(rows) == std::vector<std::string>{"n3 does not answer"});
  CHECK(troubles_of(rows)[0].text.find("survives no further failure") != std::string::npos);
  CHECK(troubles_of(rows)[0].commands.back() == "quorumd member replace n3=HOST:PORT");
  rows[0].error = "unreachable";
  const auto lost = troubles_of(rows);
  CHECK(lost[0].title == "No leader");
  CHECK(lost[0].how == trouble::severity::stops);
  CHECK(lost[0].text.find("1 of 3 voters answers, and a leader needs 2") != std::string::npos);
  rows[0].error.clear();
  rows[1].corrupt = "its hash differs at index 7";
  CHECK(troubles_in(rows) == std::vector<std::string>{"n2 is corrupt", "n3 does not answer"});
}

TEST_CASE("the verdict does not count on a voter that lags") {
  std::vector<client::status_row> rows;
  for (std::uint64_t n = 1; n <= 3; ++n) {
    rows.push_back(seen_member(n, n == 1 ? raft::role::leader : raft::role::follower, 1s, 0, 0).row);
    rows.back().id = node_id(n);
    rows.back().commit = log_index(n == 3 ? 10 : 30);
  }
  rows[1].earlier_commit = log_index(20); // the leader has just started
  CHECK(verdict_of(rows).starts_with("degraded: n3 lags."));
  CHECK(verdict_of(rows).ends_with("cannot lose a voter"));
  SUBCASE("it is a learner") {
    rows[2].learner = true;
    CHECK(verdict_of(rows).starts_with("healthy"));
  }
  SUBCASE("the leader commits with a witness") {
    rows[0].sole_copy = rows[1].witness = true;
    CHECK(troubles_in(rows) == std::vector<std::string>{"Only n1 has the newest writes", "n3 lags"});
  }
  SUBCASE("a partition is the cause") {
    rows[0].unreached = {node_id(3)};
    rows[2].unreached = {node_id(1)};
    CHECK(troubles_in(rows) == std::vector<std::string>{"n1 and n3 cannot reach each other"});
  }
  SUBCASE("the other follower is down") {
    std::swap(rows[0].earlier_commit, rows[1].earlier_commit);
    rows[1].error = "unreachable";
    CHECK(verdict_of(rows).starts_with(
        "unavailable: n3 lags. Writes wait until it has caught up. 2 of 3 voters answer."));
    CHECK(troubles_of(rows).back().text == "unreachable.");
  }
  SUBCASE("the other follower is cut off from the leader") {
    rows[0].unreached = {node_id(2)};
    rows[1].unreached = {node_id(1)};
    CHECK(verdict_of(rows).starts_with("unavailable: n3 lags."));
    CHECK(verdict_of(rows).ends_with("links to the leader, and their disks."));
  }
  SUBCASE("it lags only in a further group") {
    rows[1].earlier_commit = {};
    for (client::status_row& r : rows)
      r.further = {
          {.leader = node_id(1), .term = term(1), .commit = r.commit, .applied = r.commit, .ready = r.name != "n3"}};
    rows[0].further[0].earlier_commit = log_index(20);
    CHECK(verdict_of(rows).starts_with("degraded: n3 lags in a group."));
    rows[2].witness = rows[2].further[0].ready = true; // a witness is always ready
    CHECK(verdict_of(rows).starts_with("degraded: n3 lags."));
    rows[1].error = "unreachable";
    CHECK(verdict_of(rows).starts_with("unavailable: n3 lags."));
  }
}

TEST_CASE("the verdict names the worst problem, and the failures that the cluster survives") {
  std::vector<client::status_row> rows;
  for (std::uint64_t n = 1; n <= 5; ++n)
    rows.push_back(seen_member(n, n == 1 ? raft::role::leader : raft::role::follower, 1s, 0, 0).row);
  rows[4].certificate_days = 29;
  CHECK(verdict_of(rows) == "healthy: the cluster survives the loss of 2 voters");
  auto three = std::vector(rows.begin(), rows.begin() + 3);
  three[1].id = node_id(2);
  three[2].id = node_id(3);
  three[1].unreached = {node_id(3)};
  CHECK(verdict_of(three).starts_with("healthy")); // n3 has just started
  SUBCASE("two followers cannot reach each other") {
    three[2].unreached = {node_id(2)};
    CHECK(verdict_of(three).starts_with("degraded: n2 and n3 cannot reach each other."));
  }
  SUBCASE("a disk is full") {
    three[2].accepting = false;
  }
  SUBCASE("the leader commits with a witness") {
    three[0].sole_copy = three[2].witness = true;
    CHECK(verdict_of(three).starts_with("degraded: Only n1 has the newest writes."));
  }
  CHECK(verdict_of(three).ends_with("cannot lose a voter"));
  CHECK(troubles_in(rows) == std::vector<std::string>{"Certificates expire soon"});
  rows[4].certificate_days = 0;
  CHECK(verdict_of(rows).starts_with("degraded: The certificate of n5 expires within a day"));
  rows[4].certificate_days = 30;
  CHECK(troubles_in(rows).empty());
  for (const std::size_t i : {2U, 3U, 4U}) rows[i].witness = true;
  CHECK(verdict_of(rows).ends_with("the loss of 1 voter")); // two members hold data
  rows[4].error = "unreachable";
  CHECK(verdict_of(rows) == "degraded: n5 does not answer. Start the member. If its machine or data is lost, replace "
                            "it. The cluster now survives the loss of 1 voter");
  rows[1].corrupt = "its hash differs";
  CHECK(verdict_of(rows).starts_with("degraded: n2 is corrupt, and 1 further problem."));
  CHECK(verdict_of(rows).ends_with("cannot lose a voter"));
  rows[2].error = rows[3].error = "unreachable"; // the leader has not stepped down yet
  CHECK(verdict_of(rows, "n2").starts_with("degraded"));
  CHECK(
      verdict_of(rows, "n1").starts_with("unavailable: No leader. Writes and linearizable reads wait. 2 of 5 voters"));
  rows[1].certificate_days = 0;
  CHECK(verdict_of(rows, "n1").find("'quorumd cert renew'. Otherwise: This is one") != std::string::npos);
  rows.resize(3);
  rows[0].error = "unreachable";
  rows[1].certificate_days = -1;
  rows[2].error.clear();
  CHECK(verdict_of(rows).find("The witness may know of writes") != std::string::npos);
}

// The page asks nobody else and holds no markup for values to land in.
TEST_CASE("the page's files are whole, and use nothing that parses markup") {
  std::set<std::string_view> names;
  for (const page_file& f : page_files()) {
    names.insert(f.name);
    CHECK(!f.text.empty());
    CHECK(!f.type.empty());
    for (const char* never :
         {"innerHTML", "outerHTML", "insertAdjacentHTML", "document.write", "eval(", "new Function"})
      CHECK_MESSAGE(f.text.find(never) == std::string_view::npos, f.name << " has " << never);
  }
  for (const char* needed : {"index.html", "console.css", "main.js"}) CHECK(names.count(needed) == 1);
  for (const page_file& f : page_files()) { // every import is there
    for (std::size_t at = f.text.find("from \"./"); at != std::string_view::npos;
         at = f.text.find("from \"./", at + 1)) {
      const std::string_view name = f.text.substr(at + 8, f.text.find('"', at + 8) - at - 8);
      CHECK_MESSAGE(names.count(name) == 1, name);
    }
  }
}

} // namespace quorumd::cli
