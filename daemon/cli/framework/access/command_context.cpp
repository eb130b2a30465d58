#include "daemon/cli/framework/access/command_context.hpp"

#include "config/exit_codes.hpp"
#include "config/variables.hpp"
#include "coro/asio_network.hpp"
#include "coro/clock.hpp"
#include "coro/entropy.hpp"
#include "coro/text_file.hpp"
#include "daemon/cli/framework/access/target.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/cli/framework/terminal/password_input.hpp"
#include "daemon/cli/framework/terminal/terminal.hpp"
#include "daemon/client/large_answer.hpp"
#include "daemon/kv/split_answer.hpp"
#include "wire/tls/client_network.hpp"
#include "wire/tls/error.hpp"

#include <absl/strings/ascii.h>
#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <cstdlib>
#include <exception>
#include <filesystem>
#include <format>
#include <future>
#include <memory>
#include <unistd.h>
#include <utility>

namespace quorumd::cli {
namespace {

/// Everything that the coroutine needs on its loop.
struct room {
  coro::loop& loop;
  coro::network& network;
  coro::system_entropy& entropy;
  const client::client_options& options;
  std::chrono::milliseconds timeout;
  bool json;
  const std::function<coro::task<int>(command_context&)>& body;
};

coro::task<int> run_session(const room* r) {
  const auto client = std::make_unique<client::client>(r->loop, r->network, r->entropy, r->options);
  command_context s{{r->loop, r->network, r->entropy, *client, r->options, r->timeout}, r->json};
  int code = config::exit_code::ok;
  std::exception_ptr failed;
  try {
    code = co_await r->body(s);
  } catch (...) { // rethrown after the client has stopped
    failed = std::current_exception();
  }
  co_await client->stop();
  if (failed) std::rethrow_exception(failed);
  co_return code;
}

/// A remedy for an error that new users often see; empty for others.
std::string advice_for(const client::call_error& e) {
  if (e.store().code() == kv::errc::user_needed) return ". Name a user with --user NAME or QUORUMD_USER";
  if (e.store().code() == kv::errc::token_unknown) return ". For a JWT, check its key, its times, aud and iss";
  if (e.store().code() == kv::errc::permission_denied) return ". The node's log names the missing right";
  const client::dial_failures& dial = e.dial();
  const auto has = [&dial](tls::certificate_fault f) {
    return std::ranges::count(dial.of_streams, f, tls::certificate_fault_of) != 0;
  };
  if (dial.log_in_failed) return {};
  if (dial.is_denied) return ". Use sudo, or the client port with --endpoint HOST:PORT or QUORUMD_ENDPOINT";
  if (has(tls::certificate_fault::untrusted_ca))
    return ". Name the file of that CA with --cacert FILE or QUORUMD_CACERT";
  if (has(tls::certificate_fault::own_missing))
    return ". Name yours with --cert FILE and --key FILE, or QUORUMD_CERT and QUORUMD_KEY";
  if (has(tls::certificate_fault::other)) return {};
  if (e.code() == wire::request_errc::none)
    return ". Is a node running there? Name another one with --endpoint HOST:PORT or QUORUMD_ENDPOINT, or start one "
           "with 'quorumd serve'";
  return {};
}

result<std::string> read_jwt(const std::string& path) {
  constexpr std::size_t bytes_max = wire::text_bytes_max;
  const auto file = coro::read_text_file(path, 4 * bytes_max);
  if (!file && file.error() != boost::system::errc::file_too_large)
    return usage(std::format("--jwt-file: {} cannot be read: {}", shown(path), file.error().message()));
  std::string text = file ? *file : "";
  absl::StripAsciiWhitespace(&text);
  if (text.empty() || text.size() > bytes_max)
    return usage(std::format("--jwt-file: {} must hold one JWT of at most 4 KiB", shown(path)));
  return text;
}

/// A pipe is read once. While a file is missing or empty, its first JWT stands in.
result<void> follow_jwt_file(const std::string& path, client::client_options& options) {
  auto first = read_jwt(path);
  if (!first) return first.error();
  options.token = [path, at_start = std::move(*first)] {
    std::error_code missing;
    const auto newest = std::filesystem::is_regular_file(path, missing) ? read_jwt(path) : at_start;
    return newest ? *newest : at_start;
  };
  return {};
}

/// --user and --password, or else their variables. The admin socket needs no user, so there the variables do not count.
result<void> find_user(const invocation& in, client::client_options& options, const variable_reader& variable) {
  if (in.has("jwt-file")) {
    if (in.has("user") || in.has("jwt")) return usage("use only one of --user, --jwt and --jwt-file");
    return follow_jwt_file(in.text("jwt-file"), options);
  }
  const bool local = !options.endpoints.front().socket_path.empty();
  const char* const jwt = local || in.has("user") ? nullptr : variable("QUORUMD_JWT");
  if (const std::string token = in.text("jwt", jwt == nullptr ? "" : jwt); !token.empty()) {
    options.token = [token] { return token; };
    return in.has("user") ? usage("use either --user or --jwt") : result<void>();
  }
  const char* const from_variable = local ? nullptr : variable("QUORUMD_USER");
  if (!in.has("user") && (from_variable == nullptr || *from_variable == '\0')) {
    if (in.has("password")) return usage("--password is for --user NAME");
    return {};
  }
  named_user u = parse_user(in.has("user") ? in.text("user") : std::string(from_variable));
  if (const char* const secret = variable("QUORUMD_PASSWORD"); secret != nullptr && !u.has_password) {
    u.password = secret;
    u.has_password = true;
  }
  if (in.has("password")) {
    u.password = in.text("password");
    u.has_password = true;
  }
  if (!u.has_password) {
    auto typed = read_password(u.name);
    if (typed.has_error()) return typed.error();
    u.password = std::move(*typed);
    // If authentication is off, no failed log-in shows that this line was meant as data.
    for (std::size_t i = 0; i != in.argument_count(); ++i)
      if ((in.argument(i) == "-" || in.argument(i) == "/dev/stdin") && !can_ask())
        remark(std::format("the first line of standard input was taken as the password of {}. If it is data, set "
                           "QUORUMD_PASSWORD and repeat the command",
                           shown(u.name)));
  }
  options.user = std::move(u.name);
  options.password = std::move(u.password);
  return {};
}

} // namespace

result<std::string> selected_keyspace(const invocation& in, const variable_reader& variable) {
  const char* const set = variable("QUORUMD_KEYSPACE");
  const bool is_option = in.has("keyspace");
  std::string name = in.text("keyspace", config::variable_value(set == nullptr ? "" : set));
  if ((name.empty() && !is_option) || name == client::default_keyspace) return std::string();
  if (const auto flaw = client::objection_to_selecting(name))
    return usage(
        std::format("{}{}: {}", is_option ? "--keyspace " : "QUORUMD_KEYSPACE=", shown(name), flaw->message()));
  return name;
}

result<way_to_cluster> find_way(const invocation& in, const char* protocol, const variable_reader& variable) {
  const endpoint_variables variables{variable(endpoint_variable), variable(endpoints_variable)};
  auto endpoints = find_endpoints(in, variables, ::access(default_socket, F_OK) == 0);
  if (endpoints.has_error()) return endpoints.error();
  auto tls = find_tls(in,
                      {.cacert = variable("QUORUMD_CACERT"),
                       .cert = variable("QUORUMD_CERT"),
                       .key = variable("QUORUMD_KEY"),
                       .insecure_skip_verify = variable("QUORUMD_INSECURE_SKIP_VERIFY")},
                      endpoint_list(in, variables), protocol);
  if (tls.has_error()) return tls.error();
  auto keyspace = selected_keyspace(in, variable);
  if (keyspace.has_error()) return keyspace.error();
  way_to_cluster way{.options = {.endpoints = std::move(*endpoints), .keyspace = std::move(*keyspace)},
                     .tls = std::move(*tls)};
  way.options.connect_timeout = in.duration("dial-timeout", way.options.connect_timeout);
  const char* const of_etcdctl = variable("ETCDCTL_ENDPOINTS");
  if (of_etcdctl != nullptr && *of_etcdctl != '\0' && names_no_endpoint(in, variables))
    remark(std::format(
        "ETCDCTL_ENDPOINTS has no effect on quorumd, which asks {}. Set QUORUMD_ENDPOINT, or use --endpoint",
        way.options.endpoints.front().name()));
  if (const auto who = find_user(in, way.options, variable); who.has_error()) return who.error();
  return way;
}

int run_on_loop(coro::loop& loop, const std::function<coro::task<int>()>& body) {
  std::promise<int> ended;
  auto code = ended.get_future();
  loop.start();
  loop.post([&] {
    boost::asio::co_spawn(loop.get_executor(), body(), [&](std::exception_ptr failed, int result) {
      if (failed)
        ended.set_exception(failed);
      else
        ended.set_value(result);
    });
  });
  code.wait();
  loop.stop();
  return code.get();
}

int run_client(const invocation& given, const std::function<coro::task<int>(command_context&)>& body, bool patient) {
  const auto whole = with_context(given);
  if (whole.has_error()) return complain(whole.error());
  const invocation& in = *whole;
  auto way = find_way(in, tls::native_protocol);
  if (way.has_error()) return complain(way.error());
  client::client_options& options = way->options;
  options.patient = patient;
  options.bulk = in.command().bulk;
  options.lasting = in.command().lasting;

  const coro::steady_clock clock;
  coro::loop loop("client", clock);
  coro::asio_network plain;
  if (options.lasting) plain.names().vary_order();
  tls::client_network network(plain, way->tls);
  coro::system_entropy entropy;
  const room r{loop, network, entropy, options, in.duration("timeout", default_timeout), in.json(), body};
  return run_on_loop(loop, [&] { return run_session(&r); });
}

option_spec retry_option() {
  return {"retry", "", option_kind::flag, "repeat the command if its outcome is unknown; it takes effect once"};
}

again retry_of(const invocation& in) {
  return in.has("retry") ? again::yes : again::no;
}

static coro::task<client::call_result> send_as_it_is(command_context* s, kv::command c, again a) {
  const coro::time_point deadline = s->deadline();
  client::client_body body(std::move(c));
  if (a == again::no) {
    client::call_result answer = co_await s->client.call(std::move(body), deadline);
    co_return answer;
  }
  client::client_session own(s->client, s->entropy);
  const auto opened = co_await own.open(deadline, session_idle_max);
  if (opened.has_error()) co_return opened.error();
  s->client.remember_owner();
  const client::client_session::turn only = own.begin();
  client::call_result answer =
      co_await s->client.call(std::move(body), deadline, client::client::repeat::idempotent, only.call());
  if (answer.has_value()) co_await own.close(s->loop.now() + session_close_max);
  co_return answer;
}

coro::task<client::call_result> send(command_context* s, kv::command c, again a) {
  client::call_result answer = co_await send_as_it_is(s, c, a);
  const bool is_large = co_await client::prepare_large_answer(&s->client, &c, &answer, s->deadline());
  if (!is_large) co_return answer;
  answer = co_await send_as_it_is(s, kv::without_reads(c), a);
  if (answer.has_error()) co_return answer;
  answer = co_await client::read_large_answer(&s->loop, &s->client, &c, std::move(*answer), s->timeout);
  co_return answer;
}

int complain(const client::call_error& e) {
  constexpr int code = config::exit_code::unavailable;
  if (!speaks_json()) {
    complain(e.message() + advice_for(e));
    return code;
  }
  std::string name = e.code() == wire::request_errc::none ? "unreachable" : wire::name_of(e.code());
  std::replace(name.begin(), name.end(), ' ', '_');
  json_writer w;
  w.begin_object().text("error", e.message()).text("code", name).text_or_null("endpoint", e.endpoint());
  w.number("exit_code", static_cast<std::uint64_t>(code)).end_object();
  write_message(w.take());
  return code;
}

coro::task<boost::system::result<std::vector<client::status_row>, client::call_error>> ask_members(command_context* s) {
  client::client_body body = client::status_request{.all = true};
  client::call_result answer = co_await s->call(std::move(body));
  if (answer.has_error()) co_return answer.error();
  auto* const found = std::get_if<client::status_reply>(&answer->reply.body);
  if (found == nullptr) co_return unexpected_answer(s->client);
  co_return std::move(found->rows);
}

} // namespace quorumd::cli
