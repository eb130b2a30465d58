#include "daemon/cli/console/cluster_view.hpp"
#include "daemon/cli/console/gate.hpp"
#include "daemon/cli/console/key_tree_view.hpp"
#include "daemon/cli/console/page_files.hpp"
#include "daemon/cli/console/url_text.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <set>

// The parts of `quorumd console` that need no socket.
namespace quorumd::cli::console_test {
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

TEST_CASE("the parameters of a query are decoded") {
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

// The page asks nobody else and holds no markup for values to land in.
TEST_CASE("the page's files are whole, and use nothing that parses markup") {
  std::set<std::string_view> names;
  for (const page_file& f : page_files()) {
    names.insert(f.name);
    CHECK(!f.text.empty());
    CHECK(!f.type.empty());
    for (const char* never :
         {"innerHTML", "outerHTML", "insertAdjacentHTML", "document.write", "eval(", "new Function"})
      CHECK_MESSAGE(!f.text.contains(never), f.name << " has " << never);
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

} // namespace quorumd::cli::console_test
