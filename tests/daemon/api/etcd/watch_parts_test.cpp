#include "tests/daemon/api/etcd/watch_rig.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace watch_parts_test {

using namespace quorumd;
using namespace quorumd::testing;
namespace pb = etcdserverpb;

// Revisions whose events take more than one delivery.
namespace {

constexpr int large_keys = 12;

/// Puts keys whose deletion with prev_kv takes several deliveries.
void put_large_keys(watch_rig& w) {
  for (int i = 0; i < large_keys; ++i) w.put("f/" + std::to_string(100 + i), std::string(300'000, 'v'));
}

pb::WatchRequest in_parts(const std::string& key, const std::string& end, bool parts = true) {
  pb::WatchRequest r = create(key, end);
  r.mutable_create_request()->set_prev_kv(true);
  r.mutable_create_request()->set_fragment(parts);
  return r;
}

/// Reads a stream like etcd's Go library, which joins the fragments of a response and drops other responses between
/// them.
class joining_reader {
 public:
  joining_reader(watch_rig& w, std::int32_t stream)
      : rig_(w)
      , stream_(stream) {}

  /// Reads one response, and checks that nothing comes between fragments.
  void read() {
    const pb::WatchResponse r = rig_.next(stream_);
    REQUIRE_MESSAGE((r.created() || r.canceled() || r.events_size() != 0 || r.watch_id() == -1), "nothing comes");
    if (open_) CHECK_MESSAGE(r.watch_id() == *open_, text(r).substr(0, 80));
    if (open_) CHECK_FALSE(r.created());
    open_ = r.fragment() ? std::optional(r.watch_id()) : std::nullopt;
    fragments_ += r.fragment() ? 1 : 0;
    events_[r.watch_id()] += r.events_size();
    if (r.created()) ++created_;
    if (r.canceled()) ++canceled_;
    if (r.watch_id() == -1) ++told_;
  }
  [[nodiscard]] int events(std::int64_t id) { return events_[id]; }
  [[nodiscard]] int created() const { return created_; }
  [[nodiscard]] int canceled() const { return canceled_; }
  [[nodiscard]] int told() const { return told_; }
  [[nodiscard]] int fragments() const { return fragments_; }

 private:
  watch_rig& rig_;
  const std::int32_t stream_;
  std::optional<std::int64_t> open_;
  std::map<std::int64_t, int> events_;
  int created_ = 0;
  int canceled_ = 0;
  int told_ = 0;
  int fragments_ = 0;
};

} // namespace

TEST_CASE("watch: the fragments of a response follow each other, and other messages wait") {
  for (const std::size_t loops : {1U, 2U}) {
    watch_rig w(with(loops), 100'000);
    put_large_keys(w);
    const auto s = w.open();
    joining_reader reader(w, s);
    // Equal watches and others, one of them without fragments.
    for (const auto& r : {in_parts("f/", "f0"), in_parts("f/", "f0"), in_parts("f/1", "f0"),
                          in_parts("f/", "f0", false), create("f/103"), create("f/", "f0")}) {
      w.client.say(s, r);
      reader.read();
    }
    w.erase("f/", "f0");
    reader.read();
    w.client.say(s, create("other"));
    w.client.say(s, cancel(4));
    w.client.say(s, progress());
    w.put("f/103", "again");
    const auto has_all = [&] {
      for (const std::int64_t id : {0, 1, 2, 3, 5})
        if (reader.events(id) != large_keys + 1) return false;
      return reader.created() == 7 && reader.canceled() == 1 && reader.told() == 1;
    };
    for (int i = 0; i < 200 && !has_all(); ++i) reader.read();
    CHECK(has_all());
    CHECK(reader.fragments() >= 6);
    CHECK(w.client.silent(s, a_while));
  }
}

TEST_CASE("watch: a client may cancel a watch in the middle of a response") {
  watch_rig w(with(1), 100'000);
  put_large_keys(w);
  const auto s = w.open();
  CHECK(w.ask(s, in_parts("f/", "f0")).created());
  CHECK(w.ask(s, create("f/103")).created());
  w.erase("f/", "f0");
  pb::WatchResponse r = w.next(s);
  while (r.watch_id() != 0) r = w.next(s);
  CHECK(r.fragment());
  w.client.say(s, cancel(0));
  while (!r.canceled()) r = w.next(s);
  CHECK(r.watch_id() == 0);
  w.put("f/103", "again"); // the other watch continues
  while (r.events_size() == 0 || r.events(0).type() == mvccpb::Event::DELETE) r = w.next(s);
  CHECK(text(r).starts_with("1 f/103=again"));
}

TEST_CASE("watch: a revision that is larger than a response") {
  watch_rig w;
  const std::string large(500'000, 'v');
  pb::TxnRequest t;
  for (const char* key : {"a", "b"}) {
    auto* put = t.add_success()->mutable_request_put();
    put->set_key(key);
    put->set_value(large);
  }
  const auto fill = [&](const std::string& name) {
    t.mutable_success(0)->mutable_request_put()->set_key(name + "a");
    t.mutable_success(1)->mutable_request_put()->set_key(name + "b");
    REQUIRE(w.writer.call("/etcdserverpb.KV/Txn", t).ok());
  };
  for (const char* name : {"1", "2", "3"}) fill(name);
  const auto s = w.open();
  auto whole = create("", std::string(1, '\0'));
  whole.mutable_create_request()->set_prev_kv(true);
  CHECK(w.ask(s, whole).created());
  auto parts = whole;
  parts.mutable_create_request()->set_fragment(true);
  const auto f = w.open();
  CHECK(w.ask(f, parts).created());
  w.erase(std::string(1, '\0'), std::string(1, '\0')); // six deletions with prev_kv
  CHECK(w.next(s).events_size() == 6);
  std::size_t events = 0;
  for (bool more = true; more;) {
    const auto r = w.next(f);
    REQUIRE(r.events_size() != 0);
    CHECK(r.ByteSizeLong() < 1'200'000);
    events += static_cast<std::size_t>(r.events_size());
    more = r.fragment();
  }
  CHECK(events == 6);
}

TEST_CASE("watch: a revision that is larger than the memory for one response") {
  watch_rig w({.loops = 1, .clients = {.session = {.queue_bytes_max = std::size_t{4} << 20}}});
  for (int i = 0; i < 8; ++i) w.put("k" + std::to_string(i), std::string(500'000, 'v'));
  const auto s = w.open();
  auto whole = create("k", "l");
  whole.mutable_create_request()->set_prev_kv(true);
  CHECK(w.ask(s, whole).created());
  CHECK(w.ask(s, create("k1")).created());
  w.erase("k", "l");
  std::vector<std::string> both{text(w.next(s)), text(w.next(s))};
  std::sort(both.begin(), both.end());
  CHECK(both[0] == "0 canceled compacted 11 'etcdserver: the events of revision 10 are too large for one response: "
                   "watch with fragments' |10");
  CHECK(both[1] == "1 -k1@10 |10");
  w.put("k1", "x"); // no more of the first response comes, and the other watch continues
  CHECK(text(w.next(s)) == "1 k1=x@11 |11");
  CHECK(text(w.ask(s, create("k", "l", 11))) == "2 created |11"); // as clients do after a compaction
  CHECK(text(w.next(s)) == "2 k1=x@11 |11");
}

} // namespace watch_parts_test
