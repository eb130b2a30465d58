#pragma once

#include "tests/cluster/moved_clock.hpp"
#include "tests/cluster/process.hpp"
#include "tests/cluster/proxy.hpp"
#include "tests/cluster/raw_client.hpp"
#include "tests/cluster/words.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::testing {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// The program under test: from this build, or from CLUSTER_PROGRAM.
[[nodiscard]] std::string quorumd_program();

/// The content of a file; empty if it does not exist.
[[nodiscard]] std::string read_file(const std::string& path);

/// The output of a command and its exit code.
struct command_result {
  int code = -1;
  std::string output;
  std::string errors;
};

/// The host of a node, if it is not the common one.
struct host {
  std::string ip;
  int network = -1; ///< a file descriptor of its network namespace
};

struct cluster_options {
  std::size_t nodes = 3;        ///< members of the cluster at its start
  std::size_t witnesses = 0;    ///< the last members are witnesses
  std::size_t spares = 0;       ///< additional nodes, which join through the first one when they start
  bool proxied = false;         ///< the members connect through proxies
  bool lose_unsynced = false;   ///< kill() simulates a power cut
  std::vector<std::string> set; ///< KEY=VALUE for every node
  std::string data_root;        ///< the parent of the data directories; empty: the cluster's folder
  std::optional<unsigned> files_max;
  std::optional<unsigned> file_bytes; ///< maximum size of a file
  std::vector<host> hosts;            ///< one for each node; empty: all use one address of this machine
  std::vector<std::string> groups;    ///< the control group of each node, as in `launch`
  bool moved_clocks = false;          ///< each node has its own clocks; not together with `lose_unsynced`
  bool steady = false;                ///< the leader and the streams outlast the stalls of a busy machine
};

/// Real daemons with their own address and folder, which depend on the test's name and this process. This object ends
/// everything that was started. If a test fails, its folder stays, and its path and the ends of the logs are printed.
class cluster {
 public:
  explicit cluster(const std::string& name, cluster_options o = {});
  cluster(const cluster&) = delete;
  cluster& operator=(const cluster&) = delete;
  ~cluster();

  [[nodiscard]] std::size_t size() const { return nodes_.size(); }
  static constexpr std::size_t none = static_cast<std::size_t>(-1);

  // --- nodes, numbered from 0 ---
  void start(std::size_t i, const std::vector<std::string>& set = {});
  void start_all();
  /// The program that the node runs from its next start on.
  void run_program(std::size_t i, const std::string& program) { nodes_[i].program = program; }
  /// Sends SIGKILL. With `lose_unsynced`, unsynced data is lost, completely or, if the seed is not 0, in part.
  void kill(std::size_t i, std::uint64_t seed = 0);
  /// Sends SIGKILL to all nodes before it waits for any.
  void kill_all(std::uint64_t seed = 0);
  /// Makes the node die at this moment after arm(), for example at `synced wal/ 3` (shim/journal.hpp). Takes effect at
  /// the next start, until the node has died. Needs `lose_unsynced`.
  void die_at(std::size_t i, const std::string& moment) { nodes_[i].moment = moment; }
  void arm(std::size_t i);
  /// Waits until the node has died at its moment, and loses its unsynced data like kill(). Fails the test after a time
  /// limit.
  void wait_death(std::size_t i, std::uint64_t seed = 0);
  /// Sends SIGTERM and returns the exit code. It first waits until the program is loaded: an earlier signal kills it.
  int stop(std::size_t i);
  void pause(std::size_t i);
  void resume(std::size_t i);
  [[nodiscard]] process& node(std::size_t i) { return *nodes_[i].daemon; }
  [[nodiscard]] bool running(std::size_t i);
  /// From the next start on, syncs report success but make nothing durable.
  void lie_about_syncs(bool lie) { lie_ = lie; }

  /// Needs `moved_clocks`.
  [[nodiscard]] moved_clock& clock(std::size_t i) { return *nodes_[i].clock; }

  // --- places ---
  [[nodiscard]] const std::string& ip() const { return ip_; }
  [[nodiscard]] const std::string& ip(std::size_t i) const {
    return options_.hosts.empty() ? ip_ : options_.hosts[i].ip;
  }
  [[nodiscard]] std::string node_name(std::size_t i) const { return "n" + std::to_string(i + 1); }
  [[nodiscard]] place client_place(std::size_t i) const { return {ip(i), port(i, 1)}; }
  [[nodiscard]] place peer_place(std::size_t i) const { return {ip(i), port(i, 2)}; }
  [[nodiscard]] std::string endpoint(std::size_t i) const;
  [[nodiscard]] std::string endpoints() const;
  [[nodiscard]] std::string socket(std::size_t i) const { return sockets_ + "/" + node_name(i) + ".sock"; }
  [[nodiscard]] std::string data(std::size_t i) const { return data_root_ + "/" + node_name(i); }
  [[nodiscard]] const std::string& folder() const { return folder_; }
  [[nodiscard]] std::string config(std::size_t i) const { return folder_ + "/" + node_name(i) + ".yaml"; }
  [[nodiscard]] std::string log(std::size_t i) const;
  [[nodiscard]] bool logged(std::size_t i, const std::string& text) const { return log(i).contains(text); }
  [[nodiscard]] bool logged_within(std::size_t i, const std::string& text, milliseconds at_most) const;
  /// Writes a file into the folder and returns its path.
  std::string write_file(const std::string& name, const std::string& content) const;
  /// The configuration file of a node, with other members than the cluster's.
  [[nodiscard]] std::string config_text(std::size_t i, const std::vector<std::string>& member_lines,
                                        const std::string& cluster_name) const;
  [[nodiscard]] std::vector<std::string> member_lines() const;
  [[nodiscard]] const std::string& cluster_name() const { return cluster_name_; }
  [[nodiscard]] proxy& links() { return *proxy_; }

  // --- state ---
  [[nodiscard]] std::optional<client::status_row> status(std::size_t i) const { return own_status(client_place(i)); }
  /// A running node that leads and that a majority follows. Fails the test after the time limit.
  std::size_t wait_leader(milliseconds at_most = seconds(20), std::size_t other_than = none);
  std::size_t follower();
  void wait_healthy(std::size_t i, milliseconds at_most = seconds(20));
  void wait_all_healthy();
  void wait_keys(std::size_t i, std::uint64_t at_least);
  /// Checks that the exports of all nodes at one revision are equal and have all words.
  void check_all_hold(const std::vector<word>& words);

  // --- the command line ---
  [[nodiscard]] command_result run(const std::vector<std::string>& arguments, const std::string& input = {});
  /// Runs another program than quorumd. Its path is the first word.
  [[nodiscard]] command_result run_other(const std::vector<std::string>& words, const std::string& input = {});
  /// Prepares a start of any program. Its output goes to NAME.out and NAME.err in the cluster's folder.
  [[nodiscard]] launch beside(const std::string& name, std::vector<std::string> words) const;
  [[nodiscard]] command_result at(std::size_t i, std::vector<std::string> arguments, const std::string& input = {});
  [[nodiscard]] command_result anywhere(std::vector<std::string> arguments, const std::string& input = {});

 private:
  friend class import_run;
  struct node_state {
    std::unique_ptr<process> daemon;
    std::string program = quorumd_program();
    std::string moment; ///< the moment at which it dies; empty: none
    std::unique_ptr<moved_clock> clock;
    bool paused = false;
  };
  [[nodiscard]] std::uint16_t port(std::size_t i, unsigned purpose) const {
    return static_cast<std::uint16_t>(20000 + 10 * i + purpose);
  }
  [[nodiscard]] std::string side(std::size_t i) const { return data(i) + ".side"; }
  [[nodiscard]] std::string clock_file(std::size_t i) const { return folder_ + "/" + node_name(i) + ".clock"; }
  void lose(std::size_t i, std::uint64_t seed);
  void tell_of_failure() const;

  cluster_options options_;
  std::string cluster_name_;
  std::string ip_;
  std::string folder_;
  std::string data_root_;
  std::string sockets_;
  bool lie_ = false;
  unsigned commands_ = 0;
  std::vector<node_state> nodes_;
  std::unique_ptr<proxy> proxy_;
};

/// Checks that the command succeeded.
command_result done(command_result r);
/// NAME=HOST:PORT, for `quorumd member`.
[[nodiscard]] std::string at_peer(cluster& c, std::size_t i);

/// `quorumd import -` in the background, with input in pieces.
class import_run {
 public:
  explicit import_run(cluster& c, const std::vector<std::string>& more = {});

  /// Returns when the import has read the lines. The last ones are still in flight then.
  void feed(const std::vector<word>& words, std::size_t from, std::size_t to);
  /// Ends the input. Fails the test unless every line is acknowledged.
  void finish(std::size_t expected);
  [[nodiscard]] command_result end(milliseconds at_most = seconds(90));

 private:
  std::string output_;
  std::string errors_;
  process process_;
};

} // namespace quorumd::testing
