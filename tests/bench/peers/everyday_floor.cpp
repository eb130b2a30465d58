// The floor for an update of the everyday load: three processes of one thread that only copy, sync and send. Each has
// one client, which sends a third of the updates and gets an event for every update. The event is also the answer.
//
// Every member syncs every update, and delivers it when it knows that two members have synced it. The servers send:
//
//                                            serial   parallel
//   the update, to the leader                   2/3        2/3
//   the update, to the followers                  2          2
//   "synced", to the followers      with the update          2
//   "synced", to the leader                       1          2
//   events                                        3          3
//
// Serial needs the fewest messages, because the leader syncs before it sends. Parallel waits for only one sync.
#include "tests/bench/peers/floor_parts.hpp"
#include "tests/bench/peers/workload.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <iostream>
#include <map>

namespace quorumd::peers {
namespace {

constexpr std::size_t member_count = 3;
constexpr std::size_t update_bytes = 2048 + 128; // the value, and the key in three places
constexpr std::size_t in_flight_max = 256;

struct message {
  enum class type : std::uint64_t { update, event, synced };
  type kind = type::update;
  std::uint64_t number = 0; ///< identifies the update; `synced` counts updates instead

  /// An event also has the previous value.
  [[nodiscard]] std::size_t bytes() const {
    if (kind == type::synced) return sizeof(message);
    return kind == type::event ? 2 * update_bytes : update_bytes;
  }
  void append_to(std::string& output) const {
    output.append(reinterpret_cast<const char*>(this), sizeof(message)).append(bytes() - sizeof(message), 'v');
  }
};

/// The connections of one process. All queued messages of a connection leave with one system call.
class connections {
 public:
  explicit connections(const std::vector<int>& sockets)
      : inputs_(sockets.size())
      , outputs_(sockets.size()) {
    for (const int socket : sockets) sockets_.push_back({.fd = socket, .events = POLLIN, .revents = 0});
  }

  [[nodiscard]] std::size_t size() const { return sockets_.size(); }
  void queue(std::size_t to, const message& m) { m.append_to(outputs_[to]); }

  /// Returns the events to wait for before receive().
  std::span<pollfd> flush() {
    for (std::size_t i = 0; i < size(); ++i) sockets_[i] = send_some(sockets_[i].fd, outputs_[i]);
    return sockets_;
  }

  void receive(const auto& take) {
    for (std::size_t from = 0; from < size(); ++from) {
      if ((sockets_[from].revents & ~POLLOUT) == 0) continue;
      std::string_view rest = inputs_[from] += receive_some(sockets_[from].fd, buffer_);
      for (message m; rest.size() >= sizeof m; rest.remove_prefix(m.bytes())) {
        std::memcpy(&m, rest.data(), sizeof m);
        if (rest.size() < m.bytes()) break;
        take(from, m);
      }
      inputs_[from].erase(0, inputs_[from].size() - rest.size());
    }
  }

 private:
  std::vector<pollfd> sockets_;
  std::vector<std::string> inputs_;
  std::vector<std::string> outputs_;
  std::vector<char> buffer_ = std::vector<char>(std::size_t{256} << 10);
};

struct role {
  bool leads = false;
  bool sends_before_sync = false;
  bool reports_syncs = true;
};

/// The first socket is the client's. The others lead to the followers, or to the leader.
[[noreturn]] void serve(log_file log, const std::vector<int>& sockets, role r) {
  constexpr std::size_t client = 0;
  connections links(sockets);
  const auto tell_peers = [&](const message& m) {
    for (std::size_t peer = client + 1; peer < links.size(); ++peer) links.queue(peer, m);
  };
  std::string batch;
  std::deque<std::uint64_t> undelivered;
  std::uint64_t delivered = 0;
  std::uint64_t synced_by_peer = 0;
  log.drop_cache();
  send_all(sockets[client], "r"); // ready
  for (;;) {
    if (::poll(links.flush().data(), links.size(), -1) < 0) fail_with_errno("cannot poll");
    links.receive([&](std::size_t from, const message& m) {
      if (m.kind == message::type::synced) {
        synced_by_peer = std::max(synced_by_peer, m.number);
        return;
      }
      if (r.leads || from == client) tell_peers(m);
      if (r.leads || from != client) {
        m.append_to(batch);
        undelivered.push_back(m.number);
      }
    });
    if (!batch.empty()) {
      if (r.sends_before_sync) links.flush();
      log.append_blocks_and_sync(batch);
      batch.clear();
      if (r.reports_syncs) tell_peers({message::type::synced, delivered + undelivered.size()});
    }
    for (; !undelivered.empty() && delivered < synced_by_peer; ++delivered) {
      links.queue(client, {message::type::event, undelivered.front()});
      undelivered.pop_front();
    }
  }
}

/// Returns when every event has come.
void run_round(connections& members, const workload& w) {
  schedule updates(w);
  std::map<std::uint64_t, steady_clock::time_point> due;
  for (std::size_t events_due = 0;;) {
    auto pause = updates.pause(steady_clock::now());
    if (!pause && events_due == 0) break;
    if (events_due >= in_flight_max * member_count) {
      pause.reset();
    } else if (const auto at = updates.start(steady_clock::now())) {
      due[updates.started()] = *at;
      members.queue(updates.started() % member_count, {message::type::update, updates.started()});
      events_due += member_count;
      continue;
    }
    if (!wait_for(members.flush(), pause.value_or(reply_patience)) && !pause) fail("the servers do not reply");
    members.receive([&](std::size_t from, const message& event) {
      --events_due;
      if (event.number % member_count != from) return;
      updates.complete(due.at(event.number), steady_clock::now());
      due.erase(event.number);
    });
  }
  updates.print_report();
}

} // namespace
} // namespace quorumd::peers

int main(int argc, char** argv) {
  using namespace quorumd::peers;
  const std::string_view syncs = argc == 3 ? argv[2] : "";
  if (syncs != "serial" && syncs != "parallel") {
    std::fprintf(stderr, "usage: bench_everyday_floor FOLDER serial|parallel\n"
                         "Each line of the input is 'updates RATE SECONDS'. The logs take 192 MiB in FOLDER.\n");
    return 64;
  }
  const bool parallel = syncs == "parallel";
  const std::array<tcp_pair, member_count> clients;
  const std::array<tcp_pair, member_count - 1> peers;
  child_processes servers;
  const auto start = [&](const std::vector<int>& sockets, role r) {
    servers.spawn([&] { serve(log_file(argv[1]), sockets, r); });
  };
  start({clients[0].server, peers[0].caller, peers[1].caller}, {.leads = true, .sends_before_sync = parallel});
  start({clients[1].server, peers[0].server}, {});
  start({clients[2].server, peers[1].server}, {.reports_syncs = parallel});
  std::array<char, 1> ready{};
  for (const tcp_pair& client : clients) receive_some(client.caller, ready);
  const auto& pids = servers.pids();
  std::cout << R"({"pids":[)" << pids[0] << ',' << pids[1] << ',' << pids[2] << "]}" << std::endl;

  connections members({clients[0].caller, clients[1].caller, clients[2].caller});
  std::string kind;
  workload w;
  for (double seconds = 0; std::cin >> kind >> w.rate >> seconds;) {
    if (kind != "updates") fail("expected 'updates', and got " + kind, 64);
    w.length = std::chrono::duration<double>(seconds);
    run_round(members, w);
  }
}
