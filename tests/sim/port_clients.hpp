#pragma once

#include "coro/task_group.hpp"
#include "daemon/client/client.hpp"
#include "daemon/client/client_session.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "tests/sim/cluster.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

namespace quorumd::sim {

/// The clients of a run that use the real client library, from hosts of their own over the simulated network. Several
/// may share a line, which has one connection at a time to a node that the library chooses. Requests and answers are
/// passed on unchanged.
///
/// If the library says that a request had no effect, it must have had none, even if the connection broke within it. A
/// command that it sends again must not take effect twice.
class port_clients {
 public:
  port_clients(scheduler& s, cluster& c, const plan& p, counters& n);
  port_clients(const port_clients&) = delete;
  port_clients& operator=(const port_clients&) = delete;
  /// Pending requests get no answer any more.
  ~port_clients();

  void submit(std::uint64_t line, node::write_request r);
  void submit(std::uint64_t line, node::read_request r);

  // Sessions. Each belongs to the client with that slot, and numbers the commands for submit().
  /// Opens a session, which replaces the client's last one.
  void open_session(std::uint64_t line, node::reply_to to, coro::time_point deadline, std::chrono::milliseconds idle);
  /// Closes the session in the cluster.
  void close_session(std::uint32_t client);
  /// The client's next command.
  [[nodiscard]] kv::session_call next_command(std::uint32_t client);
  /// All commands so far were answered, and will not be repeated.
  void answered(std::uint32_t client);

  /// Call it at the end of a run.
  void gather(counters& into) const;

 private:
  struct line {
    std::unique_ptr<coro::network> network;
    sim_entropy entropy;
    std::unique_ptr<client::client> client;
  };
  struct session {
    client::client_session session;
    std::vector<client::client_session::turn> open; ///< commands that may be sent again
  };
  [[nodiscard]] client::client_options draw_options(prng p) const;
  template <class Reply>
  using answer_of = void (node::reply_sink::*)(const node::reply_to&, const kv::result<Reply>&);
  template <class Reply>
  void pass_on(const node::reply_to& to, const client::call_result& r, answer_of<Reply> how);
  static coro::task<void> write(port_clients* all, client::client* by, node::write_request r);
  static coro::task<void> read(port_clients* all, client::client* by, node::read_request r);
  static coro::task<void> open(client::client_session* s, node::reply_to to, coro::time_point deadline,
                               std::chrono::milliseconds idle);
  static coro::task<void> close(std::unique_ptr<session> s, coro::time_point deadline);
  static coro::task<void> end(port_clients* all);
  void add_line();

  scheduler& clock_;
  cluster& cluster_;
  const plan& plan_;
  counters& counters_;
  std::unique_ptr<coro::loop> loop_;
  std::vector<std::unique_ptr<line>> lines_;
  std::map<std::uint32_t, std::unique_ptr<session>> sessions_; ///< by client
  std::unique_ptr<coro::task_group> asking_;
  std::unique_ptr<coro::task_group> ending_;
};

} // namespace quorumd::sim
