#include "daemon/node/state/recovery/peer_fetcher.hpp"

#include "coro/asio_network.hpp"
#include "coro/clock.hpp"
#include "coro/entropy.hpp"
#include "coro/loop.hpp"
#include "tests/support/memory_files.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>
#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <string>
#include <vector>

namespace peer_fetcher_test {

using namespace quorumd;
using namespace std::chrono_literals;

namespace {

const group_id in_group(1);
constexpr const char* segment = "/wal/1.log";
constexpr auto nobody = 1s;
constexpr node::fetch_timeouts brief{.nobody = nobody, .connect = 100ms, .answer = 1s};
const snapshot_mark snapshot_at{.index = log_index(5), .term = term(3), .members = {.voters = {node_id(1)}}};

entry entry_of(std::uint64_t in_term, const std::string& payload) {
  return entry::make(in_group, term(in_term), log_index(5), entry_kind::command, std::as_bytes(std::span(payload)));
}

wire::transport_options options_of(std::uint64_t id, const std::string& other) {
  wire::transport_options o;
  o.listen = {"127.0.0.1", 0};
  o.election_timeout = 60s; // under a sanitizer, a large entry keeps a loop silent for long
  o.self = {.cluster = cluster_id(1),
            .cluster_name = "c",
            .id = node_id(id),
            .name = "n" + std::to_string(id),
            .incarnation = incarnation(id),
            .boot = boot_id(id),
            .client_address = {},
            .software = {},
            .members = {{node_id(1), "n1", "127.0.0.1:1"}, {node_id(2), "n2", other}},
            .members_index = log_index(1)};
  return o;
}

/// Another member with a real stream and a log of one entry.
class lender final : public wire::peer_handler {
 public:
  /// The first transfer of its snapshot ends in the middle, without a word.
  explicit lender(entry has, std::vector<std::byte> snapshot = {})
      : has_(std::move(has))
      , snapshot_(std::move(snapshot))
      , transport_(loop_, network_, entropy_, options_of(2, "127.0.0.1:1"), *this, observer_) {
    loop_.start();
    std::promise<void> listening;
    loop_.post([&] {
      REQUIRE(transport_.start().has_value());
      listening.set_value();
    });
    listening.get_future().get();
  }
  ~lender() override {
    boost::asio::co_spawn(loop_.get_executor(), transport_.stop(), boost::asio::use_future).get();
    loop_.stop();
  }
  [[nodiscard]] std::string address() const { return coro::to_string(transport_.listening()); }
  int asked = 0; ///< read after it has answered

 private:
  void on_peer_up(node_id, const wire::peer_info&) override {}
  void on_peer_down(node_id, const std::string&) override {}
  void on_peer_messages(node_id from, std::vector<wire::peer_message>& batch, wire::inbound_hold) override {
    for (const wire::peer_message& m : batch)
      if (const auto* q = std::get_if<wire::entry_query>(&m)) {
        ++asked;
        wire::entry_answer a{.group = q->group, .term = q->term, .index = q->index, .found = {}, .text = "it left"};
        if (has_.term() == q->term) a.found = has_;
        transport_.send(from, std::move(a));
      } else if (const auto* c = std::get_if<wire::snapshot_credit>(&m)) {
        take(from, *c);
      }
  }
  void take(node_id from, const wire::snapshot_credit& c) {
    if (c.status != wire::snapshot_status::wanted || snapshot_.empty()) return;
    const bool is_first = ++transfers_ == 1;
    const auto bytes = std::span(snapshot_).first(is_first ? snapshot_.size() / 2 : snapshot_.size());
    transport_.send(from, wire::snapshot_chunk{.group = c.group,
                                               .term = term(3),
                                               .mark = snapshot_at,
                                               .transfer = transfers_,
                                               .total_bytes = snapshot_.size(),
                                               .last = !is_first,
                                               .bytes = {.chunk = {}, .bytes = bytes}});
  }
  void on_peer_writable(node_id, bool) override {}
  std::optional<std::string> check_incarnation(node_id, incarnation, log_index) override { return std::nullopt; }

  entry has_;
  const std::vector<std::byte> snapshot_;
  std::uint64_t transfers_ = 0;
  coro::steady_clock clock_;
  coro::loop loop_{"lender", clock_};
  coro::asio_network network_;
  coro::system_entropy entropy_;
  wire::peer_observer observer_;
  wire::transport transport_;
};

/// A disk with a damaged payload, and the node that requests a copy.
struct borrower {
  explicit borrower(const std::string& payload = "the original")
      : whole(entry_of(3, payload)) {
    std::vector<std::byte> bytes(whole.encoded().begin(), whole.encoded().end());
    bytes[entry_header_bytes + 3] ^= std::byte{1};
    REQUIRE(files.make_directory("/wal").has_value());
    files.set_contents(segment, std::move(bytes));
  }
  storage::result<void> fetch(const std::string& other, node::fetch_timeouts patience = brief,
                              bool third_is_away = false) {
    wire::transport_options others = options_of(1, other);
    if (third_is_away) others.self.members.push_back({node_id(3), "n3", "127.0.0.1:1"});
    node::peer_fetcher peers(others, clock, network, entropy, observer, patience);
    const auto name = peers.fetch_entry(files, {segment, 0, *read_entry_header(whole.encoded())});
    if (!name) return name.error();
    from = *name;
    return {};
  }
  [[nodiscard]] bool repaired() const { return std::ranges::equal(files.contents(segment), whole.encoded()); }

  const entry whole;
  testing::memory_files files;
  coro::steady_clock clock;
  coro::asio_network network;
  coro::system_entropy entropy;
  wire::peer_observer observer;
  std::string from;
};

} // namespace

// The copy from another member is written to the old place. This includes the largest possible entry.
TEST_CASE("a lost entry is restored from a member that has it") {
  for (const std::string& payload : {std::string("the original"), std::string(entry_payload_max, 'x')}) {
    lender other(entry_of(3, payload));
    borrower b(payload);
    const auto fetched = b.fetch(other.address(), node::fetch_timeouts{});
    REQUIRE_MESSAGE(fetched.has_value(), fetched.error().message());
    CHECK(b.repaired());
    CHECK(b.from == "n2");
  }
}

// That member has compacted the entry, or has another one there, like a witness.
TEST_CASE("a member without the entry is asked once, and the search ends soon if no member has it") {
  const auto check = [](entry has, int asked, const std::string& why) {
    lender other(std::move(has));
    borrower b;
    const auto fetched = b.fetch(other.address());
    REQUIRE(fetched.has_error());
    CHECK(fetched.error().code == storage::error_code::not_found);
    CHECK(fetched.error().message().contains(why));
    CHECK(other.asked == asked);
    CHECK_FALSE(b.repaired());
  };
  check(entry_of(4, "the original"), 1, "n2: it left");
  check(entry_of(3, "The original"), 1, "n2: its entry differs");
  check(entry::make(in_group, term(3), log_index(5), entry_kind::withheld, {}), 1, "n2: its entry differs");
}

// One of three members does not have the entry. The third may have it. Without the third there is no leader either,
// which could send a snapshot.
TEST_CASE("the search waits for the other members while there are too few for a leader") {
  lender other(entry_of(4, "the original"));
  borrower b;
  const auto began = std::chrono::steady_clock::now();
  const auto fetched = b.fetch(other.address(), brief, true);
  CHECK(std::chrono::steady_clock::now() - began >= nobody);
  REQUIRE(fetched.has_error());
  CHECK(fetched.error().message().contains("n2: it left"));
  CHECK(other.asked == 1);
}

// No member answers, so it is unknown whether any has the entry.
TEST_CASE("the search for lost entries ends if no member can be asked") {
  borrower b;
  const auto fetched = b.fetch("127.0.0.1:1");
  REQUIRE(fetched.has_error());
  CHECK(fetched.error().code == storage::error_code::io);
  CHECK(fetched.error().message().contains("start the others first"));
  CHECK_FALSE(b.repaired());
}

// No member answers, so the node gives up and reports it.
TEST_CASE("the search for a snapshot ends if no member sends one") {
  lender silent(entry_of(3, "the original"));
  borrower b;
  const wire::transport_options others = options_of(1, silent.address());
  node::peer_fetcher peers(others, b.clock, b.network, b.entropy, b.observer, {.nobody = 300ms});
  const auto fetched = peers.fetch_snapshot({b.files, "snapshots", cluster_id(1), in_group}, log_index(5), nullptr);
  REQUIRE(fetched.has_error());
  CHECK(fetched.error().code == storage::error_code::not_found);
  CHECK(fetched.error().message().contains("no member sent a snapshot"));
}

// A member that sends while none leads stops when the election ends.
TEST_CASE("a snapshot is asked for again if its sender breaks off without a word") {
  testing::memory_files its_files;
  const auto writer = storage::snapshot_writer::create(
      its_files, "/snapshots",
      {.cluster = cluster_id(1), .group = in_group, .mark = snapshot_at, .created_unix_ms = 0});
  REQUIRE(writer.value()->append(std::vector<std::byte>(1000)).has_value());
  const std::string path = writer.value()->finish().value().path;
  lender other(entry_of(3, "the original"), its_files.contents(path));
  borrower b;
  REQUIRE(b.files.make_directory("/snapshots").has_value());
  const wire::transport_options others = options_of(1, other.address());
  node::peer_fetcher peers(others, b.clock, b.network, b.entropy, b.observer, {.answer = 200ms});
  const auto fetched = peers.fetch_snapshot({b.files, "/snapshots", cluster_id(1), in_group}, log_index(5), nullptr);
  REQUIRE_MESSAGE(fetched.has_value(), fetched.error().message());
  CHECK(std::ranges::equal(b.files.contents(path), its_files.contents(path)));
}

} // namespace peer_fetcher_test
