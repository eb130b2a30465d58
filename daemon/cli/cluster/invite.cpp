#include "daemon/cli/cluster/route_settings.hpp"
#include "daemon/cli/framework/access/ca_folder.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/server/join_token.hpp"
#include "wire/tls/invitation.hpp"

#include <chrono>
#include <format>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::cli {
namespace {

constexpr std::chrono::hours invitation_default{1};
constexpr std::chrono::hours invitation_max{7 * 24};

/// The settings that give a new member the routes of the answering one.
coro::task<std::vector<std::string>> routes_for_invited(command_context* s) {
  const auto rows = co_await ask_members(s);
  if (rows.has_value())
    for (const client::status_row& r : *rows)
      if (r.name == s->client.node_name() && r.routes) co_return route_settings(*r.routes, "*");
  co_return std::vector<std::string>();
}

coro::task<int> leave_invitation(command_context* s, const ca_folder* ca, const tls::invitation* i,
                                 std::chrono::seconds valid) {
  const std::string secret = tls::new_invitation_secret();
  client::client_body body = client::invitation_request{i->name, tls::invitation_id(tls::invitation_proof(secret)),
                                                        tls::seal(*i, secret), valid};
  const client::call_result answer = co_await s->call(std::move(body));
  const auto* kept = body_of<client::invitation_reply>(answer);
  if (kept == nullptr) co_return complain(failure_of(*s, answer));
  // Each certificate gets a file of its own, because 'cert revoke' needs it.
  std::string copy = i->name;
  for (int n = 2; std::filesystem::exists(ca->file(copy + ".crt")); ++n) copy = std::format("{}-{}", i->name, n);
  if (const auto written = ca->write(copy, {i->own.certificate, {}}); written.has_error())
    co_return complain(written.error());
  const std::string token = daemon::join_token::text_of(kept->terms, secret);
  const std::vector<std::string> settings = co_await routes_for_invited(s);
  if (s->json) {
    json_writer w;
    w.begin_object().text("token", token).text("join", kept->address).texts("settings", settings).end_object();
    co_return print(w.line());
  }
  std::string more;
  for (const std::string& setting : settings) more += std::format(" --set {}", shell_word(setting));
  remark(std::format("run 'quorumd member add {}=HOST:PORT', and start {} with --join {} --token TOKEN{}", i->name,
                     i->name, shell_word(kept->address), more));
  co_return print(token + "\n");
}

int run_invite(const invocation& in) {
  if (!in.has("host"))
    return complain(usage("invite: --host is missing: the name or address by which clients dial the new member"));
  const auto valid = std::chrono::ceil<std::chrono::seconds>(in.duration("valid", invitation_default));
  if (valid > invitation_max) return complain(usage("invite: --valid is at most 168h"));
  const ca_folder ca(in.text("dir", "."));
  const auto authority = ca.authority();
  if (authority.has_error()) return complain(authority.error());
  const auto made = ca.issue(in.argument(0), in.all("host"), in.count("days", ca_folder::certificate_days));
  if (made.has_error()) return complain(made.error());
  const tls::invitation i{in.argument(0), authority->certificate, *made};
  return run_client(in, [&](command_context& s) { return leave_invitation(&s, &ca, &i, valid); });
}

} // namespace

command_spec invite_command() {
  return {.name = "invite",
          .summary = "print a token with which a new member gets its certificate",
          .arguments = {{"NAME"}},
          .options = {{"host", "HOST", option_kind::text,
                       "a DNS name or an IP address of the new member; may be repeated", true},
                      {"dir", "DIR", option_kind::name, "the folder with ca.crt and ca.key; default: here"},
                      {"valid", "1h", option_kind::duration, "how long the token works"},
                      {"days", "N", option_kind::positive, "how long the certificate is valid; default: 365"}},
          .details =
              "Issues a certificate on this machine, encrypts it, and leaves it with the answering member.\n"
              "'quorumd serve --join HOST:PORT --token TOKEN' fetches it from that member, together with the CA.\n"
              "The token works once. It ends when that member restarts, or gets another invitation for NAME.",
          .examples = {"quorumd invite n4 --host 10.0.0.4 --dir tls"},
          .run = run_invite};
}

} // namespace quorumd::cli
