#include "coro/asio_network.hpp"
#include "daemon/cli/framework/access/target.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/terminal/confirmation.hpp"
#include "daemon/cli/keys/mirror_question.hpp"
#include "daemon/cli/keys/source_options.hpp"
#include "daemon/replication/mirror/mirror.hpp"
#include "wire/tls/client_network.hpp"

#include <cmath>
#include <format>

namespace quorumd::cli {
namespace {

result<way_to_cluster> way_to_target(invocation in) {
  if (in.has("to") && in.has("endpoint")) return usage("mirror: use either --to or --endpoint");
  if (in.has("to")) in.add_default("endpoint", in.text("to"));
  const auto whole = with_context(in);
  if (!whole) return whole.error();
  auto way = find_way(*whole, "h2");
  if (way && !way->options.endpoints.front().socket_path.empty())
    return usage("mirror: it needs the target's client port. Add --to URL");
  if (way && !way->options.keyspace.empty())
    return usage("mirror: it cannot select a keyspace with --keyspace, QUORUMD_KEYSPACE or a context. Give --to the "
                 "keyspace's own "
                 "port or TLS server name, or use a certificate that the keyspace lists");
  return way;
}

/// The prefixes in the source and in the target.
result<std::pair<std::string, std::string>> prefixes_of(const invocation& in) {
  const std::string rename = in.text("rename", "=");
  const std::size_t equals = rename.find('=');
  if (equals == std::string::npos)
    return usage(std::format("mirror: --rename expects OLD=NEW and got {}", shown(rename)));
  const std::string old = rename.substr(0, equals);
  const std::string from = in.text("prefix", old);
  if (!from.starts_with(old)) return usage("mirror: --prefix must begin with the prefix that --rename replaces");
  const std::string to = rename.substr(equals + 1) + from.substr(old.size());
  for (const std::string_view own : mirror::left_out)
    if (from.starts_with(own) || to.starts_with(own))
      return usage(std::format("mirror: the keys below {} describe one cluster, and are not copied", shown(own)));
  return std::pair(from, to);
}

std::string standing_text(const mirror::standing& s, bool json) {
  const auto n = [](std::int64_t value) { return static_cast<std::uint64_t>(std::max<std::int64_t>(value, 0)); };
  const mirror::mark& m = s.mark;
  const std::uint64_t lag = n(s.source_revision - m.revision);
  std::string out;
  if (json) {
    json_writer w(out);
    w.begin_object()
        .text("state", m.state_name())
        .number("revision", n(m.revision))
        .number("source_revision", n(s.source_revision));
    w.number("lag_revisions", lag)
        .number("lag_seconds", m.revision == 0 ? INFINITY : s.lag_seconds, 1)
        .number("whole_at", n(m.whole_at))
        .boolean("verified", s.is_equal == true)
        .end_object();
    return out + "\n";
  }
  if (m.revision == 0) return "copying: the first copy is not whole yet\n";
  if (s.is_equal == true)
    return std::format("equal at revision {} of the source: {}{}", grouped(n(m.revision)), grouped(n(m.keys)),
                       m.state == mirror::mark::phase::leased ? " keys, with their leases\n" : " keys\n");
  if (m.has_ended() && lag == 0)
    return std::format("ended at revision {} of the source, with {} keys{}", grouped(n(m.revision)), grouped(n(m.keys)),
                       s.is_equal ? ". The two sides differ now\n" : "\n");
  out = std::format("{}: the copy has revision {} of {}. Its lag is {} revisions and at most {} s\n",
                    m.has_ended() ? "ended" : m.state_name(), grouped(n(m.revision)), grouped(n(s.source_revision)),
                    grouped(lag), grouped(n(std::llround(std::ceil(s.lag_seconds)))));
  if (m.whole_at != 0)
    out += std::format("Until the new copy is whole, read the target at its revision {}\n", m.whole_at);
  return out;
}

int carry_out(const mirror::plan& p, const invocation& in) {
  try {
    const auto question = p.overwrite && should_ask(in) ? overwrite_question(p) : std::nullopt;
    if (question && declines(*question)) return config::exit_code::absent;
    return print(standing_text(in.has("status") ? mirror::status(p) : mirror::run(p), in.json()));
  } catch (const mirror::failure& why) {
    return complain(error(config::exit_code::unavailable, std::format("mirror: {}", why.what())));
  }
}

int run_mirror(const invocation& in) {
  if (in.has("status") && (in.has("until-equal") || in.has("overwrite")))
    return complain(usage("mirror: --status only looks. Leave out --until-equal and --overwrite"));
  const auto prefixes = prefixes_of(in);
  if (!prefixes) return complain(prefixes.error());
  const auto from = way_to_source(in, "MIRROR_FROM_PASSWORD");
  if (!from) return complain(from.error());
  const auto to = way_to_target(in);
  if (!to) return complain(to.error());

  const coro::steady_clock clock;
  coro::loop loop("mirror", clock);
  coro::asio_network plain;
  plain.names().vary_order();
  tls::client_network to_source(plain, from->tls);
  tls::client_network to_target(plain, to->tls);
  loop.start();
  const int code = carry_out({.from = side_of(in, *from, loop, to_source, prefixes->first),
                              .to = side_of(in, *to, loop, to_target, prefixes->second),
                              .until_equal = in.has("until-equal"),
                              .overwrite = in.has("overwrite")},
                             in);
  loop.stop();
  return code;
}

} // namespace

command_spec mirror_command() {
  return {.name = "mirror",
          .summary = "copy keys from another cluster, etcd or quorumd, and follow their changes",
          .options = {{"from", "URL[,…]", option_kind::text, "the source's client addresses"},
                      {"to", "URL[,…]", option_kind::text, "the target's; by default as for other commands"},
                      {"prefix", "P", option_kind::text, "copy only the keys that begin with P"},
                      {"rename", "P=Q", option_kind::text, "copy the keys that begin with P, and replace P by Q"},
                      {"status", "", option_kind::flag, "print the lag and exit"},
                      {"until-equal", "", option_kind::flag,
                       "when both are equal, copy the leases and end all mirrors of this copy"},
                      {"overwrite", "", option_kind::flag,
                       "compare all keys first, and replace or delete those of the target"},
                      yes_option(),
                      {"from-cacert", "FILE", option_kind::text, "--cacert for the source"},
                      {"from-cert", "FILE", option_kind::text, "--cert for the source"},
                      {"from-key", "FILE", option_kind::text, "--key for the source"},
                      {"from-user", "NAME[:PASSWORD]", option_kind::text,
                       "--user for the source; the password may be in MIRROR_FROM_PASSWORD"}},
          .details =
              "The mirror copies one revision, and then moves the changes in transactions. Each sets a checkpoint\n"
              "below quorumd-mirror/ in the target. So a mirror can be killed, and any other one continues there.\n"
              "After --until-equal has ended the mirrors, only --overwrite writes to the copy again.\n"
              "At a terminal, --overwrite asks first if the source is empty.\n"
              "\n"
              "The copy has its own revisions, and neither history nor users. A snapshot keeps those.",
          .examples = {"quorumd mirror --from http://old:2379 --to http://new:2379",
                       "quorumd mirror --from http://old:2379 --to http://new:2379 --until-equal",
                       "quorumd mirror --from http://east:2379 --rename /config/=/east/config/ --status"},
          .run = run_mirror};
}

} // namespace quorumd::cli
