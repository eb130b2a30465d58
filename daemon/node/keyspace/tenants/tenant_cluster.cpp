#include "daemon/node/keyspace/tenants/tenant_cluster.hpp"

#include "daemon/health/catalog.hpp"

#include <utility>
#include <vector>

namespace quorumd::node {
namespace {

/// Copies only what is known to tell nothing about `default`.
client::status_row without_store(const client::status_row& whole) {
  client::status_row row;
  row.id = whole.id;
  row.name = whole.name;
  row.address = whole.address;
  row.version = whole.version;
  row.group = whole.group;
  row.role = whole.role;
  row.leader = whole.leader;
  row.term = whole.term;
  row.commit = whole.commit;
  row.earlier_commit = whole.earlier_commit;
  row.applied = whole.applied;
  row.lag = whole.lag;
  row.error = whole.error;
  row.refused = whole.refused;
  row.split = whole.split;
  row.accepting = whole.accepting;
  row.memory_alarm = whole.memory_alarm;
  row.unreached = whole.unreached;
  row.sole_copy = whole.sole_copy;
  row.loading = whole.loading;
  row.log_backlog_s = whole.log_backlog_s;
  row.clock_skew_ms = whole.clock_skew_ms;
  row.speaks = whole.speaks;
  row.witness = whole.witness;
  row.learner = whole.learner;
  row.certificate_days = whole.certificate_days;
  row.corrupt = whole.corrupt;
  row.lacks_entries = whole.lacks_entries;
  row.diverged = whole.diverged;
  row.of_keyspace = true;
  for (const health::condition& c : whole.reported)
    if (health::kind_of(c).shown_to == health::audience::everybody) row.reported.push_back(c);
  return row;
}

void add_store(client::status_row& row, const applier& own) {
  const kv::store& s = own.store();
  row.revision = s.current();
  row.keys = s.keys();
  row.store_bytes = s.stored_bytes();
  row.history_bytes = s.history_bytes();
  row.saved_bytes = s.savings().all_bytes();
  row.history_yields = own.compacts_when_full();
  row.settings = s.settings();
  row.keys_hash = s.keys_hash();
  row.compacted = s.compacted();
}

} // namespace

client::status_row tenant_cluster::own_status() const {
  client::status_row row = without_store(whole_.own_status());
  add_store(row, own_);
  return row;
}

void tenant_cluster::collect_status(status_receiver done) {
  whole_.collect_status([this, done = std::move(done)](std::vector<client::status_row> rows) {
    for (client::status_row& row : rows) {
      row = without_store(row);
      if (row.id == self_.id) add_store(row, own_);
    }
    done(rows);
  });
}

/// Clients take their endpoints from this list, so it has no address of a member that may refuse them.
client::members_reply tenant_cluster::as_own(client::members_reply all) const {
  all.cluster = self_.cluster;
  std::erase_if(all.rows, [](const client::member_row& r) { return r.witness; });
  for (client::member_row& r : all.rows) {
    if (r.role != client::member_role::learner && !corrupt_members().contains(r.id)) continue;
    r.client_address.clear();
    r.client_urls.clear();
  }
  return all;
}

void tenant_cluster::copy_snapshot(const client::snapshot_request& r, snapshot_format f, kv::keyspace_id of,
                                   snapshot_receiver done) {
  if (f == snapshot_format::etcd) return whole_.copy_snapshot(r, f, of, std::move(done));
  done({.error = request_errc::refused, .text = "a snapshot of one keyspace has etcd's format", .reply = {}});
}

} // namespace quorumd::node
