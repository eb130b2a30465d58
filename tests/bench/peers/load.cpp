// Sends puts to one server, with the same keys, values and connections as `quorumd bench put`. It has one thread, and
// sends all puts that are due on a connection with one system call.
#include "tests/bench/peers/posix.hpp"
#include "tests/bench/peers/protocol.hpp"
#include "tests/bench/peers/workload.hpp"

#include <algorithm>
#include <deque>
#include <numeric>
#include <random>
#include <vector>

namespace quorumd::peers {
namespace {

constexpr std::size_t connections_max = 4;

/// A socket and its protocol.
class connection {
 public:
  connection(const std::string& protocol_name, const sockaddr_in& server)
      : socket_(connect_to(server))
      , protocol_(protocol_name == "grpc"        ? make_grpc_protocol()
                  : protocol_name == "zookeeper" ? make_zookeeper_protocol(socket_)
                                                 : make_plain_protocol()) {}

  void put(std::uint32_t client, std::string_view key, std::string_view value) { protocol_->put(client, key, value); }

  /// Sends as much as the socket takes, and returns the events to wait for.
  pollfd flush() { return send_some(socket_, protocol_->output()); }

  /// Adds the clients whose puts succeeded to `done`.
  void receive(std::vector<std::uint32_t>& done) {
    input_ += receive_some(socket_, buffer_);
    input_.erase(0, protocol_->parse(input_, done));
  }

 private:
  int socket_;
  std::unique_ptr<protocol> protocol_;
  std::vector<char> buffer_ = std::vector<char>(std::size_t{256} << 10);
  std::string input_; ///< an incomplete reply
};

/// Chooses random keys, and values that differ in their first bytes.
class put_source {
 public:
  explicit put_source(std::size_t value_bytes)
      : value_(value_bytes, '\0') {
    for (std::uint32_t i = 0; i < key_count; ++i) keys_.push_back(key_name(i));
    for (char& byte : value_) byte = static_cast<char>('!' + random_() % 90);
  }

  void put_next(connection& to, std::uint32_t client) {
    const std::uint64_t dice = random_();
    std::memcpy(value_.data(), &dice, std::min(sizeof dice, value_.size()));
    to.put(client, keys_[dice % key_count], value_);
  }

 private:
  std::mt19937_64 random_{1};
  std::vector<std::string> keys_;
  std::string value_;
};

void run_load(std::vector<connection>& connections, const workload& w) {
  put_source source(w.value_bytes);
  std::vector<std::optional<steady_clock::time_point>> due(w.clients); // empty while the client is free
  std::deque<std::uint32_t> free_clients(w.clients);
  std::iota(free_clients.begin(), free_clients.end(), 0);
  std::vector<pollfd> sockets(connections.size());
  std::vector<std::uint32_t> done;

  schedule writes(w);
  for (auto now = steady_clock::now(), last_reply = now;; now = steady_clock::now()) {
    for (; !free_clients.empty(); free_clients.pop_front()) {
      const std::uint32_t client = free_clients.front();
      due[client] = writes.start(now);
      if (!due[client]) break;
      source.put_next(connections[client % connections.size()], client);
    }
    std::ranges::transform(connections, sockets.begin(), &connection::flush);

    const auto pause = free_clients.empty() ? std::nullopt : writes.pause(steady_clock::now());
    if (!pause && writes.in_flight() == 0) break;
    if (now - last_reply > reply_patience) fail("the server does not reply");
    wait_for(sockets, pause.value_or(reply_patience));

    for (std::size_t i = 0; i < connections.size(); ++i) {
      if ((sockets[i].revents & ~POLLOUT) == 0) continue;
      done.clear();
      connections[i].receive(done);
      if (!done.empty()) last_reply = steady_clock::now();
      for (const std::uint32_t client : done) {
        if (client >= w.clients || !due[client]) fail("the server replied to a put that is not in flight");
        writes.complete(*due[client], last_reply);
        due[client].reset();
        free_clients.push_back(client);
      }
    }
  }
  writes.print_report();
}

} // namespace
} // namespace quorumd::peers

int main(int argc, char** argv) {
  using namespace quorumd::peers;
  const std::string protocol_name = argc < 3 ? "" : argv[1];
  if (protocol_name != "grpc" && protocol_name != "zookeeper" && protocol_name != "plain") {
    std::fprintf(stderr,
                 "usage: bench_peers_load grpc|zookeeper|plain IP:PORT [OPTIONS]\n"
                 "Sends puts over up to four connections, checks every reply, and prints one line of JSON.\n%s",
                 workload_usage);
    return 64;
  }
  const sockaddr_in server = parse_address(argv[2]);
  const workload w = parse_workload({argv + 3, argv + argc});
  std::vector<connection> connections;
  while (connections.size() < std::min(w.clients, connections_max)) connections.emplace_back(protocol_name, server);
  run_load(connections, w);
}
