// The load of three Kubernetes API servers, each with one connection to its own member. It fills the store, and then
// does one round for each line of its input. Each round prints one line of JSON.
#include "tests/bench/peers/grpc_connection.hpp"
#include "tests/bench/peers/kubernetes.hpp"
#include "tests/bench/peers/objects.hpp"
#include "tests/bench/peers/workload.hpp"

#include <algorithm>
#include <deque>
#include <iostream>
#include <random>

namespace quorumd::peers {
namespace {

constexpr std::size_t mean_pod_bytes = 10'000;
constexpr std::size_t in_flight_max = 256;
constexpr std::chrono::seconds compact_every{5};

class api_servers {
 public:
  api_servers(std::span<char*> addresses, std::size_t keys, bool has_pods, const std::string& certificates)
      : has_pods_(has_pods)
      , revisions_(keys)
      , versions_(keys)
      , order_(keys) {
    for (const char* address : addresses) members_.emplace_back(parse_address(address), certificates);
    for (std::size_t i = 0; i < keys; ++i) order_[i] = i;
    if (!has_pods_) shuffle(); // the pods of a workload are created together
  }

  /// Creates every key, and then begins a watch at each member.
  void fill() {
    for (std::size_t key = 0; key < revisions_.size(); ++key) {
      await([this] { return in_flight_ < in_flight_max; });
      update([] {});
    }
    await([this] { return in_flight_ == 0; });
    if (has_pods_) shuffle();
    const pb::WatchRequest request = watch_of("/registry/", newest_ + 1);
    for (grpc_connection& member : members_)
      member.open_stream("/etcdserverpb.Watch/Watch", framed(request), [this](std::string_view m) { take_events(m); });
    await([this] { return watches_ == members_.size(); });
    compacts_to_ = newest_;
  }

  /// Returns when every answer and every event has come.
  void run(bool reads, const workload& w) {
    schedule s(w);
    next_compaction_ =
        steady_clock::now() +
        std::min<steady_clock::duration>(compact_every, std::chrono::duration_cast<steady_clock::duration>(w.length)) /
            2;
    while (const auto pause = s.pause(steady_clock::now())) {
      await([this] { return in_flight_ < in_flight_max; });
      if (const auto due = s.start(steady_clock::now())) {
        auto done = [&s, at = *due] { s.complete(at, steady_clock::now()); };
        if (reads)
          read(done);
        else
          update(done);
      } else {
        turn(*pause);
      }
      if (!reads && steady_clock::now() >= next_compaction_) compact();
    }
    await([this] { return in_flight_ == 0 && events_due_ == 0; });
    s.print_report();
  }

 private:
  void shuffle() { std::ranges::shuffle(order_, std::mt19937_64(1)); }

  std::string name_of(std::size_t key) const {
    if (has_pods_) return object_maker::pod_key(key);
    return "/registry/pods/namespace-" + std::to_string(key % 100) + "/pod-" + std::to_string(key);
  }

  /// Keys and members take turns, so two calls in flight never have the same key.
  std::pair<std::size_t, grpc_connection*> next() {
    ++in_flight_;
    const std::size_t call = calls_++;
    return {order_[call % order_.size()], &members_[call % members_.size()]};
  }

  void update(std::function<void()> done) {
    const auto [key, member] = next();
    const std::uint32_t version = versions_[key]++;
    const std::string& value = has_pods_ ? values_.pod(key, version) : values_.random(key, version);
    pb::TxnRequest txn;
    set_update(txn, name_of(key), revisions_[key], value);
    events_due_ += watches_;
    member->call("/etcdserverpb.KV/Txn", txn, [this, k = key, finish = std::move(done)](std::string_view m) {
      pb::TxnResponse answer;
      parse_into(answer, m);
      if (!answer.succeeded()) fail("the comparison failed for " + name_of(k));
      revisions_[k] = answer.header().revision();
      newest_ = std::max(newest_, revisions_[k]);
      --in_flight_;
      finish();
    });
  }

  void read(std::function<void()> done) {
    const auto [key, member] = next();
    pb::RangeRequest range;
    range.set_key(name_of(key));
    member->call("/etcdserverpb.KV/Range", range, [this, k = key, finish = std::move(done)](std::string_view m) {
      pb::RangeResponse answer;
      parse_into(answer, m);
      if (answer.kvs_size() != 1 || answer.kvs(0).mod_revision() != revisions_[k])
        fail("a read is stale: " + name_of(k));
      --in_flight_;
      finish();
    });
  }

  /// Keeps the history since the last compaction.
  void compact() {
    next_compaction_ += compact_every;
    pb::CompactionRequest request;
    request.set_revision(std::exchange(compacts_to_, newest_));
    if (request.revision() == std::exchange(compacted_, request.revision())) return;
    ++in_flight_;
    members_.front().call("/etcdserverpb.KV/Compact", request, [this](std::string_view) { --in_flight_; });
  }

  void take_events(std::string_view message) {
    pb::WatchResponse response;
    parse_into(response, message);
    if (response.canceled()) fail("a watch was cancelled: " + response.cancel_reason());
    watches_ += response.created() ? 1 : 0;
    for (const auto& event : response.events())
      if (events_due_-- == 0 || event.prev_kv().value().size() < object_maker::random_bytes) fail("an event is wrong");
  }

  bool turn(std::chrono::nanoseconds limit) {
    sockets_.clear();
    for (grpc_connection& member : members_) sockets_.push_back(member.flush());
    if (!wait_for(sockets_, limit)) return false;
    for (std::size_t i = 0; i < members_.size(); ++i) members_[i].receive(sockets_[i]);
    return true;
  }

  template <class Condition>
  void await(Condition holds) {
    while (!holds())
      if (!turn(reply_patience)) fail("the servers do not reply");
  }

  const bool has_pods_;
  std::deque<grpc_connection> members_;
  std::vector<pollfd> sockets_;
  object_maker values_{mean_pod_bytes};
  std::vector<std::int64_t> revisions_; ///< by key; 0 before the key exists
  std::vector<std::uint32_t> versions_;
  std::vector<std::size_t> order_;
  std::size_t calls_ = 0;
  std::size_t in_flight_ = 0;
  std::size_t watches_ = 0;
  std::size_t events_due_ = 0;
  std::int64_t newest_ = 0;
  std::int64_t compacts_to_ = 0;
  std::int64_t compacted_ = 0;
  steady_clock::time_point next_compaction_;
};

} // namespace
} // namespace quorumd::peers

int main(int argc, char** argv) {
  using namespace quorumd::peers;
  const std::string_view values = argc < 5 ? "" : argv[2];
  if (values != "random" && values != "pods") {
    std::fprintf(stderr, "usage: bench_everyday KEYS random|pods CERTIFICATES IP:PORT ...\n"
                         "CERTIFICATES is a folder with ca.crt, client.crt and client.key, or empty for no TLS.\n"
                         "Each line of the input is 'updates RATE SECONDS' or 'reads RATE SECONDS'.\n");
    return 64;
  }
  api_servers load({argv + 4, argv + argc}, static_cast<std::size_t>(parse_number("KEYS", argv[1], 1000, 1e7)),
                   values == "pods", argv[3]);
  load.fill();
  std::cout << "{}" << std::endl;
  std::string kind;
  workload w;
  for (double seconds = 0; std::cin >> kind >> w.rate >> seconds;) {
    w.length = std::chrono::duration<double>(seconds);
    load.run(kind == "reads", w);
  }
}
