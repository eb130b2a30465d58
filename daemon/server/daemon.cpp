#include "daemon/server/daemon.hpp"

#include "config/exit_codes.hpp"
#include "config/phrases/phrases.hpp"
#include "config/validate.hpp"
#include "consensus/storage/posix_files.hpp"
#include "consensus/storage/reserve.hpp"
#include "coro/asio_network.hpp"
#include "daemon/api/admin_socket.hpp"
#include "daemon/api/auth/passwords.hpp"
#include "daemon/api/client_port.hpp"
#include "daemon/marks/copy_report.hpp"
#include "daemon/node/node.hpp"
#include "daemon/server/chartered_member.hpp"
#include "daemon/server/chosen_ports.hpp"
#include "daemon/server/disk_probe.hpp"
#include "daemon/server/health_monitor.hpp"
#include "daemon/server/join.hpp"
#include "daemon/server/join_token.hpp"
#include "daemon/server/jwt_files.hpp"
#include "daemon/server/listeners.hpp"
#include "daemon/server/log_observer.hpp"
#include "daemon/server/memory_limit.hpp"
#include "daemon/server/open_files.hpp"
#include "daemon/server/options.hpp"
#include "daemon/server/process_lifecycle.hpp"
#include "daemon/server/recovery_aid.hpp"
#include "daemon/server/reloader.hpp"
#include "daemon/server/routes_file.hpp"
#include "daemon/server/security.hpp"
#include "daemon/server/version/version.hpp"
#include "daemon/server/waiting_node.hpp"
#include "daemon/telemetry/collector.hpp"
#include "daemon/telemetry/logging.hpp"
#include "daemon/telemetry/profile/free_memory.hpp"
#include "daemon/telemetry/profile/gperf_profiler.hpp"
#include "daemon/telemetry/service_manager.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/use_future.hpp>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <format>
#include <future>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace quorumd::daemon {
namespace {

using config::exit_code::ok;

constexpr std::chrono::seconds stop_margin{15}; ///< time after shutdown.grace until systemd kills the process
/// How long to wait until names and addresses to listen on exist.
constexpr std::chrono::seconds listen_patience{30};

constexpr const char* waiting_status = "waiting for the other members";

/// A running daemon. Its parts are created from bottom to top and destroyed from top to bottom.
class server final : private node::process_reports {
 public:
  server(const config::settings& s, const reread& again, const serve_options& how, const file_shares& f,
         process_lifecycle& l)
      : settings_(s)
      , reread_(again)
      , how_(how)
      , open_files_(f)
      , lifecycle_(l) {
    const std::size_t n = loops_of(s);
    for (std::size_t i = 0; i < n; ++i)
      loops_.push_back(std::make_unique<coro::loop>(std::format("loop-{}", i), clock_));
  }

  int run() {
    for (const std::string& wrong :
         {security_.open(settings_, began_plain(settings_, files_)), chartered_.open(settings_, files_, network_),
          jwt_.open(settings_.auth), audit_.check()}) {
      if (wrong.empty()) continue;
      telemetry::critical("start_failed", "{error}", wrong);
      return config::exit_code::configuration;
    }
    site_.open(settings_, home());
    observer_.on_leading([this](bool leads) { site_.links().set_leading(leads); });
    if (const ended_with code = recover()) return *code;
    if (const ended_with code = listen()) return *code;
    for (auto& l : loops_) l->start();
    if (const ended_with code = join_cluster()) return end(*code);
    if (how_.campaigns_first) node_->call([this](node::keyspace&) { node_->the_raft().core().campaign(); });
    int signal = catch_up();
    if (signal == 0) {
      boost::asio::co_spawn(home().get_executor(), serve_clients(), boost::asio::use_future).get();
      signal = wait_until_ready();
    }
    if (signal == 0) {
      announce();
      signal = wait_for_stop();
    }
    tell_stopping(signal);
    leave_cluster();
    telemetry::info("stopped", "stopped");
    return end(ok);
  }
  /// The signal that stopped the node, or 0.
  [[nodiscard]] int stopped_by() const { return stopped_by_; }

 private:
  [[nodiscard]] coro::loop& home() { return *loops_.front(); }
  [[nodiscard]] coro::loop& network_loop() { return *loops_[1 % loops_.size()]; }

  /// The exit code if the start fails; otherwise empty.
  using ended_with = std::optional<int>;

  void tell_stopping(int signal) {
    stopped_by_ = signal;
    telemetry::info("stopping", "stopping on {signal}", signal == SIGTERM ? "SIGTERM" : "SIGINT");
    manager_.stopping(settings_.shutdown.grace + stop_margin);
  }

  /// Runs the recovery on another thread, so that this one can handle signals. A signal ends the process at once:
  /// recovery survives an interruption like a crash.
  ended_with recover() {
    const coro::time_point began = clock_.now();
    bool is_late = false; // a quick join opens its ports only once
    auto recovering = std::async(std::launch::async, [this, s = settings_] { return open_node(s); });
    while (recovering.wait_for(std::chrono::milliseconds(20)) != std::future_status::ready) {
      const bool awaits_founders = waiting_.awaits_founders();
      const bool is_due = awaits_founders || clock_.now() - began >= std::chrono::seconds(1);
      if (is_due && !std::exchange(is_late, true) && may_wait_to_join()) waiting_.open(settings_, network_, security_);
      // An operator starts the first members one after the other. systemd's watchdog runs from here on.
      if (awaits_founders && !std::exchange(announced_, true)) manager_.ready(waiting_status);
      const int signal = wait_for_signal(std::chrono::milliseconds(0));
      if (signal == 0) continue;
      tell_stopping(signal);
      telemetry::info("stopped", "stopped during recovery; the next start repeats it");
      std::_Exit(lifecycle_.end(ok, stopped_by_));
    }
    waiting_.close();
    if (const auto opened = recovering.get(); !opened) {
      telemetry::critical("start_failed", "{error}", opened.error().message());
      return exit_code_of(opened.error());
    }
    const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(clock_.now() - began);
    telemetry::info("recovered", "{member} of cluster {cluster}: recovered {path} in {duration_ms} ms",
                    settings_.node.name, node_->self().cluster_name, settings_.node.data_dir.string(), took.count());
    warn_about_members(settings_, node_->self(), node_->members_differ());
    return std::nullopt;
  }

  [[nodiscard]] bool may_wait_to_join() {
    return (settings_.cluster.joins() || settings_.cluster.auto_join) &&
           !storage::read_identity(files_, settings_.node.data_dir.string());
  }

  /// `s` is a copy, because the main thread may reload the settings meanwhile.
  storage::result<void> open_node(const config::settings& s) {
    node::environment seams{.group_loop = home(),
                            .network_loop = network_loop(),
                            .clock = clock_,
                            .network = chartered_.options() ? *chartered_.network() : security_.members(),
                            .entropy = entropy_,
                            .fatal = lifecycle_,
                            .files = files_,
                            .log_worker = log_worker_,
                            .prepare_worker = prepare_worker_,
                            .snapshot_worker = snapshot_worker_,
                            .passwords = &passwords_,
                            .observer = observer_,
                            .peer_observer = observer_,
                            .reports = this,
                            .heap = profile::allocator_gauge()};
    for (std::size_t i = 1; i < loops_.size(); ++i) seams.further_loops.push_back(loops_[i].get());
    storage::make_start_room(files_, s.node.data_dir.string(), node_options_of(s).wal.start_room_bytes);
    recovery_aid aid(seams, manager_);
    if (auto upgraded = aid.upgrade_directory(s.node.data_dir.string()); !upgraded) return upgraded;
    node::node_options options = node_options_of(s);
    options.hotstuff = chartered_.options();
    options.transport.handshakes_max = open_files_.strangers;
    if (auto met = meet_cluster(s, options); !met) return met;
    options.group.id_of = [cluster = options.self.cluster_name](std::string_view name, log_index changed_at) {
      return member_id(cluster, name, changed_at);
    };
    options.group.routes = routes_;
    auto opened = node::node::open(std::move(options), seams, aid.progress(), &aid);
    if (!opened) return opened.error();
    node_ = std::move(*opened);
    node_->memory().set_volume_capacity(volume_capacity_of(settings_)); // the format of snapshots depends on it
    routes_file_.load();
    return {};
  }

  [[nodiscard]] std::int32_t certificate_days() const override {
    return static_cast<std::int32_t>(security_.days_left());
  }
  [[nodiscard]] coro::duration disk_wait() const override { return disk_probe_.wait(); }
  [[nodiscard]] bool measure(coro::loop& l, const node::relayed_receiver& done) const override {
    return collector_->report(l, true, done);
  }
  void survey(const client::clients_request& r, coro::loop& l, const node::relayed_receiver& done) const override {
    clients_->survey().ask(
        r, {}, [&l, done](client::clients_reply found) { l.post([done, found = std::move(found)] { done(found); }); });
  }
  [[nodiscard]] client::links_reply links() const override {
    const node::keyspace& space = node_->the_keyspace();
    link::moment now = link::moment_of(clock_, node_->self().boot);
    now.unix_ms = space.cluster().calendar(now.unix_ms).latest_ms;
    return site_.links().report(space.store(), now, node_->the_group().leader().missed(clock_.now()),
                                node_->memory().free_bytes());
  }

  storage::result<void> meet_cluster(const config::settings& s, node::node_options& options) {
    const join_seams seams{.clock = clock_,
                           .network = security_.clients(),
                           .peer_network = security_.members(),
                           .entropy = entropy_,
                           .files = files_};
    const auto waiting = [this](const std::string& why, bool for_founders) {
      manager_.extend_start(start_extension);
      waiting_.set_reason(why, for_founders);
    };
    if (s.cluster.joins()) return find_cluster(s, options, seams, waiting);
    if (s.cluster.auto_join) return found_or_join(s, options, seams, waiting);
    if (s.cluster.by_charter()) return {};
    options.ends_if_started_before = true;
    return check_first_start(s, options.self, seams);
  }

  ended_with listen() {
    std::vector<coro::loop*> loops;
    for (auto& l : loops_) loops.push_back(l.get());
    api::client_port::options port = client_options_of(settings_);
    if (began_plain(settings_, files_)) port.session.https_peers = false;
    if (settings_.auth.open_members_and_renewals == config::auto_switch::automatic)
      port.session.open_if_lenient = &node_->the_group().auth();
    port.routes = routes_;
    port.memory = &node_->memory().heap();
    port.session.jwt = &jwt_.keys();
    port.clients_max = open_files_.clients;
    clients_ = std::make_unique<api::client_port>(home(), loops, node_->the_group(), std::move(port), observer_);
    collector_ = std::make_unique<telemetry::collector>(*node_, *clients_, loops, clock_);
    collector_->set_certificate_days(security_.days_left());
    clients_->invited().set_terms(join_token::terms_of(settings_.tls));
    clients_->set_directory(node_->keyspaces());
    clients_->set_reporter(*collector_);
    profiler_ = std::make_unique<profile::gperf_profiler>(home());
    clients_->set_profiler(*profiler_);
    collector_->set_exposed_ports(exposures(settings_).size());
    report_exposure();
    for (const std::string& warning : exposures(settings_)) telemetry::warn("port_exposed", "{reason}", warning);
    for (const std::string& unknown : admins_.add(settings_.admin.users, settings_.admin.groups))
      telemetry::warn("admin_unknown", "{reason}", unknown);

    auto admin = api::admin_socket::open(home(), network_, settings_.listen.admin.string());
    if (!admin.error.empty()) {
      telemetry::critical("start_failed", "{error}", admin.error);
      return admin.lacks_space ? config::exit_code::disk : config::exit_code::configuration;
    }
    admin_socket_ = std::move(admin.socket);
    admin_acceptor_ = std::move(admin.acceptor);
    for (const client_listener& l : client_listeners(settings_)) {
      auto& a = l.only_metrics ? metrics_acceptors_.emplace_back()
                               : client_acceptors_.emplace_back(l.keyspace, nullptr).second;
      if (const ended_with failed = listen_for(a, l.key, l.at)) return failed;
      a = security_.secure(std::move(a), l);
      bound_.push_back(l);
      if (l.at.port == 0 || l.at.host == "*") bound_.back().at = {a->local().host, a->local().port};
    }
    return std::nullopt;
  }

  void report_exposure() {
    const std::size_t ports = exposures(settings_).size();
    if (ports == 0) return;
    node_->conditions().post(
        "ports",
        {{.code = name_of(health::code::port_exposed),
          .title = "A port is exposed without TLS",
          .text = std::format(
              "{} listens on {} beyond its machine without TLS: others on the network can read and change the traffic.",
              settings_.node.name, phrases::counted(ports, "port")),
          .advice = "Set tls.clients and tls.members, or keep the ports on a trusted network."}});
  }

  ended_with listen_for(std::unique_ptr<coro::acceptor>& to, const char* key, const config::address& at) {
    return listen_at(key, at.text(), [&]() -> boost::system::error_code {
      auto acceptor = network_.listen(home(), endpoint_of(at));
      if (!acceptor) return acceptor.error();
      to = std::move(*acceptor);
      return {};
    });
  }

  /// Listens at the address. During boot, names and addresses may appear late, so it waits for them. Other errors are
  /// final.
  template <class Try>
  ended_with listen_at(const char* key, const std::string& at, Try listen_once) {
    const coro::time_point until = clock_.now() + listen_patience;
    for (bool told = false;;) {
      const boost::system::error_code error = listen_once();
      if (!error) return std::nullopt;
      if (!may_come_later(error)) {
        telemetry::critical("listen_failed", "{setting}: cannot listen on {address}: {error}{}", key, at,
                            error.message(),
                            error == boost::asio::error::address_in_use
                                ? ". Is another daemon running? Stop it, or choose another address"
                                : "");
        return config::exit_code::configuration;
      }
      if (clock_.now() >= until) {
        telemetry::critical("listen_failed",
                            "{setting}: cannot listen on {address}: {error}, still after {} s. systemd will start the "
                            "daemon again. If the "
                            "address is wrong, correct {}",
                            key, at, error.message(), listen_patience.count(), key);
        return config::exit_code::not_yet;
      }
      if (!std::exchange(told, true))
        telemetry::warn("listen_delayed", "{setting}: cannot listen on {address} yet: {error}. Trying for {} s", key,
                        at, error.message(), listen_patience.count());
      manager_.extend_start(start_extension);
      if (const int signal = wait_for_signal(std::chrono::milliseconds(250)); signal != 0) {
        tell_stopping(signal);
        return ok;
      }
    }
  }

  static bool may_come_later(boost::system::error_code error) {
    using namespace boost::asio::error;
    return error == host_not_found || error == host_not_found_try_again || error == no_data ||
           error == boost::system::errc::address_not_available;
  }

  /// Starts the peer port and the admin socket first, so that 'quorumd status' shows the progress of the replay.
  ended_with join_cluster() {
    std::string all = settings_.listen.peer.text();
    for (const std::string& more : settings_.listen.more_peers) all += std::format(" or {}", more);
    const ended_with failed = listen_at("listen.peer", all, [this]() -> boost::system::error_code {
      auto started =
          boost::asio::co_spawn(network_loop().get_executor(), node_->start(), boost::asio::use_future).get();
      return started ? boost::system::error_code() : started.error();
    });
    if (!failed) boost::asio::co_spawn(home().get_executor(), serve_admins(), boost::asio::use_future).get();
    return failed;
  }

  /// Waits until everything that was committed before the start is applied. Answers before that could lack acknowledged
  /// writes. Returns a signal that came meanwhile, or 0.
  int catch_up() {
    constexpr std::chrono::milliseconds step{100};
    for (std::uint64_t before = 0;;) {
      const auto [done, applied] =
          boost::asio::co_spawn(home().get_executor(), catch_up_for(step), boost::asio::use_future).get();
      if (done) return 0;
      if (std::exchange(before, applied) != applied) manager_.extend_start(start_extension);
      if (const int signal = wait_for_signal(std::chrono::milliseconds(0)); signal != 0) return signal;
    }
  }

  /// A node that joined is ready when it has caught up and votes, which may take long. Returns a signal that came
  /// meanwhile, or 0.
  int wait_until_ready() {
    if (node_->is_joining())
      telemetry::info("catching_up", "catching up with the cluster. Until then, this member serves no data");
    coro::time_point extend_at = clock_.now();
    for (;;) {
      const bool has_leader = node_->the_group().leader().known();
      if (!node_->is_joining() && !(has_leader ? awaits_vote() : lifecycle_.waits_for_leader())) break;
      if (has_leader && clock_.now() >= extend_at) {
        manager_.extend_start(start_extension);
        extend_at = clock_.now() + start_extension / 3;
      }
      if (const int signal = wait_for_signal(std::chrono::milliseconds(10)); signal != 0) return signal;
    }
    if (settings_.auth.open_members_and_renewals == config::auto_switch::automatic &&
        node_->the_group().auth().is_lenient())
      telemetry::warn(
          "lenient_authentication",
          "this data began in etcd or an earlier quorumd, so clients without a user may list the members and "
          "renew leases, also with authentication on. Set auth.open_members_and_renewals=false unless Patroni "
          "before 4.1.1 needs that");
    return 0;
  }

  [[nodiscard]] bool awaits_vote() const {
    return std::ranges::any_of(node_->conditions().reported(clock_.now()),
                               [](const health::condition& c) { return is(c, health::code::joining); });
  }

  coro::task<std::pair<bool, std::uint64_t>> catch_up_for(coro::duration at_most) {
    const bool done = co_await node_->catch_up(at_most);
    co_return std::pair(done, node_->applied_in_all_groups());
  }

  coro::task<void> serve_admins() {
    clients_->serve(std::move(admin_acceptor_), [this](const coro::credentials& c) { return admins_.judge(c); });
    for (auto& a : metrics_acceptors_) clients_->serve_metrics(std::move(a));
    tasks_ = std::make_unique<coro::task_group>(home());
    tasks_->spawn(profile::run_freeing_memory(&home()));
    tasks_->spawn(routes_file_.run_saving(&home(), &snapshot_worker_));
    monitor_ = std::make_unique<health_monitor>(*node_, node_->conditions());
    tasks_->spawn(monitor_->run());
    tasks_->spawn(disk_probe_.run(&home(), &node_->conditions(), [this] { return node_->applied_in_all_groups(); }));
    if (const auto interval = manager_.watchdog_interval()) {
      std::vector<coro::loop*> loops;
      for (auto& l : loops_) loops.push_back(l.get());
      watchdog_ = std::make_unique<telemetry::watchdog>(manager_, std::move(loops));
      tasks_->spawn(watchdog_->run_feeding(*interval));
    }
    co_return;
  }

  coro::task<void> serve_clients() {
    for (auto& [keyspace, a] : client_acceptors_) clients_->serve_keyspace(std::move(a), keyspace);
    site_.links().start();
    co_return;
  }

  void announce() {
    const config::tls_settings& t = settings_.tls;
    const bool needs_certificates =
        t.clients == config::tls_use::required && t.client_certs == config::tls_use::required;
    if (!needs_certificates && node_->the_group().auth().known() && !node_->the_group().auth().needs_users() &&
        !settings_.keyspaces.default_closed && !settings_.listen.client.loopback())
      telemetry::warn(
          "open_to_all",
          "every client that reaches {address} can read and change everything. Run 'quorumd auth enable', or set "
          "tls.client_certs=required",
          settings_.listen.client.text());
    lifecycle_.announce(settings_, node_->self(), bound_);
    manager_.ready(std::format("serving clients at {}", settings_.listen.client.text()));
  }

  int wait_for_stop() {
    announced_ = true;
    for (;;) {
      node_->set_memory_limit(memory_.look());
      node_->memory().set_volume_capacity(volume_capacity_of(settings_));
      if (const int signal = wait_for_signal(std::min(reloader_.idle_for(), memory_limit::look_every))) return signal;
    }
  }

  /// Returns a signal that stops the daemon, or 0. Every wait of the main thread is this one, because a start may wait
  /// for other members, which in turn wait for this node's new certificate.
  int wait_for_signal(std::chrono::milliseconds at_most) {
    const int signal = signals_.wait(at_most);
    if (signal != 0 && signal != SIGHUP) return signal;
    if (signal == SIGHUP) reload_all();
    reloader_.look();
    if (announced_ && !tasks_ && clock_.now() - alive_at_ >= std::chrono::seconds(1)) { // see recover()
      alive_at_ = clock_.now();
      manager_.alive();
    }
    return 0;
  }

  void reload_all() {
    if (announced_) manager_.reloading(); // systemd would take the end of a reload for the end of the start
    if (reloader_.reload_all().admins) reload_admins();
    if (clients_) clients_->invited().set_terms(join_token::terms_of(settings_.tls));
    if (announced_)
      manager_.ready(clients_ ? std::format("serving clients at {}", settings_.listen.client.text()) : waiting_status);
  }

  void reload_admins() {
    api::admins fresh;
    for (const std::string& unknown : fresh.add(settings_.admin.users, settings_.admin.groups))
      telemetry::warn("admin_unknown", "{reason}", unknown);
    home().post([this, fresh = std::move(fresh)] { admins_ = fresh; });
  }

  void leave_cluster() {
    home().post([this] { monitor_->stop(); });
    const auto grace = settings_.shutdown.grace;
    const coro::time_point until = clock_.now() + grace;
    finish(home(), site_.links().stop(), until);
    finish(home(), clients_->stop_reading(), until);
    finish(network_loop(), node_->stop(grace / 2), until);
    finish(home(), clients_->stop(grace / 4), until);
    finish(home(), end_tasks(), until);
  }

  /// Waits for the step until the time is over. A disk that hangs must not keep the process alive.
  void finish(coro::loop& l, coro::task<void> step, coro::time_point until) {
    auto ended = boost::asio::co_spawn(l.get_executor(), std::move(step), boost::asio::use_future);
    if (ended.wait_for(until - clock_.now()) == std::future_status::ready) return ended.get();
    telemetry::warn(
        "grace_expired",
        "shutdown.grace is over, so the daemon exits now. Requests without an answer have an unknown outcome");
    std::_Exit(lifecycle_.end(ok, stopped_by_));
  }

  coro::task<void> end_tasks() {
    tasks_->cancel();
    co_await tasks_->join();
    co_await profiler_->stop();
  }

  int end(int code) {
    for (auto& l : loops_) l->stop();
    return code;
  }

  config::settings settings_; ///< in force; belongs to the main thread
  const reread& reread_;
  const serve_options how_;
  const file_shares open_files_;
  process_lifecycle& lifecycle_;
  int stopped_by_ = 0;
  bool announced_ = false;     ///< systemd has heard that the node is ready
  coro::time_point alive_at_;  ///< when the main thread last fed the watchdog, before the loops run
  const stop_signals signals_; // created before any thread
  telemetry::service_manager manager_;
  coro::steady_clock clock_;
  memory_limit memory_{settings_.runtime};
  coro::system_entropy entropy_;
  coro::asio_network network_;
  security security_{network_};
  chartered_member chartered_;
  jwt_files jwt_;
  const std::shared_ptr<node::route_table> routes_ = route_table_of(settings_);
  audit_log audit_{settings_.audit, settings_.node.name};
  site site_{network_, entropy_};
  reloader reloader_{settings_, reread_, security_, jwt_, site_, audit_};
  storage::posix_files files_{storage::posix_files::owner::directory, how_.skips_syncs
                                                                          ? storage::posix_files::syncs::skipped
                                                                          : storage::posix_files::syncs::performed};
  waiting_node waiting_{clock_};
  /// The data directory itself would outlast a detached or emptied volume.
  disk_probe disk_probe_{settings_.node.name, (settings_.node.data_dir / "wal").string(), clock_};
  routes_file routes_file_{files_, settings_.node.data_dir.string(), *routes_};
  log_observer observer_{node_options_of(settings_).self.members,
                         node_options_of(settings_).group.initial,
                         audit_,
                         lifecycle_.is_etcd(),
                         settings_.cluster.by_charter(),
                         settings_.runtime};
  std::vector<std::unique_ptr<coro::loop>> loops_;
  std::unique_ptr<profile::gperf_profiler> profiler_;
  coro::thread_worker log_worker_{"log"};
  coro::thread_worker prepare_worker_{"prepare"};
  coro::thread_worker snapshot_worker_{"snapshot", coro::thread_worker::priority::background};
  api::passwords passwords_{{.threads = crypto_threads_of(settings_),
                             .bcrypt_cost = static_cast<unsigned>(settings_.auth.bcrypt_cost),
                             .jwt = &jwt_.keys()}};
  std::unique_ptr<node::node> node_;
  std::unique_ptr<api::client_port> clients_;
  std::unique_ptr<telemetry::collector> collector_;
  std::unique_ptr<health_monitor> monitor_;
  api::admins admins_;
  std::unique_ptr<api::admin_socket> admin_socket_;
  std::unique_ptr<coro::acceptor> admin_acceptor_;
  std::vector<client_listener> bound_; ///< with the addresses that the system chose
  std::vector<std::pair<std::string, std::unique_ptr<coro::acceptor>>> client_acceptors_; ///< with their keyspaces
  std::vector<std::unique_ptr<coro::acceptor>> metrics_acceptors_;
  std::unique_ptr<coro::task_group> tasks_;
  std::unique_ptr<telemetry::watchdog> watchdog_;
};

} // namespace

int serve(const config::settings& configured, const reread& again, const serve_options& how) {
  profile::refuse_huge_pages();
  telemetry::set_up_log(configured.log, how.as_etcd);
  telemetry::info("starting", "quorumd {version} (commit {commit}) starting", version::number(), version::commit());
  for (const std::string& warning : config::warnings(configured))
    telemetry::warn("configuration_warning", "{reason}", warning);
  if (how.skips_syncs)
    telemetry::warn("configuration_warning", "{reason}", "syncs are skipped: a crash of the machine loses writes");
  const chosen_ports ports(configured);
  const config::settings settings = ports.applied_to(configured);
  const reread with_ports = [&]() -> config::result<config::settings> {
    auto fresh = again();
    if (fresh) *fresh = ports.applied_to(std::move(*fresh));
    return fresh;
  };
  const file_shares files = share_files(settings, raise_open_files());
  tell_of_files(settings, files);
  process_lifecycle lifecycle(how.as_etcd);
  std::optional<server> s(std::in_place, settings, with_ports, how, files, lifecycle);
  const int code = s->run();
  const int signal = s->stopped_by();
  s.reset();
  return lifecycle.end(code, signal);
}

} // namespace quorumd::daemon
