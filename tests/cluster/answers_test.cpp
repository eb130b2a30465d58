#include "tests/cluster/cluster.hpp"
#include "tests/support/noise.hpp"

#include <doctest/doctest.h>

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <memory>
#include <optional>

// The answers of the command line, and their delays, if members are silent, cut off or late.
namespace quorumd::testing::answers_test {
namespace {

using std::chrono::steady_clock;

/// A command in the background. The test decides when to read its output.
class background {
 public:
  background(cluster& c, std::vector<std::string> arguments)
      : errors_(c.folder() + "/background." + std::to_string(++count_) + ".err")
      , pipe_(errors_ + ".pipe") {
    REQUIRE(::mkfifo(pipe_.c_str(), 0600) == 0);
    in_ = ::open(pipe_.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    launch l;
    l.arguments = std::move(arguments);
    l.arguments.insert(l.arguments.begin(), quorumd_program());
    l.output = pipe_;
    l.errors = errors_;
    process_.emplace(l);
  }
  background(const background&) = delete;
  background& operator=(const background&) = delete;
  ~background() { ::close(in_); }

  /// Reads until this number of bytes has arrived.
  [[nodiscard]] bool read(std::size_t bytes, milliseconds at_most) {
    return eventually([&] { return take() && output_.size() >= bytes; }, at_most);
  }
  /// Reads the rest of the output until the command ends. Returns the exit code.
  [[nodiscard]] std::optional<int> end(milliseconds at_most) {
    std::optional<int> code;
    const auto ended = [&] {
      take();
      code = process_->wait(milliseconds(0));
      return code.has_value();
    };
    if (!eventually(ended, at_most)) return std::nullopt;
    take();
    return code;
  }
  [[nodiscard]] const std::string& output() const { return output_; }
  [[nodiscard]] std::string errors() const { return read_file(errors_); }

 private:
  bool take() {
    char piece[65536];
    for (ssize_t n = 0; (n = ::read(in_, piece, sizeof piece)) > 0;) {
      output_.append(piece, static_cast<std::size_t>(n));
      if (n < static_cast<ssize_t>(sizeof piece)) break;
    }
    return true;
  }

  static inline unsigned count_ = 0;
  std::string errors_;
  std::string pipe_;
  int in_ = -1;
  std::optional<process> process_;
  std::string output_;
};

std::string first_then_rest(const cluster& c, std::size_t first) {
  std::string all = c.endpoint(first);
  for (std::size_t i = 0; i < c.size(); ++i)
    if (i != first) all += "," + c.endpoint(i);
  return all;
}

/// Values so large that their export does not fit into a pipe and a page.
/// The values of different rounds have nothing in common, so each takes its full size.
std::vector<word> large_words(std::size_t count, std::size_t round = 0) {
  auto words = make_words(count);
  for (std::size_t i = 0; i != count; ++i)
    for (const char c : testing::noise(1000, round * count + i)) words[i].value += static_cast<char>('a' + (c & 15));
  return words;
}

} // namespace

// Two of three members are stopped. Two dozen puts through the third one find no leader and are never proposed. All of
// them get that answer, and none is unknown. Reads get it too.
TEST_CASE("without a quorum, the answer says that nothing was changed") {
  cluster c("answers_quorum");
  c.start_all();
  c.wait_all_healthy();
  const std::size_t alone = c.follower();
  for (std::size_t i = 0; i < c.size(); ++i)
    if (i != alone) c.pause(i);
  const auto leaderless = [&] {
    const auto row = c.status(alone);
    return row && !row->leader;
  };
  REQUIRE(eventually(leaderless, seconds(10)));
  std::vector<std::unique_ptr<background>> puts;
  for (int i = 0; i < 24; ++i)
    puts.push_back(
        std::make_unique<background>(c, std::vector<std::string>{"put", "key" + std::to_string(i), "v", "--timeout",
                                                                 "3s", "--endpoint", c.endpoint(alone)}));
  for (const auto& p : puts) {
    REQUIRE(p->end(seconds(20)) == 2);
    CHECK_MESSAGE(p->errors().contains("no quorum"), p->errors());
    CHECK(!p->errors().contains("unknown"));
  }
  const command_result got = c.run({"get", "key", "--timeout", "1s", "--endpoint", c.endpoint(alone)});
  REQUIRE(got.code == 2);
  REQUIRE_MESSAGE(got.errors.contains("no quorum"), got.errors);
  for (std::size_t i = 0; i < c.size(); ++i)
    if (i != alone) c.resume(i);
  c.wait_all_healthy();
  REQUIRE(c.anywhere({"get", "key", "--prefix"}).output.empty());
}

// The first endpoint is a stopped member. The command moves to the next one after a fraction of its time.
TEST_CASE("a silent member that is listed first costs a fraction of the time") {
  cluster c("answers_silent");
  c.start_all();
  c.wait_all_healthy();
  const std::size_t silent = c.follower();
  c.pause(silent);
  const std::string endpoints = first_then_rest(c, silent);
  const auto began = steady_clock::now();
  const command_result put = c.run({"put", "key", "value", "--timeout", "6s", "--endpoint", endpoints});
  REQUIRE_MESSAGE(put.code == 0, put.errors);
  REQUIRE(steady_clock::now() - began < seconds(4));
  const command_result got = c.run({"get", "key", "--timeout", "6s", "--endpoint", endpoints});
  REQUIRE_MESSAGE(got.output == "value\n", got.errors);
  REQUIRE(steady_clock::now() - began < seconds(8));
  // A transaction that only reads has no unknown outcome.
  const command_result read = c.run({"txn", "--timeout", "6s", "--endpoint", endpoints}, "\nget key\n\n");
  REQUIRE_MESSAGE(read.code == 0, read.errors);
  REQUIRE(read.output.contains("value"));
}

// The first endpoint is a working member without a connection to the others. It says so after a fraction of the time.
TEST_CASE("a member that is cut off and listed first costs a fraction of the time") {
  cluster c("answers_cut_off", {.nodes = 3, .proxied = true, .set = {}});
  c.start_all();
  c.wait_all_healthy();
  const std::size_t lonely = c.follower();
  c.links().isolate(lonely, proxy::link::cut);
  const auto leaderless = [&] {
    const auto row = c.status(lonely);
    return row && !row->leader;
  };
  REQUIRE(eventually(leaderless, seconds(10)));
  const auto began = steady_clock::now();
  const command_result put =
      c.run({"put", "key", "value", "--timeout", "8s", "--endpoint", first_then_rest(c, lonely)});
  REQUIRE_MESSAGE(put.code == 0, put.errors);
  REQUIRE(steady_clock::now() - began < seconds(5));
}

// Without a leader, a member still answers reads with a maximum age, until it no longer knows the age of its data.
TEST_CASE("a read with a maximum age needs no leader while the age is known") {
  cluster c("answers_max_age");
  c.start_all();
  c.wait_all_healthy();
  const std::size_t leader = c.wait_leader();
  const std::size_t asked = c.follower();
  REQUIRE(c.at(asked, {"put", "key", "value"}).code == 0);
  REQUIRE(c.at(asked, {"get", "key", "--max-age", "1ms"}).output == "value\n");
  for (std::size_t i = 0; i < c.size(); ++i)
    if (i != asked) c.pause(i);
  CHECK(c.at(asked, {"get", "key", "--max-age", "30s"}).output == "value\n");
  CHECK(c.at(asked, {"get", "key", "--max-age", "30s", "--count-only"}).output == "1\n");
  const command_result young = c.at(asked, {"get", "key", "--max-age", "1ms", "--timeout", "1s"});
  CHECK(young.code == 2);
  CHECK(young.errors.contains("no quorum"));
  CHECK(c.at(asked, {"get", "key", "--max-age", "1s", "--stale"}).code == 64);
  for (std::size_t i = 0; i < c.size(); ++i)
    if (i != asked) c.resume(i);
  REQUIRE(c.at(leader, {"get", "key", "--max-age", "1ms"}).output == "value\n");
}

// The member that serves an import is stopped halfway. The import continues through the others. Its note counts the
// repeated puts, which are at most those that were in flight.
TEST_CASE("an import leaves a silent member") {
  cluster c("answers_import");
  c.start_all();
  c.wait_all_healthy();
  const auto words = make_words(20000);
  const std::size_t first = c.follower();
  process import([&] {
    launch l;
    l.arguments = {quorumd_program(), "import", "-", "--endpoint", first_then_rest(c, first)};
    l.output = c.folder() + "/import.out";
    l.errors = c.folder() + "/import.err";
    l.feed = true;
    return l;
  }());
  REQUIRE(import.feed(to_lines(words, 0, 10000)));
  c.pause(first);
  REQUIRE(import.feed(to_lines(words, 10000, words.size())));
  import.end_of_feed();
  const auto code = import.wait(seconds(30));
  REQUIRE_MESSAGE(code == 0, read_file(c.folder() + "/import.err"));
  REQUIRE(read_file(c.folder() + "/import.out") == "acknowledged 20000\n");
  const std::string note = read_file(c.folder() + "/import.err");
  REQUIRE_MESSAGE(note.contains("sent again; each takes effect once"), note);
  REQUIRE(std::stoul(note.substr(note.find("note: ") + 6)) <= 1024);
  c.resume(first);
  c.check_all_hold(words);
}

// The member that serves an import is stopped with a key's first line in its socket. Another one stores both lines of
// the key. When the first one continues, it must not apply the first line after the second.
TEST_CASE("a member that continues does not apply an earlier line of an import") {
  cluster c("answers_order");
  c.start_all();
  c.wait_all_healthy();
  const std::size_t first = c.follower();
  launch l;
  l.arguments = {quorumd_program(), "import", "-", "--timeout", "2s", "--endpoint", first_then_rest(c, first)};
  l.errors = c.folder() + "/import.err";
  l.feed = true;
  process import(l);
  REQUIRE(import.feed("other\t0\n"));
  c.wait_keys(first, 1);
  c.pause(first);
  REQUIRE(import.feed("key\told\nkey\tnew\n"));
  import.end_of_feed();
  const auto code = import.wait(seconds(20));
  REQUIRE_MESSAGE(code == 0, read_file(c.folder() + "/import.err"));
  c.resume(first);
  c.wait_healthy(first);
  const command_result got = c.at(first, {"get", "key", "-w", "json"});
  REQUIRE(got.code == 0);
  CHECK_MESSAGE(got.output.contains("\"value\":\"new\""), got.output);
  CHECK_MESSAGE(got.output.contains("\"version\":2"), got.output); // the first attempt had no effect
}

// No member answers an import any more. It ends after --timeout without an acknowledgement.
TEST_CASE("an import ends when there is no progress for its timeout") {
  cluster c("answers_import_end", {.nodes = 1});
  c.start_all();
  c.wait_all_healthy();
  launch l;
  l.arguments = {quorumd_program(), "import", "-", "--timeout", "2s", "--endpoint", c.endpoints()};
  l.errors = c.folder() + "/import.err";
  l.feed = true;
  process import(l);
  const auto words = make_words(2000);
  REQUIRE(import.feed(to_lines(words, 0, 1000)));
  c.wait_keys(0, 500);
  c.pause(0);
  REQUIRE(import.feed(to_lines(words, 1000, words.size())));
  import.end_of_feed();
  REQUIRE(import.wait(seconds(10)) == 2);
}

// The member that serves an export is stopped halfway. The export continues at its revision through another member.
TEST_CASE("an export leaves a silent member and keeps its revision") {
  cluster c("answers_export");
  c.start_all();
  c.wait_all_healthy();
  const auto words = large_words(8000);
  REQUIRE(c.anywhere({"import", "-"}, to_lines(words)).code == 0);
  const std::size_t first = c.follower();
  background exported(c, {"export", "--endpoint", first_then_rest(c, first)});
  REQUIRE(exported.read(100'000, seconds(10)));
  REQUIRE(c.anywhere({"put", "zzz/late", "not in it"}).code == 0);
  c.pause(first);
  const auto code = exported.end(seconds(20));
  REQUIRE_MESSAGE(code == 0, exported.errors());
  const std::string& out = exported.output();
  REQUIRE(std::count(out.begin(), out.end(), '\n') == static_cast<std::ptrdiff_t>(words.size()));
  REQUIRE(!out.contains("zzz/late"));
  REQUIRE(missing(words, out).empty());
}

// A slow reader exports while writes continue and its revision is compacted. The node keeps that revision readable, and
// frees earlier ones.
TEST_CASE("an export keeps its revision through automatic compaction") {
  cluster c("answers_compaction", {.nodes = 1, .set = {"history.keep_revisions=1000"}});
  c.start_all();
  c.wait_all_healthy();
  const auto words = large_words(8000);
  REQUIRE(c.anywhere({"import", "-"}, to_lines(words)).code == 0);
  const std::string revision = std::to_string(c.status(0)->revision.value() - 1);
  background exported(c, {"export", "--endpoint", c.endpoints()});
  REQUIRE(exported.read(100'000, seconds(10)));
  for (int round = 0; round < 3; ++round) {
    auto overwrites = words;
    for (word& w : overwrites) w.value = "round " + std::to_string(round);
    REQUIRE(c.anywhere({"import", "-"}, to_lines(overwrites)).code == 0);
  }
  const auto compacted = [&] {
    return c.anywhere({"get", words[0].key, "--revision", revision}).errors.contains("compacted");
  };
  REQUIRE(eventually(compacted, seconds(20)));
  const auto code = exported.end(seconds(20));
  REQUIRE_MESSAGE(code == 0, exported.errors());
  REQUIRE(missing(words, exported.output()).empty());
}

// The export needs more history than allowed. It fails, and the error names the limit.
TEST_CASE("an export that needs too much history fails and names the limit") {
  cluster c("answers_pinned", {.nodes = 1, .set = {"history.keep_revisions=100", "history.pinned_bytes_max=1MiB"}});
  c.start_all();
  c.wait_all_healthy();
  const auto words = large_words(8000);
  REQUIRE(c.anywhere({"import", "-"}, to_lines(words)).code == 0);
  background exported(c, {"export", "--endpoint", c.endpoints()});
  REQUIRE(exported.read(100'000, seconds(10)));
  for (std::size_t round = 1; round <= 2; ++round)
    REQUIRE(c.anywhere({"import", "-"}, to_lines(large_words(8000, round))).code == 0);
  REQUIRE(exported.end(seconds(20)) == 2);
  REQUIRE_MESSAGE(exported.errors().contains("history.pinned_bytes_max"), exported.errors());
}

// The client refuses a put that is too large for every node and sends nothing. If the server refuses one, the
// connection stays open.
TEST_CASE("a request that is too large is told so, and the connection goes on") {
  cluster c("answers_large", {.nodes = 1});
  c.start_all();
  c.wait_all_healthy();
  const std::string value(std::size_t{3} * 1024 * 1024, 'x');
  const command_result put =
      c.run({"put", "key", "-", "--endpoint", c.endpoint(0)}, std::string(kv::widest_limits.bytes, 'x'));
  REQUIRE(put.code == 2);
  REQUIRE_MESSAGE(put.errors.contains("It was not sent"), put.errors);

  const command_result sent = c.run({"put", "key", "-", "--endpoint", c.endpoint(0)}, value);
  CHECK(sent.code == 2);
  CHECK(sent.errors.contains("limits.request_bytes_max, which is 1572864 bytes"));

  raw_connection raw(c.client_place(0));
  wire::byte_buffer out;
  client::encode_request(out, 77, seconds(5), kv::command(kv::put{.key = "key", .value = value}));
  client::encode_request(out, 78, seconds(5), kv::command(kv::put{.key = "key", .value = "small"}));
  REQUIRE(raw.send(out));
  const auto refused = raw.receive(seconds(5));
  REQUIRE(refused.has_value());
  CHECK(refused->id == 77);
  const auto* e = std::get_if<client::client_error>(&refused->body);
  REQUIRE(e != nullptr);
  CHECK(e->code == wire::request_errc::too_large);
  const auto taken = raw.receive(seconds(5));
  REQUIRE(taken.has_value());
  CHECK(taken->id == 78);
  CHECK(std::holds_alternative<kv::reply>(taken->body));
}

} // namespace quorumd::testing::answers_test
