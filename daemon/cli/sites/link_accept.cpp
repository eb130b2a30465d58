#include "daemon/cli/sites/link_accept.hpp"

#include "config/exit_codes.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/terminal.hpp"
#include "daemon/cli/sites/site_accounts.hpp"
#include "daemon/ledger/charter.hpp"
#include "daemon/marks/mark.hpp"

#include <algorithm>
#include <cstdint>
#include <format>
#include <span>
#include <utility>
#include <vector>

namespace quorumd::cli {
namespace {

/// Whether the prefix may cover a link. Without roles, a centre knows only the prefixes that its
/// sites have named in errors.
coro::task<result<void>> check_linked(command_context* s, std::string prefix) {
  using config::exit_code::unavailable;
  std::vector<std::string> linked = co_await prefixes_read_by_sites(s);
  const bool has_roles = !linked.empty();
  const client::call_result answer = co_await s->call(client::links_request{});
  if (const auto* links = body_of<client::links_reply>(answer)) {
    for (const client::link_row& r : links->rows) {
      if (!r.is_copy) linked.push_back(r.prefix);
      if (r.is_copy && prefix.starts_with(r.prefix))
        co_return error(
            unavailable,
            std::format("{} is a copy in this cluster. Run this at its source, or 'quorumd link reset' here",
                        shown(r.prefix)));
    }
    for (const client::site_row& site : links->sites)
      if (const auto failing = site.failing_prefix()) linked.push_back(*failing);
  }
  if (std::ranges::any_of(linked, [&](const std::string& p) { return p.starts_with(prefix); }))
    co_return result<void>();
  for (const std::string& p : linked)
    if (prefix.starts_with(p))
      co_return error(
          unavailable,
          std::format("{} is only a part of the link {}. Name that prefix, or add --force if another link has this one",
                      shown(prefix), shown(p)));
  const std::string unknown = std::format("this cluster knows no link under {}", shown(prefix));
  if (has_roles) co_return error(unavailable, std::format("{}. Add --force if there is one", unknown));
  remark(std::format("{}. The command has no effect on a link with a shorter prefix", unknown));
  co_return result<void>();
}

/// A HotStuff member decides only for its own prefixes.
std::vector<std::string> prefixes_to_accept(const ledger::charter& c, std::string_view member,
                                            const std::string& prefix) {
  const auto self = std::ranges::find(c.members, member, &ledger::charter_member::name);
  if (self == c.members.end()) return {prefix};
  std::vector<std::string> own;
  for (const std::string& p : self->prefixes) {
    if (prefix.starts_with(p)) return {prefix};
    if (p.starts_with(prefix)) own.push_back(p);
  }
  if (own.empty()) return {prefix}; // the cluster refuses it
  remark("this member decides only for the links within its own prefixes. Other links need a member that may write all "
         "their keys");
  return own;
}

coro::task<int> write_acceptances(command_context* s, std::vector<std::string> prefixes) {
  const client::call_result told = co_await s->call(client::health_request{});
  const auto* health = body_of<client::health_reply>(told);
  if (health == nullptr) co_return complain(failure_of(*s, told));
  const std::uint64_t now_ms = health->unix_ms != 0 ? health->unix_ms : s->loop.timers().the_clock().calendar_ms();
  const std::string text = link::acceptance{s->client.server().cluster, now_ms}.text();
  std::string under;
  for (const std::string& prefix : prefixes) {
    const std::string key = link::acceptance_key_of(prefix);
    const client::call_result answer = co_await send(s, kv::put{.key = key, .value = text, .lease = {}}, again::yes);
    if (answer.has_error()) co_return complain(answer.error());
    if (!prefix.empty()) under += (under.empty() ? " under " : ", ") + shown(prefix);
  }
  remark("a site that is cut off follows when it returns");
  co_return print(
      s->json
          ? "{}\n"
          : std::format("All copies of this cluster's keys{} will drop the writes that it has lost so far\n", under));
}

} // namespace

coro::task<int> accept_losses(command_context* s, std::string prefix, bool force) {
  if (!prefix.empty() && !force) {
    const result<void> linked = co_await check_linked(s, prefix);
    if (!linked) co_return complain(linked.error());
  }
  const auto guarded = co_await needs_users(s);
  // A HotStuff cluster has no users, and may refuse the question.
  if (guarded.has_error() && guarded.error().code() != wire::request_errc::refused) co_return complain(guarded.error());
  if (guarded.has_value() && *guarded) {
    const int granted = co_await show_acceptances_to_sites(s);
    if (granted != config::exit_code::ok) co_return granted;
  }
  std::vector<std::string> prefixes(1, prefix);
  const client::call_result answer = co_await s->call(client::charter_request{});
  if (const auto* reply = body_of<client::charter_reply>(answer))
    if (const auto charter = ledger::decode_charter(std::as_bytes(std::span(reply->charter))))
      prefixes = prefixes_to_accept(*charter, s->client.server().node_name, prefix);
  const int written = co_await write_acceptances(s, std::move(prefixes));
  co_return written;
}

} // namespace quorumd::cli
