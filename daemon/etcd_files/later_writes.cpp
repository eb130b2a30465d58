#include "daemon/etcd_files/later_writes.hpp"

#include "daemon/etcd_files/etcd_import.hpp"
#include "daemon/kv/store.hpp"

#include "rpc.pb.h"

#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <compare>
#include <format>
#include <memory>
#include <set>
#include <utility>

namespace quorumd::etcd_files {
namespace {

/// The fields of a request in etcd's log.
namespace logged {
constexpr int put = 4, delete_range = 5, txn = 6, lease_grant = 8, lease_revoke = 9, auth_enable = 1000;
/// The header, reads, compactions, alarms, checkpoints of leases, log-ins, and notes about versions and members.
constexpr int harmless[] = {1, 100, 3, 7, 10, 11, 1012, 1013, 1102, 1106, 1107, 1202, 1300, 1301, 1302, 9900};
} // namespace logged

/// Decides whether requests change a copy of the data. etcd 3.4 does not save the index of a request that changes no
/// key, so even after a clean stop its log may end with requests that seem unapplied.
class request_judge {
 public:
  request_judge(later_writes::database copy, std::set<std::int64_t> leases)
      : copy_(copy)
      , leases_(std::move(leases)) {}

  /// True in doubt. Grants and revocations only change leases(), because a later request may undo them.
  bool changes_data(const std::string& request) {
    google::protobuf::UnknownFieldSet fields;
    if (!fields.ParseFromString(request)) return true;
    for (int i = 0; i < fields.field_count(); ++i) {
      const google::protobuf::UnknownField& f = fields.field(i);
      if (std::ranges::count(logged::harmless, f.number()) != 0) continue;
      if (f.type() != google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED) return true;
      if (field_changes(f.number(), std::string(f.length_delimited()))) return true;
    }
    return false;
  }

  [[nodiscard]] const std::set<std::int64_t>& leases() const { return leases_; }
  /// An error of reading the copy.
  [[nodiscard]] const storage::result<void>& outcome() const { return outcome_; }

 private:
  bool field_changes(int number, const std::string& bytes) {
    switch (number) {
    case logged::put:
      return parsed_changes<etcdserverpb::PutRequest>(bytes);
    case logged::delete_range:
      return parsed_changes<etcdserverpb::DeleteRangeRequest>(bytes);
    case logged::txn:
      return parsed_changes<etcdserverpb::TxnRequest>(bytes);
    case logged::lease_grant:
      return parsed_changes<etcdserverpb::LeaseGrantRequest>(bytes);
    case logged::lease_revoke:
      return parsed_changes<etcdserverpb::LeaseRevokeRequest>(bytes);
    case logged::auth_enable:
      return !copy_.outline.auth_enabled;
    default:
      return true;
    }
  }

  template <class Request>
  bool parsed_changes(const std::string& bytes) {
    Request r;
    return !r.ParseFromString(bytes) || changes(r);
  }

  bool changes(const etcdserverpb::LeaseGrantRequest& r) {
    if (r.ttl() <= kv::lease_ttl_most_s) leases_.insert(r.id());
    return false;
  }
  /// An id may be granted again, but the keys of the revoked lease stay deleted.
  bool changes(const etcdserverpb::LeaseRevokeRequest& r) {
    leases_.erase(r.id());
    return copy_.outline.leases.contains(r.id());
  }
  bool changes(const etcdserverpb::PutRequest& r) { return r.lease() == 0 || leases_.contains(r.lease()); }
  bool changes(const etcdserverpb::DeleteRangeRequest& r) { return !read(r.key(), r.range_end(), 1).kvs.empty(); }
  bool changes(const etcdserverpb::TxnRequest& r) {
    const bool succeeds = std::ranges::all_of(r.compare(), [&](const auto& c) { return holds(c); });
    return std::ranges::any_of(succeeds ? r.success() : r.failure(), [&](const etcdserverpb::RequestOp& op) {
      return (op.has_request_put() && changes(op.request_put())) ||
             (op.has_request_delete_range() && changes(op.request_delete_range())) ||
             (op.has_request_txn() && changes(op.request_txn()));
    });
  }

  bool holds(const etcdserverpb::Compare& c) {
    auto found = read(c.key(), c.range_end(), 0).kvs;
    if (found.empty() && c.target() == etcdserverpb::Compare::VALUE) return false;
    if (found.empty()) found.emplace_back();
    return std::ranges::all_of(found, [&](const auto& k) {
      const std::strong_ordering order = compare(k, c);
      if (c.result() == etcdserverpb::Compare::GREATER) return std::is_gt(order);
      if (c.result() == etcdserverpb::Compare::LESS) return std::is_lt(order);
      return std::is_eq(order) == (c.result() == etcdserverpb::Compare::EQUAL);
    });
  }

  template <class KeyValue>
  static std::strong_ordering compare(const KeyValue& k, const etcdserverpb::Compare& c) {
    switch (c.target()) {
    case etcdserverpb::Compare::VALUE:
      return k.value <=> std::string_view(c.value());
    case etcdserverpb::Compare::CREATE:
      return static_cast<std::int64_t>(k.create_revision.value()) <=> c.create_revision();
    case etcdserverpb::Compare::MOD:
      return static_cast<std::int64_t>(k.mod_revision.value()) <=> c.mod_revision();
    case etcdserverpb::Compare::LEASE:
      return static_cast<std::int64_t>(k.lease.value()) <=> c.lease();
    default:
      return static_cast<std::int64_t>(k.version) <=> c.version();
    }
  }

  /// Builds the store only when a request needs it.
  kv::range_reply read(const std::string& key, const std::string& range_end, std::uint64_t limit) {
    if (!store_ && outcome_) {
      auto state = read_etcd_snapshot(copy_.file, {});
      if (state) store_ = std::move(state->store);
      if (!state) outcome_ = state.error();
    }
    if (!store_) return {};
    auto found = store_->range({.key = key, .range_end = range_end, .limit = limit});
    return found ? std::move(*found) : kv::range_reply();
  }

  const later_writes::database copy_;
  std::set<std::int64_t> leases_;
  std::unique_ptr<kv::store> store_;
  storage::result<void> outcome_;
};

} // namespace

/// Indexes alone do not tell, because a restore begins them anew.
bool later_writes::copy_is_ahead() const {
  return copy_.outline.revision > own_.outline.revision || copy_.outline.auth_revision > own_.outline.auth_revision;
}

std::uint64_t later_writes::after() const {
  return std::max(own_.outline.index, copy_is_ahead() ? copy_.outline.index : 0);
}

storage::result<std::string> later_writes::find_in_database() const {
  const database_outline &own = own_.outline, &copy = copy_.outline;
  if (own.revision > copy.revision)
    return std::format("later writes (revision {} instead of {})", own.revision, copy.revision);
  const bool accounts_differ = own.accounts_crc != copy.accounts_crc || (own.auth_enabled && !copy.auth_enabled);
  if (own.auth_revision > copy.auth_revision || (own.auth_revision == copy.auth_revision && accounts_differ))
    return std::string("later changes of users or roles");
  if (own.revision > 1 && copy.compacted > own.compacted && copy.compacted >= own.revision)
    return std::string("writes that cannot be compared, because the snapshot is compacted beyond them. If this member "
                       "was only behind the others, they are in the snapshot, and you can give them up here");
  const std::uint64_t compacted = std::max(own.compacted, copy.compacted);
  const auto mine = history_crc(own_.file, compacted, own.revision);
  if (!mine) return mine.error();
  const auto theirs = history_crc(copy_.file, compacted, own.revision);
  if (!theirs) return theirs.error();
  return std::string(*mine == *theirs ? "" : "other writes at the same revisions");
}

storage::result<std::string> later_writes::find(const etcd_log& log) const {
  if (&own_.file != &copy_.file)
    if (auto found = find_in_database(); !found || !found->empty()) return found;
  request_judge judge(copy_, (copy_is_ahead() ? copy_ : own_).outline.leases);
  const bool changed = log.has_more_requests ||
                       std::ranges::any_of(log.requests, [&](const auto& e) { return judge.changes_data(e.data); });
  if (!judge.outcome()) return judge.outcome().error();
  if (changed) return std::string("later requests in its log");
  return std::string(judge.leases() == copy_.outline.leases ? "" : "later changes of leases");
}

} // namespace quorumd::etcd_files
