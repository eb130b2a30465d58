#include "daemon/cli/console/console_service.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/client/guard/exec_list.hpp"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <format>
#include <memory>
#include <spawn.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace quorumd::cli {
namespace {

/// Starts a program that may outlive this one, with the same standard streams and environment.
result<pid_t> start_other(const std::vector<std::string>& words) {
  const client::exec_list arguments(words);
  pid_t pid = 0;
  posix_spawnattr_t how;
  ::posix_spawnattr_init(&how);
  sigset_t usual; // SIGPIPE, which this program ignores, must work in the other one
  ::sigemptyset(&usual);
  ::sigaddset(&usual, SIGPIPE);
  ::posix_spawnattr_setsigdefault(&how, &usual);
  ::posix_spawnattr_setflags(&how, POSIX_SPAWN_SETSIGDEF);
  const int failed = ::posix_spawnp(&pid, words.front().c_str(), nullptr, &how, arguments.get(), environ);
  ::posix_spawnattr_destroy(&how);
  if (failed != 0)
    return error(config::exit_code::usage,
                 std::format("{}: {}", words.front(), std::generic_category().message(failed)));
  return pid;
}

constexpr const char* console_host = "127.0.0.1";
/// The time limit for asking the members about their state. A member that hangs must not delay the others.
constexpr std::chrono::milliseconds look_timeout{2000};

struct console_options {
  std::uint16_t port = 0;
  bool write = false;
  bool open = false;
};

/// Adds the addresses of all members, so that the console continues if the given endpoints are lost.
client::client_options with_members(client::client_options o, const client::members_reply& m) {
  for (const client::member_row& r : m.rows) {
    const auto at = coro::parse_endpoint(r.client_address);
    if (!at || at->port == 0) continue;
    const client::client_endpoint e{*at, {}};
    if (!std::ranges::contains(o.endpoints, e)) o.endpoints.push_back(e);
  }
  return o;
}

void open_browser(const std::string& address) {
  const char* const wanted = std::getenv("BROWSER");
  const std::string program = wanted == nullptr || *wanted == '\0' ? "xdg-open" : wanted;
  const auto started = start_other({program, address});
  if (started.has_error())
    remark(std::format("no browser was started: {}. Open the address yourself", started.error().message()));
}

int announce(const std::string& address, const console_options& o, bool as_json) {
  std::string line = address + "\n";
  if (as_json) line = json_writer().begin_object().text("url", address).boolean("write", o.write).end_object().line();
  const int code = print(line);
  remark(std::format("the page {}. The address is its password. Ctrl-C ends it",
                     o.write ? "can change keys and the leader" : "only reads; --write lets it change keys"));
  return code;
}

coro::task<int> console(command_context* s, console_options o) {
  client::client_body body = client::members_request{};
  const client::call_result answer = co_await s->call(std::move(body));
  const auto* members = body_of<client::members_reply>(answer);
  if (members == nullptr) co_return complain(failure_of(*s, answer));

  auto listening = s->network.listen(s->loop, {console_host, o.port});
  if (listening.has_error())
    co_return complain(
        error(config::exit_code::configuration, std::format("{}:{}: {}. Choose another --port, or leave it out",
                                                            console_host, o.port, listening.error().message())));
  const client::client_options options = with_members(s->options, *members);
  client::client_options yielding = options;
  yielding.bulk = true;
  const auto asks = std::make_unique<client::client>(s->loop, s->network, s->entropy, options);
  const auto searches = std::make_unique<client::client>(s->loop, s->network, s->entropy, yielding);
  command_context session{{s->loop, s->network, s->entropy, *asks, options, s->timeout}, s->json};
  command_context looking{{s->loop, s->network, s->entropy, *asks, options, std::min(s->timeout, look_timeout)},
                          s->json};
  command_context bulk{{s->loop, s->network, s->entropy, *searches, yielding, s->timeout}, s->json};

  fleet all(looking, {});
  cluster_view view(looking, all, members->cluster_name);
  const gate doorkeeper(s->entropy);
  console_service service(session, bulk, all, view, doorkeeper, o.write);
  const std::string address = "http://" + coro::to_string((*listening)->local()) + doorkeeper.page_path();
  http_server server(s->loop, std::move(*listening), service);

  co_await view.look();
  int code = announce(address, o, s->json);
  if (code == config::exit_code::ok) {
    if (o.open) open_browser(address);
    coro::task_group running(s->loop);
    running.spawn(view.run());
    running.spawn(server.run());
    co_await running.join(); // a signal ends the process
  }
  co_await server.stop();
  co_await all.stop();
  co_await asks->stop();
  co_await searches->stop();
  co_return code;
}

int run_console(const invocation& in) {
  const std::uint64_t port = in.count("port");
  if (port > UINT16_MAX) return complain(usage(std::format("console: --port {} is beyond 65535", port)));
  const console_options o{.port = static_cast<std::uint16_t>(port), .write = in.has("write"), .open = in.has("open")};
  return run_client(in, [&](command_context& s) { return console(&s, o); });
}

} // namespace

command_spec console_command() {
  return {.name = "console",
          .summary = "a page for the browser: members, charts, latency, alarms and keys",
          .options = {{"port", "N", option_kind::count, "listen at this port instead of a free one"},
                      {"write", "", option_kind::flag, "allow changes: put and delete keys, and hand over leadership"},
                      {"open", "", option_kind::flag, "start a browser: $BROWSER, or xdg-open"}},
          .details = "Prints an address at 127.0.0.1, and serves the page there until you press Ctrl-C. The address "
                     "holds a random\n"
                     "token: whoever knows it can use the page. The command talks to the cluster as every command "
                     "does, and opens\n"
                     "nothing there. To use the page on another machine, run 'ssh -L 8080:127.0.0.1:PORT HOST' there "
                     "and open the\n"
                     "address with port 8080. Without --write, every change is refused.",
          .examples = {"quorumd console", "quorumd console --open", "quorumd console --write --port 8080"},
          .run = run_console,
          .lasting = true};
}

} // namespace quorumd::cli
