#include "daemon/api/native/site_reports.hpp"

#include "daemon/api/session/cluster_admin.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/ledger/charter.hpp"
#include "daemon/marks/fleet.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace quorumd::api {
namespace {

/// A HotStuff member may write only reports whose names begin with one of its prefixes. It takes the least shared one.
/// Empty under Raft.
std::string prefix_for_sites(const client::charter_reply& r, std::string_view member) {
  const auto charter = ledger::decode_charter(std::as_bytes(std::span(r.charter)));
  if (!charter) return {};
  const auto self = std::ranges::find(charter->members, member, &ledger::charter_member::name);
  if (self == charter->members.end() || self->prefixes.empty() || std::ranges::count(self->prefixes, "") != 0)
    return {};
  const std::string& own = *std::ranges::min_element(self->prefixes, {}, [&](const std::string& prefix) {
    return std::ranges::count_if(charter->members,
                                 [&](const auto& m) { return std::ranges::count(m.prefixes, prefix) != 0; });
  });
  return own.ends_with('/') ? own : own + '/';
}

void write_as_member(node::keyspace& space, const node::reply_to& to, coro::time_point deadline, const kv::command& c,
                     bool grows) {
  const node::credentials_ref by = space.store().accounts().enabled() ? node::of_the_member() : nullptr;
  chunk_arena arena(kv::mark_bytes_max);
  space.admit(node::write_request{.to = to,
                                  .deadline = deadline,
                                  .command = kv::encode_command(arena, c, {}, node::caller_of(by)),
                                  .grows = grows,
                                  .level = kv::needed_level(c, {}, node::caller_of(by)),
                                  .by = by});
}

link::moment agreed_moment(node::keyspace& space, link::moment now) {
  if (const std::uint64_t agreed = space.cluster().calendar(now.unix_ms).earliest_ms; agreed != 0) now.unix_ms = agreed;
  return now;
}

void store_report(node::keyspace& space, const node::reply_to& to, coro::time_point deadline,
                  const client::site_row& site, const link::moment& now) {
  const std::string key = link::report_key_of(site.name);
  const std::string text = link::report_text(site, agreed_moment(space, now));
  write_as_member(space, to, deadline, kv::put{.key = key, .value = text, .lease = {}},
                  !link::has_report(space.store(), site.name));
}

} // namespace

bool take_site_report(node::keyspace& space, const node::reply_to& to, const node::credentials_ref& by,
                      coro::time_point deadline, client::site_row site, const link::moment& now) {
  site.name = link::reporting_site(space.store().accounts(), node::caller_of(by), site.name);
  if (site.name.empty() || space.id()) return false;
  cluster_admin(space, by).ask_charter(
      {}, deadline, [&space, to, deadline, site = std::move(site), now](const node::charter_answer& a) mutable {
        if (a.error == wire::request_errc::none)
          site.name.insert(0, prefix_for_sites(a.reply, space.cluster().own_status().name));
        store_report(space, to, deadline, site, now);
      });
  return true;
}

} // namespace quorumd::api
