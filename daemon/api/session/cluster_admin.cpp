#include "daemon/api/session/cluster_admin.hpp"

#include "daemon/health/alarms.hpp"
#include "daemon/health/assessment.hpp"
#include "daemon/node/keyspace/accounts/operators.hpp"
#include "daemon/node/keyspace/tenants/catalog_service.hpp"
#include "daemon/node/state/audit_events.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace quorumd::api {
namespace {

/// Says that the keyspace lacks a service that `default` has in a Raft cluster.
const char* missing_service_text(const node::admin_services& s, const char* with_hotstuff) {
  return s.charter != nullptr ? with_hotstuff
                              : "this request is about the whole cluster, so only the keyspace 'default' takes it";
}

node::member_answer no_member_service(const node::admin_services& s, const char* with_hotstuff) {
  return {.error = wire::request_errc::refused, .text = missing_service_text(s, with_hotstuff), .reply = {}};
}

} // namespace

client::members_reply cluster_admin::members() const {
  return keyspace_.cluster().members();
}

client::members_reply cluster_admin::applied_members() const {
  return keyspace_.cluster().applied_members();
}

std::optional<client::member_row> cluster_admin::member(node_id id) const {
  for (client::member_row& row : members().rows)
    if (row.id == id) return std::move(row);
  return std::nullopt;
}

void cluster_admin::change_members(const client::member_change& c, at_follower how, coro::time_point deadline,
                                   node::member_receiver done) const {
  if (services_.members == nullptr) return done(no_member_service(services_, node::members_by_charter));
  services_.members->change(c, how, by_, deadline, std::move(done));
}

void cluster_admin::join(const client::join_request& r, coro::time_point deadline, node::member_receiver done) const {
  if (services_.members == nullptr) return done(no_member_service(services_, node::members_by_charter));
  services_.members->join_at_leader(r, deadline, std::move(done));
}

bool cluster_admin::is_leader() const {
  return keyspace_.cluster().leads();
}

std::string_view cluster_admin::leader_address() const {
  return keyspace_.cluster().leader_address();
}

void cluster_admin::transfer_leadership(const client::leader_transfer& t, at_follower how, coro::time_point deadline,
                                        node::member_receiver done) const {
  if (services_.members == nullptr)
    return done(no_member_service(
        services_, "a HotStuff cluster does not offer transfers of the leadership: members lead in turn"));
  services_.members->transfer_leadership(t, how, by_, deadline, std::move(done));
}

void cluster_admin::ask_member(const client::member_question& q, coro::time_point deadline,
                               node::relayed_receiver done) const {
  if (services_.members != nullptr) return services_.members->ask_member(q, deadline, std::move(done));
  done(client::client_error{.code = wire::request_errc::refused,
                            .text =
                                missing_service_text(services_, "a HotStuff member answers only its own operators")});
}

void cluster_admin::ask_charter(const client::charter_request& r, coro::time_point deadline,
                                node::charter_receiver done) const {
  if (services_.charter != nullptr) return services_.charter->ask_charter(r, by_, deadline, std::move(done));
  done({.error = wire::request_errc::refused,
        .text = "this cluster uses Raft, and has no charter. See 'quorumd member'"});
}

void cluster_admin::ask_receipt(const client::receipt_request& r, coro::time_point deadline, const group_reply& reply,
                                node::receipt_receiver done) const {
  if (services_.charter == nullptr)
    return done(
        {.error = wire::request_errc::refused, .text = "this cluster uses Raft. Only HotStuff members sign receipts"});
  services_.charter->ask_receipt(r, reply.to(), deadline,
                                 [reply, done = std::move(done)](const node::receipt_answer& a) {
                                   if (a.reply.receipt.size() <= node::small_reply_bytes || reply.has_room())
                                     return done(a);
                                   done({.error = wire::request_errc::unknown, .text = wire::reply_dropped});
                                 });
}

void cluster_admin::ask_keyspaces(const client::keyspace_request& r, coro::time_point deadline,
                                  node::keyspaces_receiver done) const {
  if (services_.keyspaces != nullptr) return services_.keyspaces->ask(r, by_, deadline, std::move(done));
  done({.error = wire::request_errc::refused,
        .text = missing_service_text(services_, "a HotStuff cluster has only one keyspace, 'default'")});
}

client::status_row cluster_admin::own_status() const {
  client::status_row row = keyspace_.cluster().own_status();
  hide_hashes(row);
  hide_tenants(row);
  hide_conditions(row);
  return row;
}

void cluster_admin::collect_status(node::status_receiver done) const {
  keyspace_.cluster().collect_status([*this, done = std::move(done)](std::vector<client::status_row> rows) {
    for (client::status_row& row : rows) {
      hide_hashes(row);
      hide_tenants(row);
    }
    add_assessment(rows);
    for (client::status_row& row : rows) hide_conditions(row);
    done(rows);
  });
}

/// The member's monitor sees only `default`, so it cannot date the conditions of another keyspace.
void cluster_admin::add_assessment(std::vector<client::status_row>& rows) const {
  const auto own = std::ranges::find(rows, keyspace_.member(), &client::status_row::id);
  if (own == rows.end()) return; // it was removed
  std::vector<health::condition> all = health::assess(rows, own->name);
  if (!keyspace_.id()) keyspace_.conditions().date(all, own->calendar_ms);
  own->assessed = std::move(all);
}

void cluster_admin::hide_conditions(client::status_row& row) const {
  const health::audience caller = may_see_tenants()  ? health::audience::operators
                                  : may_inspect(row) ? health::audience::monitors
                                                     : health::audience::everybody;
  health::conceal(row.reported, caller);
  if (row.assessed) health::conceal(*row.assessed, caller);
}

bool cluster_admin::may_see_tenants() const {
  const kv::store& s = keyspace_.store();
  if (node::caller_of(by_).how != kv::caller::kind::member && !keyspace_.accounts().view().known()) return false;
  return !node::is_unproven(s, by_) && s.allows(node::caller_of(by_), kv::action::inspect);
}

/// A member that does not know the users believes a row that says that authentication is off.
bool cluster_admin::may_inspect(const client::status_row& row) const {
  const kv::caller who = node::caller_of(by_);
  if (who.how == kv::caller::kind::member) return true;
  return keyspace_.accounts().view().known() ? bool(keyspace_.store().allows(who, kv::action::inspect)) : row.open;
}

/// The ports name keyspaces, so they need the same right as the list of keyspaces.
void cluster_admin::hide_tenants(client::status_row& row) const {
  const kv::store& s = keyspace_.store();
  if (!row.routes || (!node::is_unproven(s, by_) && s.allows(node::caller_of(by_), kv::action::inspect))) return;
  const auto hidden = std::erase_if(row.routes->ports, [](const client::port_route& p) { return !p.keyspace.empty(); });
  if (hidden != 0 || !row.routes->default_certificates.empty()) row.routes->partial = true;
  row.routes->default_certificates.clear();
}

/// The hashes tell about all keys, and so does the exact memory of packed values. So they need the right to inspect.
void cluster_admin::hide_hashes(client::status_row& row) const {
  if (may_inspect(row)) return;
  row.marks.clear();
  for (client::group_report& g : row.further) g.marks.clear();
  row.keys_hash = 0;
  row.saved_bytes = 0;
  row.stores_bytes = row.stores_bytes >> 20U << 20U;
}

std::vector<cluster_admin::alarm> cluster_admin::alarms() const {
  const client::status_row own = keyspace_.cluster().own_status();
  const node_id self = own.id;
  std::set<node_id> corrupt;
  for (const auto& [id, why] : keyspace_.cluster().corrupt_members()) corrupt.insert(id);
  std::vector<alarm> all;
  for (const health::raised_alarm& a : health::alarms_of(own, {})) {
    if (a.what == health::alarm::corrupt) corrupt.insert(self);
    if (a.what == health::alarm::no_space && !a.is_of_tenant) all.push_back({self, alarm::cause::no_space});
  }
  for (const node_id id : corrupt) all.push_back({id, alarm::cause::corrupt});
  return all;
}

std::optional<cluster_admin::state_hashes> cluster_admin::hashes(std::optional<revision> at) const {
  if (keyspace_.is_witness()) return std::nullopt;
  const kv::store& s = keyspace_.store();
  return state_hashes{.content = s.content_hash(),
                      .keys = s.keys_hash(std::clamp(at.value_or(s.current()), s.compacted(), s.current())),
                      .current = s.current(),
                      .compacted = s.compacted()};
}

bool cluster_admin::is_loading() const {
  return keyspace_.state().is_loading();
}

std::optional<client_survey::scope> cluster_admin::visible_clients() const {
  const bool is_admin = node::caller_of(by_).how == kv::caller::kind::member;
  if (!is_admin && !keyspace_.accounts().view().known()) return std::nullopt;
  const bool sees_all = !keyspace_.id() && !node::is_unproven(keyspace_.store(), by_);
  return client_survey::scope{sees_all ? std::nullopt : std::optional(keyspace_.id()), is_admin};
}

void cluster_admin::hide_prefixes(client::clients_reply& r) const {
  std::erase_if(r.prefixes, [this, who = node::caller_of(by_)](const client::prefix_row& p) {
    // A backup has the keys of all tenants.
    if (!keyspace_.id() && p.keyspace != client::default_keyspace)
      return !keyspace_.store().allows(who, kv::action::copy_state);
    return !p.prefix.empty() && !keyspace_.store().allows(who, kv::key_read{p.prefix, {}});
  });
}

void cluster_admin::audit_closing(const client::clients_request& r, const client::clients_reply& found) const {
  if (r.action == client::clients_action::close && !found.clients.empty())
    keyspace_.accounts().guard().audit(by_, {.action = "clients close", .object = found.clients.front().address});
}

void cluster_admin::read_snapshot(const client::snapshot_request& r, node::snapshot_format f,
                                  node::snapshot_receiver done) const {
  if (f == node::snapshot_format::own && node::is_unproven_among_tenants(keyspace_.store(), by_))
    return done(node::only_for_operators<node::snapshot_answer>());
  const auto audited = [*this, opens = r.handle == 0, done = std::move(done)](const node::snapshot_answer& a) {
    if (opens && a.reply.handle != 0) keyspace_.accounts().guard().audit(by_, node::audit_of(kv::action::copy_state));
    done(a);
  };
  if (f == node::snapshot_format::own && services_.keyspaces != nullptr)
    return services_.keyspaces->copy_group(r, audited);
  keyspace_.copy_snapshot(r, f, audited);
}

void cluster_admin::read_log(const client::log_request& r, cluster_id cluster, node::log_receiver done) const {
  const char* const objection = keyspace_.id() ? "an archive holds all keyspaces, so its client must use 'default'"
                                : keyspace_.is_witness() ? node::witness_refusal
                                                         : nullptr;
  if (objection != nullptr) return done({.error = wire::request_errc::refused, .text = objection});
  if (const node::calendar_bounds time = keyspace_.calendar(); time.latest_ms - time.earliest_ms <= 1000)
    return read_dated_log(r, cluster, std::move(done));
  // A round of status compares the clocks again.
  keyspace_.cluster().collect_status(
      [*this, r, cluster, done = std::move(done)](const auto&) { read_dated_log(r, cluster, done); });
}

void cluster_admin::read_dated_log(const client::log_request& r, cluster_id cluster, node::log_receiver done) const {
  const node::calendar_bounds time = keyspace_.calendar();
  const std::uint64_t doubt_ms = time.latest_ms - time.earliest_ms;
  if (time.earliest_ms == 0)
    return done(
        {.error = wire::request_errc::no_quorum, .text = "this member has yet to compare its clock with the others"});
  const std::uint64_t asked_ms = doubt_ms <= node::calendar_bounds::doubt_ms_max ? time.earliest_ms : 0;
  const auto complete = [*this, r, cluster, asked_ms, done = std::move(done)](node::log_answer a) {
    if (a.error != wire::request_errc::none) return done(a);
    // A member that lagged knows only now whether the entries are those of tenants, or of users.
    if (node::is_unproven_among_tenants(keyspace_.store(), by_))
      return done(node::only_for_operators<node::log_answer>());
    if (const auto allowed = keyspace_.accounts().guard().check(by_, kv::action::copy_state); !allowed)
      return done({.error = wire::request_errc::denied, .text = allowed.error().message()});
    if (!r.after && services_.keyspaces != nullptr)
      keyspace_.accounts().guard().audit(by_, node::audit_of(kv::action::copy_state));
    keyspace_.note_archiver(r);
    const node::membership& members = keyspace_.state().members();
    a.reply.unix_ms = asked_ms;
    a.reply.latest_ms = keyspace_.calendar().latest_ms;
    a.reply.cluster = cluster;
    if (services_.keyspaces == nullptr) return done(a);
    a.reply.groups = std::max<std::uint16_t>(members.roster().groups.count, 1);
    for (const wire::known_directory& d : members.directories())
      a.reply.directories.push_back(kv::hash_of(std::array{d.incarnation.value()}));
    std::ranges::sort(a.reply.directories);
    a.reply.directories.resize(std::min(a.reply.directories.size(), client::log_directories_max));
    done(a);
  };
  if (services_.keyspaces != nullptr) return services_.keyspaces->ship_log(r, complete);
  node::when_current(keyspace_, keyspace_.now() + std::chrono::seconds(4),
                     [&k = keyspace_, complete](wire::request_errc e) {
                       complete({.error = e,
                                 .text = node::describe(e),
                                 .reply = {.end = {k.store().applied(), term(), k.store().content_hash()}}});
                     });
}

} // namespace quorumd::api
