#include "daemon/server/join_token.hpp"

#include "coro/asio_network.hpp"
#include "coro/task_group.hpp"
#include "coro/whole_io.hpp"
#include "wire/tls/invitation.hpp"
#include "wire/tls/network.hpp"
#include "wire/tls/pem.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <format>

namespace quorumd::daemon {
namespace {

constexpr std::string_view token_prefix = "qj1-";
constexpr std::size_t terms_digits = 4;
constexpr std::chrono::seconds fetch_patience{10}; ///< to connect, and again for the answer

coro::task<void> close_later(coro::loop* l, coro::stream* s) {
  co_await l->timers().sleep_for(fetch_patience);
  s->close();
}

/// Sends the request, and returns all that the member sends before it closes the connection.
coro::task<boost::system::result<std::string>> exchange_once(coro::loop* l, coro::network* n, coro::endpoint to,
                                                             std::string request) {
  auto dialing = n->connect(*l, to, fetch_patience);
  const auto s = co_await std::move(dialing);
  if (!s) co_return s.error();
  coro::task_group limit(*l);
  limit.spawn(close_later(l, s->get()));
  auto writing = coro::transfer_all(s->get(), std::as_bytes(std::span(request)));
  co_await std::move(writing);
  std::string answer(tls::invitation_greeting.size() + tls::invitation_bytes_max, '\0');
  auto reading = coro::transfer_all(s->get(), std::as_writable_bytes(std::span(answer)));
  const coro::transferred read = co_await std::move(reading);
  answer.resize(read.bytes);
  limit.cancel();
  co_await limit.join();
  co_return answer;
}

tls::loaded<tls::invitation> fetch_invitation(const join_token& token, const config::address& member) {
  const auto failed = [&](const std::string& why) { return tls::refusal(std::format("{}: {}", member.text(), why)); };
  tls::context_options unverified; // this node has no CA yet. The seal proves where the answer is from
  unverified.protocols = {tls::invitation_protocol};
  auto context = tls::context::load(unverified);
  if (!context) return context.error();
  const coro::steady_clock clock;
  coro::loop loop("invitation", clock);
  coro::asio_network plain;
  tls::secure_network network(plain, {.client = token.terms.clients == config::tls_use::off
                                                    ? nullptr
                                                    : std::make_shared<tls::live_context>(*context)});
  loop.start();
  auto asking = exchange_once(&loop, &network, {member.host, member.port},
                              std::string(tls::invitation_greeting) + tls::invitation_proof(token.secret));
  const auto answer = boost::asio::co_spawn(loop.get_executor(), std::move(asking), boost::asio::use_future).get();
  loop.stop();
  if (!answer) return failed(answer.error().message());
  if (!answer->starts_with(tls::invitation_greeting))
    return failed("it does not answer as a member's client port. Use the address that 'quorumd invite' printed");
  const std::string_view sealed = std::string_view(*answer).substr(tls::invitation_greeting.size());
  if (sealed.empty())
    return failed("it does not know this token. A token works once, at one member, until it expires or that member "
                  "restarts. Run 'quorumd invite' again");
  auto opened = tls::unseal(sealed, token.secret);
  if (!opened) return failed("its answer does not fit the token, so it is damaged or not from your cluster");
  return *std::move(opened);
}

} // namespace

std::string join_token::terms_of(const config::tls_settings& s) {
  // tls.trust_unknown_members is for one start of one node, so a new member must not copy it.
  const bool more = !s.client_ca.empty() || !s.crl.empty() || !s.client_names.empty() || !s.member_names.empty() ||
                    s.members_by_host || s.only_v1_3 || !s.ciphers.empty() ||
                    s.client_user != config::tls_user::common_name;
  std::string terms;
  for (const config::tls_use u : {s.members, s.clients, s.client_certs}) terms += std::to_string(static_cast<int>(u));
  return terms + (more ? '1' : '0');
}

std::string join_token::text_of(std::string_view terms, std::string_view secret) {
  return std::string(token_prefix).append(terms).append("-").append(secret);
}

std::optional<join_token> join_token::parse(std::string_view text) {
  if (!text.starts_with(token_prefix)) return std::nullopt;
  text.remove_prefix(token_prefix.size());
  if (text.find_first_not_of("012") != terms_digits || text[terms_digits] != '-') return std::nullopt;
  const std::string_view secret = text.substr(terms_digits + 1);
  if (secret.size() != tls::invitation_secret_digits) return std::nullopt;
  const auto use = [text](std::size_t i) { return static_cast<config::tls_use>(text[i] - '0'); };
  return join_token{{use(0), use(1), use(2)}, text[3] != '0', std::string(secret)};
}

std::string accept_invitation(const join_token& token, const config::settings& s) {
  std::error_code ignored; // access() finds the same errors
  if (std::filesystem::exists(s.tls.cert, ignored)) return {};
  if (s.cluster.join.host.empty()) return "a token needs --join HOST:PORT";
  if (s.tls.ca.empty()) return "tls.ca is not set. It names the file for the cluster's CA";
  for (const std::filesystem::path& file : {s.tls.ca, s.tls.key, s.tls.cert}) { // before the token is used up
    const std::filesystem::path folder = std::filesystem::absolute(file).parent_path();
    if (std::filesystem::create_directories(folder, ignored))
      std::filesystem::permissions(folder, std::filesystem::perms::owner_all, ignored);
    if (::access(folder.c_str(), W_OK) != 0)
      return std::format("cannot write {}: {}", file.string(), std::strerror(errno));
  }
  const auto got = fetch_invitation(token, s.cluster.join);
  if (!got) return got.error().what();
  std::string wrong = tls::write_file(s.tls.ca, got->authorities, false);
  if (wrong.empty()) wrong = tls::write_file(s.tls.key, got->own.key, true);
  if (wrong.empty()) wrong = tls::write_file(s.tls.cert, got->own.certificate, false);
  if (wrong.empty() && got->name != s.node.name)
    return std::format("the invitation is for {}, and this node is {}. Start it with --name {}", got->name, s.node.name,
                       got->name);
  return wrong;
}

} // namespace quorumd::daemon
