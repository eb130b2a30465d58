#include "coro/asio_network.hpp"
#include "daemon/cli/framework/access/streams.hpp"
#include "daemon/cli/framework/access/target.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/terminal/confirmation.hpp"
#include "daemon/cli/keys/source_options.hpp"
#include "daemon/client/guard/guarded_command.hpp"
#include "daemon/replication/standby/standby.hpp"
#include "wire/tls/client_network.hpp"

#include <array>
#include <deque>
#include <format>
#include <optional>
#include <string>

namespace quorumd::cli {
namespace {

constexpr const char* standby_password_variable = "STANDBY_FROM_PASSWORD";
/// Far more revisions than a lost source can have made beyond its standby.
constexpr std::uint64_t usual_bump = 1'000'000'000;

std::string standby_json(const standby::standing& s) {
  const kv::standby_report& r = s.report;
  const bool is_standby = s.is != standby::stage::promoted;
  const bool has_lag = is_standby && r.as_of_ms != 0;
  json_writer w;
  w.begin_object().text("state", standby::name_of(s.is)).text("source", r.source);
  w.number("revision", s.current.value()).number("keys", s.keys).number("source_revision", r.source_revision.value());
  w.number_or_null("lag_revisions", has_lag, r.source_revision - std::min(r.source_revision, s.current));
  w.number_or_null("lag_ms", has_lag, s.lag_ms)
      .number_or_null("verified_revision", bool(r.verified), r.verified.value());
  w.boolean("replicator", is_standby && s.has_replicator).text_or_null("trouble", r.trouble_text);
  return w.texts("blockers", s.blockers).end_object().line();
}

std::string standby_text(const standby::standing& s) {
  const kv::standby_report& r = s.report;
  const std::string holds = std::format("{}, {}", grouped(s.current.value()), counted(s.keys, "key"));
  if (s.is == standby::stage::promoted)
    return std::format("promoted: the keyspace takes writes. Its revision is {}\n{}", holds,
                       r.trouble_text.empty() ? "" : std::format("trouble: {}\n", escaped_text(r.trouble_text)));
  std::vector<std::vector<std::string>> lines{
      {"state", standby::name_of(s.is)}, {"source", escaped_text(r.source)}, {"revision", holds}};
  if (r.as_of_ms != 0)
    lines.push_back({"lag", std::format("{}, at most {}",
                                        counted(r.source_revision - std::min(r.source_revision, s.current), "revision"),
                                        duration_text(std::chrono::milliseconds(s.lag_ms), time_style::at_most))});
  lines.push_back(
      {"verified", r.verified ? std::format("all keys, from revision {} on", grouped(r.verified.value())) : "not yet"});
  if (!r.trouble_text.empty()) lines.push_back({"trouble", escaped_text(r.trouble_text)});
  if (s.is == standby::stage::awaits_stop) {
    lines.push_back({"promotion", std::format("waits until etcd has stopped at {}", listed(s.members))});
  } else if (s.is != standby::stage::promoting) {
    for (const std::string& why : s.blockers)
      lines.push_back({"promotion", std::format("blocked: {}", escaped_text(why))});
    if (s.blockers.empty()) lines.push_back({"promotion", "possible"});
  }
  return in_columns(lines);
}

void stop_etcd(const invocation& in, const standby::standing& s) {
  remark(std::format("etcd takes no writes, and the standby has all of them. It opens when etcd has stopped at {}",
                     listed(s.members)));
  if (!in.has("stop-source")) return remark("stop these members now, or run 'quorumd standby promote --abort'");
  client::guarded_command command({"/bin/sh", "-c", in.text("stop-source")}, {});
  command.wait();
  if (const auto code = command.outcome(); !code || *code != 0)
    remark("--stop-source has failed. Stop these members yourself, or run 'quorumd standby promote --abort'");
}

/// The options that belong to only one action.
result<void> check_standby_options(const invocation& in, const std::string& action) {
  constexpr std::array of_run{"from",     "from-keyspace", "from-cacert", "from-cert",
                              "from-key", "from-user",     "overwrite"};
  constexpr std::array of_promote{"abort", "force", "bump-revision", "stop-source"};
  for (const char* option : of_run)
    if (in.has(option) && action != "run") return usage(std::format("standby: --{} is for 'standby run'", option));
  for (const char* option : of_promote)
    if (in.has(option) && action != "promote")
      return usage(std::format("standby: --{} is for 'standby promote'", option));
  if (int{in.has("abort")} + int{in.has("force")} + int{in.has("stop-source")} > 1)
    return usage("standby promote: use only one of --abort, --force and --stop-source");
  if (in.has("bump-revision") && !in.has("force")) return usage("standby promote: --bump-revision is for --force");
  return {};
}

/// Nothing: the person at the terminal has declined.
std::optional<standby::standing> promote_standby(const invocation& in, const standby::native_side& to) {
  if (in.has("abort")) return standby::abort_promotion(to);
  const bool is_forced = in.has("force");
  if (should_ask(in)) {
    const standby::standing now = standby::status(to);
    const std::string source = escaped_text(now.report.source);
    if (now.is != standby::stage::promoted &&
        declines(is_forced
                     ? std::format("Open the standby without {}? That source must never take writes again.", source)
                     : std::format("Stop all writes at {}, and open the standby in its place?", source)))
      return std::nullopt;
  }
  if (is_forced) return standby::force_promotion(to, in.count("bump-revision", usual_bump));
  standby::standing promoted = standby::promote(to, [&in](const standby::standing& s) { stop_etcd(in, s); });
  if (!promoted.source_is_etcd)
    remark("the source still serves watches and stale reads. Move its clients, and run a replicator in the other "
           "direction");
  return promoted;
}

/// The networks of both sides, on a loop of their own.
class standby_networks {
 public:
  explicit standby_networks(const invocation& in)
      : timeout_(in.duration("timeout", default_timeout)) {
    plain_.names().vary_order();
    loop_.start();
  }
  standby_networks(const standby_networks&) = delete;
  standby_networks& operator=(const standby_networks&) = delete;
  ~standby_networks() { loop_.stop(); }

  [[nodiscard]] coro::network& plain() { return plain_; }
  [[nodiscard]] standby::native_side native(const way_to_cluster& way) {
    return {.loop = loop_, .network = network_for(way), .options = way.options, .timeout = timeout_, .tell = remark};
  }
  [[nodiscard]] mirror::side grpc(const invocation& in, const way_to_cluster& way) {
    constexpr std::size_t message_bytes_max = std::size_t{24} * 1024 * 1024; // two of the largest values
    mirror::side s = side_of(in, way, loop_, network_for(way));
    s.message_bytes_max = message_bytes_max;
    return s;
  }

 private:
  coro::network& network_for(const way_to_cluster& way) { return networks_.emplace_back(plain_, way.tls); }

  const std::chrono::milliseconds timeout_;
  const coro::steady_clock clock_;
  coro::loop loop_{"standby", clock_};
  coro::asio_network plain_;
  std::deque<tls::client_network> networks_;
};

result<standby::standing> run_replicator(const invocation& in, way_to_cluster to) {
  const auto from = way_to_source(in, standby_password_variable);
  if (!from) return from.error();
  invocation anonymous(in.command()); // a terminal asks for the password only once
  for (const char* option : {"from", "from-keyspace", "from-cacert", "from-cert", "from-key"})
    if (in.has(option)) anonymous.add_default(option, in.text(option));
  auto native_from = way_to_source(anonymous, standby_password_variable, tls::native_protocol);
  if (!native_from) return native_from.error();
  native_from->options = from->options;
  // The standby gets the source's users.
  if (to.options.user.empty() && !to.options.token && to.options.endpoints.front().socket_path.empty()) {
    to.options.user = from->options.user;
    to.options.password = from->options.password;
  }
  standby_networks networks(in);
  return standby::run({.from = networks.grpc(in, *from),
                       .native_from = networks.native(*native_from),
                       .to = networks.native(to),
                       .plain = networks.plain(),
                       .scratch = temporary_directory(),
                       .overwrite = in.has("overwrite")});
}

int carry_out_standby(const invocation& in, const std::string& action, const way_to_cluster& to) {
  std::optional<standby::standing> now;
  if (action == "run") {
    const auto ended = run_replicator(in, to);
    if (!ended) return complain(ended.error());
    now = *ended;
  } else {
    standby_networks networks(in);
    now = action == "status" ? standby::status(networks.native(to)) : promote_standby(in, networks.native(to));
  }
  return now ? print(in.json() ? standby_json(*now) : standby_text(*now)) : config::exit_code::absent;
}

int run_standby(const invocation& given) {
  const std::string& action = given.argument(0);
  if (action != "run" && action != "status" && action != "promote")
    return complain(no_such_action(given.command(), action));
  if (const auto fits = check_standby_options(given, action); !fits) return complain(fits.error());
  const auto in = with_context(given);
  if (!in) return complain(in.error());
  const auto to = find_way(*in, tls::native_protocol);
  if (!to) return complain(to.error());
  try {
    return carry_out_standby(*in, action, *to);
  } catch (const standby::stopped& why) {
    return complain(error(config::exit_code::corruption,
                          std::format("standby: {}. See docs/operating/standby.md#when-a-standby-stops", why.what())));
  } catch (const mirror::failure& why) {
    return complain(error(config::exit_code::unavailable, std::format("standby: {}", why.what())));
  }
}

} // namespace

command_spec standby_command() {
  return {
      .name = "standby",
      .summary = "keep an exact copy of etcd or of another keyspace, with its revisions, and switch to it",
      .arguments = {{.name = "run|status|promote"}},
      .options = {{"from", "URL[,…]", option_kind::text, "run: the source's client addresses"},
                  {"from-keyspace", "NAME", option_kind::name, "run: --keyspace for a source of quorumd"},
                  {"from-cacert", "FILE", option_kind::text, "run: --cacert for the source"},
                  {"from-cert", "FILE", option_kind::text, "run: --cert for the source"},
                  {"from-key", "FILE", option_kind::text, "run: --key for the source"},
                  {"from-user", "NAME[:PASSWORD]", option_kind::text,
                   "run: --user for the source; the password may be in STANDBY_FROM_PASSWORD"},
                  {"overwrite", "", option_kind::flag, "run: copy again where the standby would stop"},
                  {"stop-source", "COMMAND", option_kind::name,
                   "promote: a shell command that stops all members of etcd"},
                  {"abort", "", option_kind::flag, "promote: give a promotion up, and open the source again"},
                  {"force", "", option_kind::flag, "promote: open the standby although its source is lost"},
                  {"bump-revision", "N", option_kind::positive,
                   "promote --force: skip N revisions (default 1000000000)"},
                  yes_option()},
      .details = "run      Makes an empty keyspace a standby, copies the source, and follows it. This process is the\n"
                 "         replicator. You can kill it, or run two. It ends with code 0 after a promotion, and with\n"
                 "         71 if the standby may hold the only copy of some writes.\n"
                 "status   Prints the lag, the last verified revision, and what would block a promotion.\n"
                 "promote  Asks the replicator to fence the source, catch up, and open the standby. A source of\n"
                 "         quorumd becomes a standby. The members of etcd must be stopped before the standby opens.\n"
                 "         If you interrupt the command, the promotion goes on.",
      .examples = {"quorumd standby run --from https://etcd1:2379,https://etcd2:2379 --from-cacert ca.crt",
                   "quorumd standby status",
                   "quorumd standby promote --stop-source 'for h in etcd1 etcd2; do ssh $h systemctl stop etcd; done'",
                   "quorumd --keyspace blue standby run --from old1:2379 --from-keyspace blue"},
      .run = run_standby};
}

} // namespace quorumd::cli
