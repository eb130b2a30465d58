#include "tests/support/sample.hpp"

#include <sstream>

namespace quorumd::testing {
namespace {

/// Writes values one after another, with separators.
class out {
 public:
  template <class Tag>
  out& operator<<(strong_u64<Tag> v) {
    s_ << v.value() << ' ';
    return *this;
  }
  out& operator<<(std::string_view v) {
    s_ << v.size() << ':' << v << ' ';
    return *this;
  }
  out& operator<<(const char* v) { return *this << std::string_view(v); }
  out& operator<<(std::span<const std::byte> v) {
    return *this << std::string_view(reinterpret_cast<const char*>(v.data()), v.size());
  }
  template <class T>
    requires std::is_arithmetic_v<T>
  out& operator<<(T v) {
    s_ << +v << ' ';
    return *this;
  }
  template <class T>
    requires std::is_enum_v<T>
  out& operator<<(T v) {
    return *this << static_cast<std::uint64_t>(v);
  }
  template <class T>
  out& operator<<(const std::vector<T>& all) {
    return list(all);
  }
  template <class T, std::size_t N>
  out& operator<<(const boost::container::small_vector<T, N>& all) {
    return list(all);
  }
  template <class List>
  out& list(const List& all) {
    s_ << '[';
    for (const auto& item : all) *this << item;
    s_ << "] ";
    return *this;
  }
  out& operator<<(const snapshot_mark& m) {
    return *this << m.index << m.term << m.members.voters << m.members.outgoing << m.members.learners;
  }
  out& operator<<(const entry& e) { return *this << e.encoded(); }
  out& operator<<(const state_mark& m) { return *this << m.index << m.hash << m.revision; }
  out& operator<<(const kv::settings& s) {
    return *this << s.keep_revisions << s.history_bytes_max << s.quota_bytes << s.keep_for_ms;
  }
  out& operator<<(const status_row& r) {
    return *this << r.id << r.name << r.address << r.version << r.group << r.role << r.leader << r.term << r.commit
                 << r.applied << r.revision << r.keys << r.disk_bytes << r.lag << r.accepting << r.store_bytes
                 << r.history_bytes << r.settings.has_value() << r.settings.value_or(kv::settings{}) << r.marks
                 << r.speaks << r.keys_hash << r.compacted << r.corrupt << r.error << r.hotstuff.has_value()
                 << r.hotstuff.value_or(hotstuff_report());
  }
  out& operator<<(const seat_row& s) {
    return *this << s.id << s.name << s.weight << s.connected << s.accused << s.refused << s.approves << s.used_bytes
                 << s.quota_bytes << s.state << s.cut_from << s.next_weight << s.is_awaited;
  }
  out& operator<<(const hotstuff_report& r) {
    return *this << r.epoch << r.view << r.height << r.serial << r.charter << r.timeout_ms << r.next_row_ms << r.seats
                 << r.waits << r.level << r.counts_usage << r.unowned_bytes << r.stalled_ms << r.next_total;
  }
  out& operator<<(const member& m) { return *this << m.id << m.name << m.address; }

  out& operator<<(const raft::vote_request& m) {
    return *this << "vote_request" << m.term << m.last_index << m.last_term << m.pre_vote << m.transfer;
  }
  out& operator<<(const raft::vote_response& m) {
    return *this << "vote_response" << m.term << m.pre_vote << m.granted;
  }
  out& operator<<(const raft::append_request& m) {
    return *this << "append" << m.term << m.prev_index << m.prev_term << m.commit << m.round << m.entries
                 << m.is_notice;
  }
  out& operator<<(const raft::append_response& m) {
    return *this << "append_response" << m.term << m.accepted << m.match << m.rejected << m.conflict_term
                 << m.conflict_index << m.round << m.held_us;
  }
  out& operator<<(const raft::heartbeat& m) {
    return *this << "heartbeat" << m.term << m.commit << m.round << m.within_us << m.is_notice;
  }
  out& operator<<(const raft::heartbeat_response& m) {
    return *this << "heartbeat_response" << m.term << m.round << m.patience_us;
  }
  out& operator<<(const raft::install_snapshot& m) { return *this << "install" << m.term << m.mark; }
  out& operator<<(const raft::timeout_now& m) { return *this << "timeout_now" << m.term; }
  out& operator<<(const raft::read_index_request& m) {
    return *this << "read_index" << m.term << m.context.boot << m.context.sequence;
  }
  out& operator<<(const raft::read_index_response& m) {
    return *this << "read_index_response" << m.term << m.context.boot << m.context.sequence << m.ok << m.index
                 << m.index_term;
  }
  out& operator<<(const raft_message& m) {
    *this << m.group;
    return std::visit([this](const auto& body) -> out& { return *this << body; }, m.body);
  }
  out& operator<<(const forward_request& m) {
    return *this << "forward" << m.id << m.group << m.remaining.count() << m.bulk << m.command.payload();
  }
  out& operator<<(const forward_reply& m) {
    return *this << "forward_reply" << m.id << m.error << m.text << m.result.bytes << m.applied << m.applied_term;
  }
  out& operator<<(const snapshot_chunk& m) {
    return *this << "chunk" << m.group << m.term << m.mark << m.transfer << m.offset << m.total_bytes << m.last
                 << m.packed_of << m.known_bytes << m.bytes.bytes;
  }
  out& operator<<(const snapshot_known& m) {
    *this << "known" << m.group << m.transfer;
    for (const std::uint64_t head : m.blocks) *this << head;
    return *this;
  }
  out& operator<<(const snapshot_credit& m) {
    return *this << "credit" << m.group << m.transfer << m.offset << m.status << m.text;
  }
  out& operator<<(const hotstuff_message& m) { return *this << "hotstuff" << m.bytes.bytes; }
  out& operator<<(const status_query& m) { return *this << "status_query" << m.id << m.group; }
  out& operator<<(const relay_request& m) {
    return *this << "relay_request" << m.id << m.group << m.remaining.count() << std::span(m.request);
  }
  out& operator<<(const snapshot_order& m) {
    return *this << "snapshot_order" << m.group << m.term << m.number << m.to << m.at_least;
  }
  out& operator<<(const snapshot_report& m) {
    return *this << "snapshot_report" << m.group << m.number << m.status << m.text;
  }
  out& operator<<(const entry_query& m) { return *this << "entry_query" << m.group << m.term << m.index; }
  out& operator<<(const entry_answer& m) {
    *this << "entry_answer" << m.group << m.term << m.index << m.text;
    return m.found ? *this << m.found->encoded() : *this;
  }
  out& operator<<(const relay_reply& m) { return *this << "relay_reply" << m.id << std::span(m.reply); }
  out& operator<<(const status_answer& m) {
    *this << "status_answer" << m.id;
    const auto row = decode_status(m.row);
    return row ? *this << *row : *this << row.error().what();
  }

  out& operator<<(const kv::put& p) {
    return *this << "put" << p.key << p.value << p.lease << p.prev_kv << p.ignore_value << p.ignore_lease;
  }
  out& operator<<(const kv::delete_range& d) { return *this << "delete" << d.key << d.range_end << d.prev_kv; }
  out& operator<<(const kv::range_request& r) {
    return *this << "range" << r.key << r.range_end << r.limit << r.revision << r.keys_only << r.count_only << r.target
                 << r.order << r.min_mod_revision << r.max_mod_revision << r.min_create_revision
                 << r.max_create_revision << r.page_bytes_max << r.skip_count;
  }
  out& operator<<(const kv::compare& c) {
    return *this << c.key << c.range_end << c.target << c.relation << c.number << c.value;
  }
  out& operator<<(const kv::txn& t) { return *this << "txn" << t.compares << t.success << t.failure; }
  out& operator<<(const kv::operation& o) {
    return std::visit([this](const auto& what) -> out& { return *this << what; }, o.what);
  }
  out& operator<<(const kv::compact& c) { return *this << "compact" << c.revision << c.automatic; }
  out& operator<<(const kv::configure& c) {
    *this << "configure" << c.initial << c.strict;
    for (const auto& value : {c.keep_revisions, c.history_bytes_max, c.quota_bytes, c.keep_for_ms})
      *this << value.has_value() << value.value_or(0);
    return *this;
  }

  out& operator<<(const kv::open_session& o) { return *this << "open_session" << o.nonce << o.idle_ms_max; }
  out& operator<<(const kv::close_session& c) { return *this << "close_session" << c.session; }
  out& operator<<(const kv::pass_time& t) { return *this << "pass_time" << t.ms; }
  out& operator<<(const kv::raise_level& r) { return *this << "raise_level" << r.level; }
  out& operator<<(const kv::grant_lease& g) { return *this << "grant_lease" << g.id << g.ttl_s; }
  out& operator<<(const kv::revoke_lease& r) { return *this << "revoke_lease" << r.id; }
  out& operator<<(const kv::expire_lease& e) { return *this << "expire_lease" << e.id << e.granted; }
  out& operator<<(const kv::lease_question& q) {
    return *this << "lease_question" << q.what << q.id << q.keys << q.after;
  }
  out& operator<<(const kv::lease_answer& a) {
    return *this << "lease_answer" << a.id << a.ttl_s << a.granted_ttl_s << a.keys << a.leases << a.more;
  }
  out& operator<<(const kv::lease_checkpoint& c) {
    return *this << c.id << c.granted << c.remaining_ms.has_value() << c.remaining_ms.value_or(0);
  }
  out& operator<<(const kv::checkpoint_leases& c) { return *this << "checkpoint_leases" << c.list; }
  out& operator<<(const kv::permission& p) { return *this << p.type << p.key << p.range_end; }
  out& operator<<(const kv::enable_auth&) { return *this << "enable_auth"; }
  out& operator<<(const kv::disable_auth&) { return *this << "disable_auth"; }
  out& operator<<(const kv::add_user& a) { return *this << "add_user" << a.name << a.password; }
  out& operator<<(const kv::delete_user& d) { return *this << "delete_user" << d.name; }
  out& operator<<(const kv::set_password& s) { return *this << "set_password" << s.name << s.password; }
  out& operator<<(const kv::grant_role& g) { return *this << "grant_role" << g.user << g.role; }
  out& operator<<(const kv::revoke_role& r) { return *this << "revoke_role" << r.user << r.role; }
  out& operator<<(const kv::add_role& a) { return *this << "add_role" << a.name; }
  out& operator<<(const kv::delete_role& d) { return *this << "delete_role" << d.name; }
  out& operator<<(const kv::grant_permission& g) { return *this << "grant_permission" << g.role << g.what; }
  out& operator<<(const kv::revoke_permission& r) {
    return *this << "revoke_permission" << r.role << r.key << r.range_end;
  }
  out& operator<<(const kv::log_in& l) { return *this << "log_in" << l.user << l.password << l.token << l.idle_ms_max; }
  out& operator<<(const kv::note_tokens& n) { return *this << "note_tokens" << n.tokens; }
  out& operator<<(const kv::auth_command& c) {
    return std::visit([this](const auto& what) -> out& { return *this << what; }, c.what);
  }
  out& operator<<(const kv::auth_question& q) { return *this << "auth_question" << q.what << q.name; }
  out& operator<<(const kv::source_record& r) {
    return *this << r.key << r.value << r.create << r.mod << r.version << r.lease;
  }
  out& operator<<(const kv::source_lease& l) { return *this << l.id << l.ttl_s; }
  out& operator<<(const kv::standby_report& r) {
    return *this << r.source << r.source_revision << r.as_of_ms << r.reported_ms << r.verified << r.trouble
                 << r.trouble_text << r.checkpoint;
  }
  out& operator<<(const kv::standby_step& s) {
    *this << "standby_step" << s.what.index() << s.after.has_value() << s.after.value_or(0) << s.records();
    if (s.report) *this << *s.report;
    if (const auto* b = std::get_if<kv::steps::begin_copy>(&s.what)) *this << b->at;
    if (const auto* c = std::get_if<kv::steps::copy_keys>(&s.what)) *this << c->is_last;
    if (const auto* r = std::get_if<kv::steps::replay>(&s.what)) *this << r->through;
    if (const auto* c = std::get_if<kv::steps::compact>(&s.what)) *this << c->to;
    if (const auto* l = std::get_if<kv::steps::set_leases>(&s.what)) *this << l->leases;
    if (const auto* a = std::get_if<kv::steps::set_accounts>(&s.what)) *this << a->commands;
    if (const auto* o = std::get_if<kv::steps::open>(&s.what)) *this << o->is_forced << o->raise;
    const auto* r = std::get_if<kv::steps::request>(&s.what);
    return r == nullptr ? *this : *this << r->to << r->from.has_value() << r->from.value_or(kv::standby_request::none);
  }
  out& operator<<(const kv::standby_question&) { return *this << "standby_question"; }
  out& operator<<(const kv::standby_answer& a) {
    return *this << "standby_answer" << a.outcome << a.compacted << a.keys << a.head->phase << a.head->request
                 << a.head->sequence << a.head->copied_to << a.head->copied_keys << a.head->report;
  }
  out& operator<<(const kv::log_in_reply& r) { return *this << "log_in_reply" << r.at << r.token; }
  out& operator<<(const kv::auth_answer& a) {
    return *this << "auth_answer" << a.enabled << a.revision << a.names << a.permissions;
  }
  out& operator<<(const kv::caller& by) { return *this << by.how << by.name; }
  out& operator<<(const password_request& p) { return *this << "password" << p.what << p.name << p.password; }
  out& operator<<(const kv::session_call& c) { return *this << c.session << c.sequence << c.answered; }

  out& operator<<(const kv::key_value_view& k) {
    return *this << k.key << k.value << k.create_revision << k.mod_revision << k.version << k.lease;
  }
  out& operator<<(const kv::put_reply& r) {
    *this << "put_reply" << r.prev.has_value();
    return r.prev ? *this << *r.prev : *this;
  }
  out& operator<<(const kv::delete_range_reply& r) { return *this << "delete_reply" << r.deleted << r.prev; }
  out& operator<<(const kv::range_reply& r) {
    return *this << "range_reply" << r.revision << r.kvs << r.count << r.more << r.digest;
  }
  out& operator<<(const kv::operation_reply& o) {
    return std::visit([this](const auto& what) -> out& { return *this << what; }, o.what);
  }
  out& operator<<(const kv::txn_reply& r) { return *this << "txn_reply" << r.succeeded << r.responses; }
  out& operator<<(const kv::compact_reply&) { return *this << "compact_reply"; }
  out& operator<<(const kv::open_session_reply& r) { return *this << "open_session_reply" << r.session; }
  out& operator<<(const kv::grant_lease_reply& r) { return *this << "grant_lease_reply" << r.id << r.ttl_s; }
  out& operator<<(const kv::done_reply&) { return *this << "done_reply"; }
  out& operator<<(const kv::configure_reply& r) { return *this << "configure_reply" << r.now; }
  out& operator<<(const kv::reply& r) {
    *this << r.revision;
    return std::visit([this](const auto& body) -> out& { return *this << body; }, r.body);
  }
  out& operator<<(const kv::error& e) { return *this << "error" << e.code() << e.bound(); }

  out& operator<<(const client_hello& h) {
    return *this << "hello" << h.version_min << h.version_max << h.software << h.bulk << h.token;
  }
  out& operator<<(const kv::command& c) {
    return std::visit([this](const auto& what) -> out& { return *this << what; }, c);
  }
  out& operator<<(const range_read& r) {
    return *this << r.serializable << r.max_age.count() << r.keep.count() << r.request << r.request.kind
                 << r.request.next_changes.has_value() << r.request.next_changes.value_or(0) << r.after;
  }
  out& operator<<(const status_request& s) { return *this << "status" << s.all; }
  out& operator<<(const metrics_request&) { return *this << "metrics"; }
  out& operator<<(const profile_request& p) { return *this << "profile" << p.kind << p.length.count(); }
  out& operator<<(const snapshot_request& s) { return *this << "snapshot" << s.handle << s.offset << s.at_least; }
  out& operator<<(const client::log_position& p) { return *this << p.index << p.term << p.fingerprint; }
  out& operator<<(const client::log_request& l) {
    return *this << "log" << l.group << l.after.has_value() << l.after.value_or(client::log_position()) << l.reader
                 << l.stored << l.archived_ms;
  }
  out& operator<<(const client::log_reply& l) {
    return *this << "log_reply" << l.is << l.entries << l.end << l.unix_ms << l.mark.index << l.mark.hash << l.groups
                 << l.cluster << l.directories << l.latest_ms;
  }
  out& operator<<(const watch_request& w) {
    return *this << "watch" << w.key << w.range_end << w.start.at << w.start.sub << w.no_put << w.no_delete << w.prev_kv
                 << w.wait.count();
  }
  out& operator<<(const kv::event& e) {
    *this << e.kv << e.prev.has_value();
    return e.prev ? *this << *e.prev : *this;
  }
  out& operator<<(const watch_reply& w) { return *this << "watch_reply" << w.next.at << w.next.sub << w.events; }
  out& operator<<(const invitation_request& i) {
    return *this << "invitation" << i.name << i.id << i.sealed << static_cast<std::uint64_t>(i.valid.count());
  }
  out& operator<<(const invitation_reply& i) { return *this << "invitation_reply" << i.address << i.terms; }
  out& operator<<(const watchers_request& w) { return *this << "watchers" << w.key; }
  out& operator<<(const client::clients_request& c) { return *this << "clients" << c.action << c.id; }
  out& operator<<(const client::client_row& c) {
    for (const double rate : {c.requests, c.received_bytes, c.sent_bytes}) *this << std::to_string(rate);
    return *this << c.id << c.address << c.user << c.keyspace << c.agent << c.watches << c.queued_bytes;
  }
  out& operator<<(const client::prefix_row& p) {
    for (const double rate : {p.reads, p.writes, p.bytes}) *this << std::to_string(rate);
    return *this << p.keyspace << p.prefix << p.client;
  }
  out& operator<<(const client::clients_reply& c) {
    return *this << "clients_reply" << c.clients << c.prefixes << c.more;
  }
  out& operator<<(const links_request&) { return *this << "links"; }
  out& operator<<(const link_row& r) {
    return *this << r.prefix << r.is_copy << r.other << r.mode << r.whole << r.revision << (r.age ? r.age->count() : -1)
                 << r.by_calendar << r.bytes << r.note << r.standby << r.size_bytes
                 << r.limit_bytes.value_or(UINT64_MAX);
  }
  out& operator<<(const site_row& s) {
    return *this << s.name << s.version << s.mode << s.reads << (s.read_age ? s.read_age->count() : -1) << s.error
                 << s.error_age.count() << s.certificate_expiry_s << s.reports_every.count()
                 << (s.report_age ? s.report_age->count() : -1);
  }
  out& operator<<(const site_report& r) { return *this << "site_report" << r.site; }
  out& operator<<(const links_reply& l) { return *this << "links_reply" << l.rows << l.more << l.runs << l.sites; }
  out& operator<<(const member_question& q) {
    return std::visit([&](const auto& what) -> out& { return *this << "ask" << q.member << what; }, q.what);
  }
  out& operator<<(const kv::watched_range& r) { return *this << r.key << r.range_end << r.watches << r.clients; }
  out& operator<<(const watchers_reply& w) { return *this << "watchers_reply" << w.ranges << w.more; }
  out& operator<<(const charter_request& c) { return *this << "charter" << c.approves; }
  out& operator<<(const receipt_request& r) { return *this << "receipt" << r.command << r.nonce; }
  out& operator<<(const receipt_reply& r) { return *this << "receipt_reply" << r.outcome << r.receipt; }
  out& operator<<(const signed_text& s) { return *this << s.member << s.text << s.signature; }
  out& operator<<(const charter_reply& c) { return *this << "charter_reply" << c.charter << c.evidence; }
  out& operator<<(const client::keyspace_settings& s) {
    return *this << s.open << s.certificates << s.quota_bytes << s.connections_max << s.watches_bytes_max
                 << s.queues_bytes_max;
  }
  out& operator<<(const client::keyspace_request& k) {
    return *this << "keyspace" << k.action << k.name << k.id << k.settings << k.before << k.part << k.bytes;
  }
  out& operator<<(const client::keyspace_row& r) {
    return *this << r.record.name << r.record.settings << r.record.state << r.record.group << r.id << r.revision
                 << r.keys << r.stored_bytes << r.leases << r.watches << r.requests << r.writes << r.has_users;
  }
  out& operator<<(const client::keyspaces_reply& k) {
    return *this << "keyspaces_reply" << k.rows << k.more << k.total;
  }
  out& operator<<(const health_request&) { return *this << "health"; }
  out& operator<<(const members_request&) { return *this << "members"; }
  out& operator<<(const member_spec& m) { return *this << m.name << m.address << m.new_name; }
  out& operator<<(const member_change& c) {
    return *this << "member_change" << c.action << c.members << c.force << c.promote;
  }
  out& operator<<(const leader_transfer& t) { return *this << "leader_transfer" << t.to; }
  out& operator<<(const join_request& j) { return *this << "join" << j.name << j.address; }
  out& operator<<(const client_error& e) {
    *this << "error" << e.code << e.text << e.leader;
    return e.code == request_errc::store ? *this << e.store : *this;
  }
  out& operator<<(const hello_reply& h) {
    return *this << "hello_reply" << h.version << h.software << h.node_name << h.cluster_name << h.cluster << h.boot
                 << h.hotstuff << h.lacks_quorum;
  }
  out& operator<<(const status_reply& s) { return *this << "status_reply" << s.rows; }
  out& operator<<(const distribution& d) {
    *this << d.name << d.of << d.unit << d.values.count() << d.values.sum() << d.values.max() << d.values.used().first;
    for (const std::uint64_t n : d.values.used().counts) *this << n;
    return *this;
  }
  out& operator<<(const reading& r) { return *this << r.name << r.of << r.value; }
  out& operator<<(const named_member& m) { return *this << m.id << m.name; }
  out& operator<<(const metrics_reply& m) {
    return *this << "metrics_reply" << m.node << m.up.count() << m.distributions << m.readings << m.id << m.members;
  }
  out& operator<<(const profile_reply& p) { return *this << "profile_reply" << p.note << p.bytes; }
  out& operator<<(const snapshot_reply& s) {
    return *this << "snapshot_reply" << s.handle << s.index << s.total << s.bytes << s.note;
  }
  out& operator<<(const member_row& r) {
    return *this << r.id << r.name << r.address << r.client_address << r.role << r.promotes << r.leader << r.connected
                 << r.match << r.behind << r.incarnation;
  }
  out& operator<<(const members_reply& m) {
    return *this << "members_reply" << m.cluster << m.cluster_name << m.index << m.changing << m.from_leader << m.term
                 << m.rows;
  }
  out& operator<<(const health_reply& h) {
    return *this << "health_reply" << h.serving << h.reason << h.unix_ms << h.boot_ms;
  }

  [[nodiscard]] std::string text() const { return s_.str(); }

 private:
  std::ostringstream s_;
};

template <class T>
std::string written(const T& value) {
  out o;
  o << value;
  return o.text();
}

} // namespace

std::string dump(const peer_message& m) {
  return std::visit([](const auto& body) { return written(body); }, m);
}
std::string dump(const hello& h) {
  out o;
  o << h.version_min << h.version_max << h.cluster << h.cluster_name << h.id << h.name << h.incarnation << h.boot
    << h.expected << h.client_address << h.software << h.features << h.members << h.members_index;
  return o.text();
}
std::string dump(const kv::logged_command& c) {
  return written(c.what) + written(c.call) + written(c.by);
}
std::string dump(const kv::range_request& r) {
  return written(r);
}
std::string dump(const kv::result<kv::reply>& r) {
  return r ? written(*r) : written(r.error());
}
std::string dump(const kv::range_reply& r) {
  return written(r);
}
std::string dump(const client_request& r) {
  return std::to_string(r.id) + ' ' + std::to_string(r.limits.remaining.count()) + ' ' +
         std::to_string(r.limits.leader_wait.count()) + ' ' + written(r.call) +
         std::visit([](const auto& body) { return written(body); }, r.body);
}
std::string dump(const client_reply& r) {
  return std::to_string(r.id) + ' ' + std::visit([](const auto& body) { return written(body); }, r.body);
}
std::string dump(const status_row& r) {
  return written(r);
}

} // namespace quorumd::testing
