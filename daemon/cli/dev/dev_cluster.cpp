#include "daemon/cli/dev/dev_cluster.hpp"

#include "config/exit_codes.hpp"
#include "config/host_limits.hpp"
#include "config/values.hpp"
#include "consensus/types/invariant.hpp"
#include "coro/asio_network.hpp"
#include "coro/entropy.hpp"
#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/cli/framework/terminal/end_signals.hpp"
#include "daemon/cli/framework/terminal/terminal.hpp"

#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <format>
#include <optional>
#include <utility>

namespace quorumd::cli {
namespace {

constexpr std::chrono::seconds dev_start_limit{60};
/// Longer than an election, so that a test sees the failover.
constexpr std::chrono::seconds dev_restart_delay{2};

std::string end_of_member(const member_process& m, int status) {
  const std::string& name = m.settings().node.name;
  if (WIFSIGNALED(status)) return std::format("{} was killed by signal {}", name, WTERMSIG(status));
  if (WEXITSTATUS(status) == config::exit_code::ok) return std::format("{} has stopped", name);
  return std::format("{} exited with {}: {}", name, WEXITSTATUS(status), m.last_words());
}

/// The size that the user has set for this key. The configuration reports a wrong one.
std::uint64_t size_set_in(const std::vector<std::string>& set, const std::string& key, std::uint64_t otherwise) {
  for (const std::string& one : set)
    if (one.starts_with(key + "=")) otherwise = config::parse_size(one.substr(key.size() + 1)).value_or(otherwise);
  return otherwise;
}

/// Why the start cannot succeed any more.
std::optional<error> obstacle_to_start(std::deque<member_process>& members) {
  if (asked_to_end()) return error(config::exit_code::unavailable, "a signal ended the start");
  for (member_process& m : members)
    if (const auto status = m.reap())
      return error(std::max(WEXITSTATUS(*status), config::exit_code::unavailable), end_of_member(m, *status));
  return std::nullopt;
}

/// Asks at the admin sockets, which need no certificate or user, whatever the settings are.
coro::task<int> await_members(coro::loop* l, std::deque<member_process>* members, std::optional<error>* failed) {
  coro::asio_network network;
  coro::system_entropy entropy;
  const coro::time_point until = l->now() + dev_start_limit;
  for (const member_process& m : *members) {
    constexpr std::chrono::milliseconds pause{2}; // nothing announces the first leader, so this polls
    client::client c(*l, network, entropy,
                     {.endpoints = {{.tcp = {}, .socket_path = m.settings().listen.admin}},
                      .backoff_min = pause,
                      .backoff_max = pause});
    while (!*failed) {
      client::client_body body = client::health_request{};
      const coro::time_point deadline = l->now() + std::chrono::seconds(1);
      const client::call_result answer = co_await c.call(std::move(body), deadline);
      const auto* const health = body_of<client::health_reply>(answer);
      if (health != nullptr && health->serving) break;
      *failed = obstacle_to_start(*members);
      if (!*failed && l->now() >= until)
        *failed = error(config::exit_code::unavailable,
                        std::format("{} did not serve within {} s: {}", m.settings().node.name, dev_start_limit.count(),
                                    m.last_words()));
      co_await l->timers().sleep_for(pause);
    }
    co_await c.stop();
  }
  co_return config::exit_code::ok;
}

} // namespace

result<void> dev_cluster::start() {
  std::signal(SIGCHLD, SIG_DFL); // if the caller ignores it, waitpid() finds no member
  if (const auto created = directory_.create(); !created) return created;
  if (const auto reserved = reserve_ports(); !reserved) return reserved;
  for (std::size_t i = 0; i < options_.members; ++i) {
    auto settings = settings_for(i);
    if (!settings) return settings.error();
    member_process& m = members_.emplace_back(std::move(*settings), directory_.lock());
    if (const auto started = m.start({.skips_syncs = options_.skips_syncs, .campaigns_first = i == 0}); !started)
      return started;
  }
  const coro::steady_clock clock;
  coro::loop loop("client", clock);
  std::optional<error> failed;
  (void)run_on_loop(loop, [&] { return await_members(&loop, &members_, &failed); });
  return failed ? *failed : result<void>();
}

result<void> dev_cluster::reserve_ports() {
  QUORUMD_INVARIANT(options_.client_ports.size() <= options_.members, "each port belongs to a member");
  for (std::size_t i = 0; i < 2 * options_.members; ++i) {
    const bool is_named = i < options_.client_ports.size();
    auto reserved = is_named ? daemon::port_reservation::of(options_.client_ports[i]) : daemon::port_reservation::any();
    if (!reserved)
      return error(config::exit_code::configuration,
                   (is_named ? std::format("--port {}: ", options_.client_ports[i]) : "cannot get a free port: ") +
                       reserved.error().message());
    ports_.push_back(std::move(*reserved));
  }
  return {};
}

result<config::settings> dev_cluster::settings_for(std::size_t member) const {
  const auto name_of = [](std::size_t i) { return std::format("n{}", i + 1); };
  const auto address = [this](std::size_t i) { return std::format("127.0.0.1:{}", ports_.at(i).port()); };
  // The smallest log that takes the largest request.
  const std::uint64_t request =
      size_set_in(options_.set, "limits.request_bytes_max", config::limits_settings().request_bytes_max);
  const std::uint64_t least =
      std::clamp((2 * request + config::mib - 1) / config::mib * config::mib, config::mib, config::gib);
  const std::string segment = config::format_size(size_set_in(options_.set, "storage.segment_bytes", least));
  // The directory's name gives each cluster an id of its own.
  std::vector<std::string> set{"storage.segment_bytes=" + segment,
                               "storage.reserve_bytes=" + segment,
                               "runtime.loops=1",
                               "cluster.name=" + directory().filename().string(),
                               "node.name=" + name_of(member),
                               "listen.client=" + address(member),
                               "listen.peer=" + address(options_.members + member)};
  for (std::size_t i = 0; i < options_.members; ++i)
    set.push_back(std::format("cluster.members.{}={}", name_of(i), address(options_.members + i)));
  set.insert(set.end(), options_.set.begin(), options_.set.end());
  // The environment is left out: QUORUMD_NODE_DATA_DIR or QUORUMD_CLUSTER_JOIN would be meant for a real node.
  auto settings = config::single_node(directory() / name_of(member), set, {}, config::this_host().memory_bytes);
  if (!settings) return error(config::exit_code::configuration, settings.error().list().front().text());
  return std::move(*settings);
}

bool dev_cluster::supervise() {
  const auto now = std::chrono::steady_clock::now();
  for (member_process& m : members_) {
    if (const auto status = m.reap()) {
      const bool restarts = WIFSIGNALED(*status);
      if (restarts) restarts_due_[&m] = now + dev_restart_delay;
      remark(end_of_member(m, *status) +
             (restarts ? std::format(". It starts again in {} s", dev_restart_delay.count()) : ""));
    }
    if (const auto due = restarts_due_.find(&m); due != restarts_due_.end() && now >= due->second) {
      restarts_due_.erase(due);
      if (const auto started = m.start({.skips_syncs = options_.skips_syncs}); !started)
        remark(started.error().message());
    }
  }
  return !restarts_due_.empty() || std::ranges::any_of(members_, &member_process::runs);
}

} // namespace quorumd::cli
