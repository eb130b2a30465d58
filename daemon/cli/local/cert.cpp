#include "config/phrases/plain_line.hpp"
#include "coro/utc.hpp"
#include "daemon/cli/framework/access/ca_folder.hpp"
#include "daemon/cli/framework/command.hpp"
#include "wire/tls/authority.hpp"
#include "wire/tls/pem.hpp"

#include <chrono>
#include <format>
#include <string>
#include <vector>

namespace quorumd::cli {
namespace {

using std::chrono::system_clock;

/// A list stays in force after its end; the daemon only reminds of it.
constexpr std::uint64_t list_days = 365;

std::string validity(const tls::certificate_facts& f) {
  const auto now = system_clock::now();
  if (f.expires <= now) return "expired";
  if (f.begins > now) return "not valid yet";
  return std::format("{} days left", std::chrono::duration_cast<std::chrono::hours>(f.expires - now).count() / 24);
}

std::string joined(const std::vector<std::string>& names) {
  std::string out;
  for (const std::string& n : names) out.append(out.empty() ? "" : ", ").append(n);
  return out.empty() ? "none" : out;
}

int run_ca(const invocation& in, const ca_folder& ca) {
  const auto made = ca.create(in.text("name", "quorumd CA"), in.count("days", ca_folder::authority_days));
  if (made.has_error()) return complain(made.error());
  remark("ca.key signs certificates for your cluster, so its holder can join. Keep it away from the nodes");
  return print(std::format("{}\n{}\n", ca.file("ca.crt"), ca.file("ca.key")));
}

/// The names of the certificate in that file; none if it cannot be read.
std::vector<std::string> names_in(const std::string& path) {
  const auto all = tls::describe_file(path);
  return all ? all->front().names : std::vector<std::string>();
}

int run_issue(const invocation& in, const ca_folder& ca) {
  // Scripts pass the global --user to every command, so it does not change the certificate of another NAME.
  const bool for_user = in.has("user") && (in.argument_count() < 2 || in.argument(1) == in.text("user"));
  if (in.has("user") && !for_user) remark("cert issue: --user has no effect beside another NAME");
  if (for_user && in.has("host")) return complain(usage("cert issue --user NAME: a user's certificate has no --host"));
  if (!for_user && in.argument_count() < 2)
    return complain(usage("cert issue: NAME is missing: a member's name, or --user NAME"));
  const std::string name = for_user ? in.text("user") : in.argument(1);
  if (for_user && name.contains(':'))
    return complain(usage("cert issue --user NAME: give the name without a colon. A certificate has no password"));
  const std::uint64_t days = in.count("days", ca_folder::certificate_days);
  const auto made = for_user ? ca.issue_for_user(name, days) : ca.issue(name, in.all("host"), days);
  if (made.has_error()) return complain(made.error());
  std::vector<std::string> dropped = names_in(ca.file(name + ".crt"));
  if (const auto written = ca.write(name, *made); written.has_error()) return complain(written.error());
  for (const std::string& kept : names_in(ca.file(name + ".crt"))) std::erase(dropped, kept);
  if (!dropped.empty())
    remark(std::format("the new certificate lacks {}, which the old one had. Clients that dial those will fail. Issue "
                       "it again with --host for each. 'quorumd cert renew' keeps the names",
                       joined(dropped)));
  if (!for_user && !in.has("host"))
    remark(std::format(
        "this certificate can act as a member called {}. For a user, run 'quorumd cert issue --user {}' instead", name,
        name));
  return print(std::format("{}\n{}\n", ca.file(name + ".crt"), ca.file(name + ".key")));
}

int run_renew(const invocation& in, const ca_folder& ca) {
  if (in.argument_count() < 2) return complain(usage("cert renew: NAME or FILE is missing"));
  if (in.has("host"))
    return complain(usage("cert renew keeps the hosts. For others, run 'quorumd cert issue NAME --force --host …'"));
  const auto path = ca.find(in.argument(1));
  if (path.has_error()) return complain(path.error());
  if (const auto done = ca.renew(*path, in.count("days", ca_folder::certificate_days)); done.has_error())
    return complain(done.error());
  const auto now = tls::describe_file(*path);
  const auto authority = tls::describe_file(ca.file("ca.crt"));
  if (!now || !authority)
    return complain(error(config::exit_code::configuration, (now ? authority : now).error().what()));
  const tls::certificate_facts& f = now->front();
  remark(std::format("valid until {}{}. The key stays", coro::utc_text(f.expires, coro::time_form::readable),
                     f.is_user ? "" : std::format(" for {}", joined(f.names))));
  if (f.expires == authority->front().expires)
    remark("the CA ends then too. docs/operating/security.md says how to rotate it");
  if (!f.is_user)
    remark("copy it over the member's tls.cert, or over tls-member.crt in the data directory of an invited member. "
           "No restart is needed");
  return print(*path + "\n");
}

int run_revoke(const invocation& in, const ca_folder& ca) {
  if (in.argument_count() < 2) return complain(usage("cert revoke: FILE is missing: the certificate's"));
  if (const auto done = ca.revoke(in.argument(1), in.count("days", list_days)); done.has_error())
    return complain(done.error());
  remark("copy it to every node, as one of its tls.crl");
  return print(ca.file("ca.crl") + "\n");
}

std::string text_of(const tls::certificate_facts& f) {
  const char* const kind = f.is_authority ? "  (a CA)" : f.is_user ? "  (a user)" : "";
  return std::format("subject      {}{}\nissuer       {}\nnames        {}\nvalid from   {}\nvalid until  {}  ({})\nkey "
                     "         {}\nserial       {}\nSHA-256      {}\n",
                     f.subject, kind, f.issuer, phrases::plain_line(joined(f.names)),
                     coro::utc_text(f.begins, coro::time_form::readable),
                     coro::utc_text(f.expires, coro::time_form::readable), validity(f), f.key, f.serial, f.fingerprint);
}

void write_json(json_writer& w, const tls::certificate_facts& f) {
  const auto seconds = [](system_clock::time_point t) {
    return static_cast<std::uint64_t>(system_clock::to_time_t(t));
  };
  w.begin_object()
      .text("subject", f.subject)
      .text("issuer", f.issuer)
      .texts("names", f.names)
      .number("valid_from_unix", seconds(f.begins))
      .number("valid_until_unix", seconds(f.expires));
  w.boolean("is_ca", f.is_authority).boolean("is_user", f.is_user);
  w.text("key", f.key).text("serial", f.serial);
  w.text("sha256", f.fingerprint).end_object();
}

int run_show(const invocation& in) {
  if (in.argument_count() < 2) return complain(usage("cert show: FILE is missing"));
  const auto all = tls::describe_file(in.argument(1));
  if (!all) return complain(error(config::exit_code::configuration, all.error().what()));
  std::string out;
  if (in.json()) {
    json_writer w(out);
    w.begin_array();
    for (const auto& f : *all) write_json(w, f);
    w.end_array();
    return print(out + "\n");
  }
  for (const auto& f : *all) out.append(out.empty() ? "" : "\n").append(text_of(f));
  return print(out);
}

int run_cert(const invocation& in) {
  const std::string& action = in.argument(0);
  const ca_folder ca(in.text("dir", "."), in.has("force"));
  if (action == "ca") return run_ca(in, ca);
  if (action == "issue") return run_issue(in, ca);
  if (action == "renew") return run_renew(in, ca);
  if (action == "revoke") return run_revoke(in, ca);
  if (action == "show") return run_show(in);
  return complain(no_such_action(in.command(), action));
}

} // namespace

command_spec cert_command() {
  return {.name = "cert",
          .summary = "make certificates for a cluster and its clients, and look at them",
          .arguments = {{"ca|issue|renew|revoke|show"}, {.name = "NAME|FILE", .optional = true}},
          .options = {{"dir", "DIR", option_kind::name, "where the CA and its certificates are; default: here"},
                      {.name = "host",
                       .value = "HOST",
                       .kind = option_kind::text,
                       .help = "issue: a DNS name or an IP address by which it is dialed; may be repeated",
                       .repeated = true},
                      {"user", "NAME", option_kind::name, "issue: for this user, and never for a member"},
                      {"days", "N", option_kind::positive, "how long it is valid; default: 365, and 3650 for a CA"},
                      {"name", "NAME", option_kind::text, "ca: the CA's name"},
                      {"force", "", option_kind::flag, "write over existing files"}},
          .details = "  ca           makes a CA: ca.crt, which every node and client gets, and ca.key, which signs\n"
                     "  issue NAME   makes NAME.crt and NAME.key. A member's certificate has its name in the cluster,\n"
                     "               and each --host by which clients and members dial it\n"
                     "  issue --user NAME\n"
                     "               makes them for a user. Such a certificate never passes as a member's\n"
                     "  renew NAME|FILE\n"
                     "               gives NAME.crt, or the certificate in FILE, new dates. Its key and names stay\n"
                     "  revoke FILE  adds the certificate in FILE, with its renewals, to ca.crl, the revocation list\n"
                     "  show FILE    prints what the certificates in FILE say\n"
                     "A running node reads changed files within seconds. Certificates of other CAs do as well.",
          .examples = {"quorumd cert ca --dir tls",
                       "quorumd cert issue n1 --host db1.example --host 10.0.0.1 --dir tls",
                       "quorumd cert issue --user ann --days 90 --dir tls", "quorumd cert renew n1 --dir tls",
                       "quorumd cert show tls/n1.crt"},
          .run = run_cert,
          .common = {.endpoints = false, .timeout = false}};
}

} // namespace quorumd::cli
