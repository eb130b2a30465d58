#include "coro/entropy.hpp"
#include "daemon/node/state/snapshots/state_writer.hpp"
#include "tests/daemon/api/port_client.hpp"
#include "tests/support/named_network.hpp"
#include "tests/support/packed_frame.hpp"
#include "wire/chunk_packing.hpp"
#include "wire/transport.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>
#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace snapshot_transfer_test {

using namespace quorumd;
using namespace quorumd::testing;

namespace {

std::string records(std::size_t bytes) {
  std::string text;
  for (std::size_t n = 0; text.size() < bytes; ++n) text += R"({"id":)" + std::to_string(n) + R"(,"state":"ok"})";
  return text;
}

/// The other side of a transfer. It is another member, or one that the node does not know yet.
class other_end final : private wire::peer_handler, private wire::peer_observer {
 public:
  other_end(std::uint16_t n1, wire::local_identity self)
      : loop_("n2", clock_)
      , transport_(loop_, network_, entropy_, options(std::move(self)), *this, *this) {
    network_.set("127.0.0.1", n1);
    loop_.start();
    boost::asio::co_spawn(loop_.get_executor(), start(), boost::asio::use_future).get();
  }
  ~other_end() override {
    boost::asio::co_spawn(loop_.get_executor(), transport_.stop(), boost::asio::use_future).get();
    loop_.stop();
  }

  void send(wire::peer_message m) { transport_.send(node_id(1), std::move(m)); }
  /// Sends what a member without a snapshot sends.
  void want() {
    send(wire::snapshot_credit{.group = group_id(1), .offset = 1, .status = wire::snapshot_status::wanted, .text = {}});
  }

  /// The first transfer's result.
  struct taken {
    std::vector<std::byte> file;
    std::size_t chunks = 0;
    std::size_t packed = 0;
    std::size_t wire_bytes = 0;
    bool whole = false;
  };
  [[nodiscard]] taken received() {
    const std::lock_guard lock(mutex_);
    return taken_;
  }
  /// Whether the node answered to a chunk of the transfer.
  [[nodiscard]] bool heard_of(std::uint64_t transfer) {
    const std::lock_guard lock(mutex_);
    return heard_.contains(transfer);
  }
  /// The blocks that the node already has, as it told for this transfer.
  [[nodiscard]] std::vector<std::uint64_t> named_for(std::uint64_t transfer) {
    const std::lock_guard lock(mutex_);
    return named_[transfer];
  }
  /// The node's last answer to this transfer, which says how it ended.
  [[nodiscard]] std::optional<wire::snapshot_credit> end_of(std::uint64_t transfer) {
    const std::lock_guard lock(mutex_);
    const auto found = std::find_if(ends_.begin(), ends_.end(), [&](const auto& e) { return e.transfer == transfer; });
    return found == ends_.end() ? std::nullopt : std::optional(*found);
  }

 private:
  static wire::transport_options options(wire::local_identity self) {
    wire::transport_options o;
    o.self = std::move(self);
    o.self.incarnation = incarnation(2);
    o.self.boot = boot_id(2);
    o.listen = {"127.0.0.1", 0};
    o.election_timeout = 60s; // keeps the stream while the node is late
    return o;
  }
  coro::task<void> start() {
    REQUIRE(transport_.start().has_value());
    co_return;
  }
  void on_peer_up(node_id, const wire::peer_info&) override {}
  void on_peer_down(node_id, const std::string&) override {}
  void on_peer_writable(node_id, bool) override {}
  std::optional<std::string> check_incarnation(node_id, incarnation, log_index) override { return std::nullopt; }
  void on_peer_messages(node_id, std::vector<wire::peer_message>& batch, wire::inbound_hold) override {
    const std::lock_guard lock(mutex_);
    for (const wire::peer_message& m : batch) {
      if (const auto* c = std::get_if<wire::snapshot_chunk>(&m)) take(*c);
      if (const auto* known = std::get_if<wire::snapshot_known>(&m)) named_[known->transfer] = known->blocks;
      const auto* credit = std::get_if<wire::snapshot_credit>(&m);
      if (credit != nullptr) heard_.insert(credit->transfer);
      if (credit != nullptr && credit->status != wire::snapshot_status::more) ends_.push_back(*credit);
    }
  }
  void take(const wire::snapshot_chunk& c) {
    if (taken_.whole || c.offset != taken_.file.size()) return;
    const auto plain = unpacker_.unpack(c);
    if (!plain) return; // without the chunk, the snapshot never becomes complete
    taken_.file.insert(taken_.file.end(), plain->begin(), plain->end());
    ++taken_.chunks;
    taken_.packed += c.packed_of != 0 ? 1 : 0;
    taken_.wire_bytes += c.bytes.bytes.size();
    taken_.whole = c.last;
    send(wire::snapshot_credit{.group = c.group,
                               .transfer = c.transfer,
                               .offset = taken_.file.size(),
                               .status = c.last ? wire::snapshot_status::done : wire::snapshot_status::more,
                               .text = {}});
  }

  std::mutex mutex_; ///< the test reads while the loop writes
  taken taken_;
  std::vector<wire::snapshot_credit> ends_;
  std::set<std::uint64_t> heard_;
  std::map<std::uint64_t, std::vector<std::uint64_t>> named_;
  wire::chunk_unpacker unpacker_;
  coro::steady_clock clock_;
  coro::system_entropy entropy_;
  named_network network_;
  coro::loop loop_;
  wire::transport transport_;
};

/// Lets a member fetch a snapshot from a cluster of one.
other_end::taken fetch_from(node_rig& rig) {
  wire::local_identity self = node_rig::identity(2, 2);
  self.members_index = log_index(1'000'000);
  other_end n2(rig.peer_port(), self);
  CHECK(comes_true([&] {
    // Asks again until there is a snapshot. A request after the last chunk would start another transfer.
    if (n2.received().chunks == 0) n2.want();
    std::this_thread::sleep_for(20ms);
    return n2.received().whole;
  }));
  return n2.received();
}

bool is_whole(const other_end::taken& t) {
  memory_files files;
  REQUIRE(files.make_directory("/snapshots").has_value());
  files.set_contents("/snapshots/taken", t.file);
  auto reader = storage::snapshot_reader::open(files, "/snapshots/taken");
  return reader.has_value() && (*reader)->verify().has_value();
}

std::uint64_t reading(node_rig& rig, const std::string& name) {
  const auto r = rig.call(client::metrics_request{});
  REQUIRE(served(r));
  for (const client::reading& one : std::get<client::metrics_reply>(r->reply.body).readings)
    if (one.name == name) return one.value;
  FAIL("there is no reading " << name);
  return 0;
}

/// Keeps log messages about snapshots.
class failures final : public node::observer {
 public:
  void snapshot_failed(const std::string& why) override {
    const std::lock_guard lock(mutex_);
    seen_ += why + '\n';
  }
  [[nodiscard]] bool seen(const std::string& text) {
    const std::lock_guard lock(mutex_);
    return seen_.contains(text);
  }

 private:
  std::mutex mutex_; ///< the test reads while the node runs
  std::string seen_;
};

/// A snapshot file of a state with one key, at a configuration of three voters.
struct sent_file {
  explicit sent_file(log_index at = log_index(1), node::membership members = {}) {
    node::applier::state s{.store = std::make_unique<kv::store>(kv::options{}), .members = std::move(members)};
    REQUIRE(s.store->apply(at, kv::put{.key = "key", .value = records(200'000)}).has_value());
    const storage::snapshot_info info{
        .cluster = cluster_id(1),
        .group = group_id(1),
        .mark = {.index = at, .term = term(1), .members = {.voters = {node_id(1), node_id(2), node_id(3)}}},
        .created_unix_ms = 0};
    memory_files files;
    const auto written = node::write_state(files, "/snapshots", info, s, {});
    REQUIRE(written.has_value());
    mark = info.mark;
    bytes = files.contents(written->path);
  }
  /// A compressed chunk of the file, as a member of 0.8.0 sends it.
  [[nodiscard]] wire::snapshot_chunk chunk(std::uint64_t transfer, std::size_t offset) {
    wire::snapshot_chunk c{.group = group_id(1), .term = term(5), .mark = mark, .transfer = transfer};
    c.offset = offset;
    c.total_bytes = bytes.size();
    const auto plain = std::span(bytes).subspan(offset, std::min(bytes.size() - offset, std::size_t{65536}));
    c.bytes = testing::packed_frame(plain);
    c.packed_of = plain.size();
    c.last = offset + plain.size() == bytes.size();
    return c;
  }

  snapshot_mark mark;
  std::vector<std::byte> bytes;
};

} // namespace

// Its blocks are compressed already.
TEST_CASE("a snapshot is packed, and is sent as it is") {
  node_rig rig(with(1));
  for (int i = 0; i < 10; ++i)
    REQUIRE(served(rig.call(kv::command(kv::put{.key = "key" + std::to_string(i), .value = records(50'000)}))));
  const auto taken = fetch_from(rig);
  CHECK(taken.file.size() < 10 * 50'000 / 2);
  CHECK(taken.packed == 0);
  CHECK(taken.wire_bytes == taken.file.size());
  CHECK(is_whole(taken));
  CHECK(comes_true([&] { return reading(rig, "snapshot.sent_bytes") == taken.file.size(); }));
  CHECK(reading(rig, "snapshot.sent_wire_bytes") == taken.wire_bytes);
}

// A chunk that cannot be decompressed ends the transfer. Both sides learn the reason and the sender. The next transfer
// works.
TEST_CASE("a damaged compressed chunk is refused, and the log names its sender") {
  failures log;
  node_rig::options three = with(1);
  three.members = 3;
  three.only_follows = true;
  three.observer = &log;
  node_rig rig(three);
  other_end n2(rig.peer_port(), node_rig::identity(2, 3));
  node::membership members; // the node answers reads only from a state that records its data directory
  REQUIRE(members.record(node::membership::encode(node_id(1), rig.the_node().self().incarnation)));
  sent_file file(log_index(1), members);

  REQUIRE(comes_true([&] {
    wire::snapshot_chunk damaged = file.chunk(1, 0);
    damaged.bytes.bytes = damaged.bytes.bytes.first(damaged.bytes.bytes.size() - 1);
    n2.send(damaged);
    std::this_thread::sleep_for(5ms); // the stream may not exist yet
    return n2.end_of(1).has_value();
  }));
  CHECK(n2.end_of(1)->status == wire::snapshot_status::refused);
  CHECK(n2.end_of(1)->text.contains("a snapshot's chunk cannot be unpacked"));
  CHECK(log.seen("receiving from n2: corrupt (offset 0): a snapshot's chunk cannot be unpacked"));

  for (std::size_t offset = 0; offset < file.bytes.size(); offset += 65536) n2.send(file.chunk(2, offset));
  REQUIRE(comes_true([&] { return n2.end_of(2).has_value(); }));
  CHECK(n2.end_of(2)->status == wire::snapshot_status::done);
  CHECK(comes_true([&] {
    const auto r = rig.call(client::range_read{.request = {.key = "key"}, .serializable = true});
    const auto* found = r ? std::get_if<kv::range_reply>(&r->reply.body) : nullptr;
    return found != nullptr && found->count == 1;
  }));
}

// The chunks of an earlier leader fill the whole window when the next leader sends the same snapshot. Its first chunk
// must not be dropped, because the leader would wait for an answer until it gives up.
TEST_CASE("chunks of an earlier leader take no room from the next one's snapshot") {
  node_rig::options three = with(1);
  three.members = 3;
  three.only_follows = true;
  node_rig rig(three);
  other_end n2(rig.peer_port(), node_rig::identity(2, 3));
  sent_file file;
  wire::snapshot_chunk of_before = file.chunk(1, 0);
  of_before.offset = 1; // starts no transfer, and is short, so that all arrive together
  of_before.bytes.bytes = of_before.bytes.bytes.first(1);
  wire::snapshot_chunk of_next = file.chunk(2, 0);
  of_next.term = term(6);

  REQUIRE(comes_true([&] { // waits for the stream
    n2.send(of_before);
    std::this_thread::sleep_for(5ms);
    return n2.heard_of(1);
  }));
  for (std::size_t i = 0; i < node::snapshot_window_chunks_max; ++i) n2.send(of_before);
  n2.send(of_next);
  CHECK(comes_true([&] { return n2.heard_of(2); }));
}

// The node has blocks of an earlier snapshot. It names them to the sender of the next one.
TEST_CASE("known blocks are named to the sender, and a missing block ends the transfer") {
  failures log;
  node_rig::options three = with(1);
  three.members = 3;
  three.only_follows = true;
  three.observer = &log;
  node_rig rig(three);
  other_end n2(rig.peer_port(), node_rig::identity(2, 3));
  sent_file first;
  sent_file second(log_index(2));
  REQUIRE(comes_true([&] {
    n2.send(first.chunk(1, 0));
    std::this_thread::sleep_for(5ms); // the stream may not exist yet
    return n2.heard_of(1);
  }));
  CHECK(n2.named_for(1).empty());
  n2.send(second.chunk(2, 0));
  REQUIRE(comes_true([&] { return n2.heard_of(2); }));
  CHECK(comes_true([&] { return !n2.named_for(2).empty(); })); // the credit may arrive first

  wire::snapshot_chunk foreign = second.chunk(2, 65536);
  const std::vector<std::byte> head(8, std::byte{1});
  foreign.bytes = {};
  foreign.bytes.bytes = head;
  foreign.packed_of = 0;
  foreign.known_bytes = 65536;
  n2.send(foreign);
  REQUIRE(comes_true([&] { return n2.end_of(2).has_value(); }));
  CHECK(n2.end_of(2)->status == wire::snapshot_status::refused);
  CHECK(log.seen("receiving from n2: corrupt"));

  // Now the node trusts no block, and the whole snapshot is sent.
  sent_file third(log_index(3));
  for (std::size_t offset = 0; offset < third.bytes.size(); offset += 65536) n2.send(third.chunk(3, offset));
  REQUIRE(comes_true([&] { return n2.end_of(3).has_value(); }));
  CHECK(n2.end_of(3)->status == wire::snapshot_status::done);
  CHECK(n2.named_for(3).empty());
}

} // namespace snapshot_transfer_test
