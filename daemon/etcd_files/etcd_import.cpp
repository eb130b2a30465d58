#include "daemon/etcd_files/etcd_import.hpp"

#include "consensus/types/crc32c.hpp"
#include "daemon/etcd_files/bolt_format.hpp"
#include "daemon/etcd_files/bolt_reader.hpp"
#include "daemon/etcd_files/etcd_layout.hpp"
#include "daemon/kv/codec/snapshot_codec.hpp"
#include "daemon/kv/key_ranges.hpp"
#include "wire/tls/sha256.hpp"

#include "kv.pb.h"
#include "stored.pb.h"

#include <algorithm>
#include <deque>
#include <format>
#include <map>
#include <set>
#include <tuple>

namespace quorumd::etcd_files {
namespace {

storage::error unusable(const storage::file& f, const std::string& why) {
  return {storage::error_code::corrupt, f.path(), std::format("{}. Use another snapshot, or 'quorumd mirror'", why)};
}

/// Returns whether the file has a digest.
storage::result<bool> check_digest(storage::file& f) {
  const auto size = f.size();
  if (!size) return size.error();
  if (*size % 512 == 0) return false;
  if (*size % 512 != tls::sha256::digest_bytes)
    return unusable(f, "the file is cut off in its digest, or has bytes after it");
  const std::uint64_t end = *size - tls::sha256::digest_bytes;
  tls::sha256 sum;
  std::string piece;
  for (std::uint64_t at = 0; at < *size; at += piece.size()) {
    sum.add(piece);
    piece.resize(at == end ? tls::sha256::digest_bytes : std::min<std::uint64_t>(end - at, 1 << 20));
    if (auto read = storage::read_exactly(f, at, room_in(piece)); !read) return read.error();
  }
  if (piece != sum.digest()) return unusable(f, "the content does not match etcd's SHA-256 digest");
  return true;
}

/// These versions have the same buckets and records. etcd 3.4 and 3.5 usually write no version.
bool is_known_storage(std::string_view version) {
  return version.starts_with("3.5.") || version.starts_with("3.6.") || version.starts_with("3.7.");
}

kv::lease_record lease_of(const stored::Lease& l) {
  const std::int64_t ttl_s = std::clamp(l.ttl(), kv::lease_ttl_least_s, kv::lease_ttl_most_s);
  kv::lease_record r{lease_id(static_cast<std::uint64_t>(l.id())), ttl_s, log_index(1), {}};
  if (l.remaining_ttl() > 0 && l.remaining_ttl() < ttl_s)
    r.remaining_ms = static_cast<std::uint64_t>(l.remaining_ttl()) * 1000;
  return r;
}

/// Collects etcd's users and roles, which come after the roles that they have. It leaves out what has no effect in etcd
/// and is invalid here.
struct found_accounts {
  kv::account_item::status status;
  std::vector<kv::account_item> items;
  std::set<std::string> roles;
  std::vector<std::string> locked_out;
  log_index users; ///< a user's identity is an index of the log

  bool add(const bolt_reader::pair& p) {
    if (p.bucket == "authRoles") return add_role(std::string(p.key), p.value);
    if (p.bucket == "authUsers") return add_user(std::string(p.key), p.value);
    const std::uint64_t number = from_big_endian(p.value);
    if (p.bucket == "auth" && p.key == "authEnabled") status.enabled = number != 0;
    if (p.bucket == "auth" && p.key == "authRevision")
      status.revision = std::clamp<std::uint64_t>(number, 1, number_max / 2);
    return true;
  }

  bool add_role(const std::string& name, std::string_view bytes) {
    stored::Role r;
    if (!parse_stored(r, bytes) || name.size() > kv::auth_text_bytes_max) return false;
    roles.insert(name);
    items.push_back({kv::account_item::role{name}});
    std::map<std::pair<std::string, std::string>, kv::permission_type> ranges;
    for (const authpb::Permission& p : r.permissions()) {
      if (std::max(p.key().size(), p.range_end().size()) > kv::auth_text_bytes_max) return false;
      // etcd sorts the empty key after all others, so a range that begins there is empty.
      if (p.key().empty() || (!p.range_end().empty() && !kv::below(p.key(), p.range_end()))) continue;
      if (!authpb::Permission::Type_IsValid(p.permtype())) continue;
      const auto type = static_cast<kv::permission_type>(p.permtype());
      kv::permission_type& known = ranges.try_emplace({p.key(), p.range_end()}, type).first->second;
      if (known != type) known = kv::permission_type::read_write;
    }
    for (const auto& [range, type] : ranges)
      items.push_back({kv::account_item::permission{name, type, range.first, range.second}});
    return true;
  }

  bool add_user(const std::string& name, std::string_view bytes) {
    stored::User u;
    if (!parse_stored(u, bytes) || std::max(name.size(), u.password().size()) > kv::auth_text_bytes_max) return false;
    users = users.next();
    items.push_back({kv::account_item::user{name, u.options().no_password() ? "" : u.password(), users, users}});
    if (!is_comparable_in_etcd(u.password())) locked_out.push_back(name);
    for (const std::string& role : u.roles())
      if (roles.contains(role) || kv::is_ready_made(role)) items.push_back({kv::account_item::grant{name, role}});
    return true;
  }
};

/// Takes the pairs of etcd's database, and then builds the store in the order of keys.
class importer {
 public:
  explicit importer(storage::file& f)
      : file_(f) {}

  storage::result<void> take(const bolt_reader::pair& p) {
    for (const std::string_view part : {p.key.empty() ? p.bucket : p.key, p.value})
      summary_.hash = crc32c(std::as_bytes(std::span(part)), summary_.hash);
    has_keys_ |= p.bucket == "key";
    if (p.bucket == placeholder_bucket)
      return unusable(file_, "this file only stood in for etcd's database beside quorumd's folder, and has no data");
    if (p.key.empty()) return {};
    ++summary_.pairs;
    if (p.bucket == "meta" && p.key == "storageVersion" && !is_known_storage(p.value))
      return storage::error(storage::error_code::version, file_.path(),
                            "a later etcd than 3.7 wrote this snapshot. Use a later quorumd, or 'quorumd mirror'");
    if (understand(p)) return {};
    return unusable(file_,
                    std::format("a record in etcd's bucket '{}' is invalid, or beyond quorumd's limits", p.bucket))
        .at(p.value_at);
  }

  storage::result<etcd_state> finish(const kv::restoration& how, const storage::snapshot_progress& progress) {
    if (!has_keys_) return unusable(file_, "this bbolt database is not etcd's");
    if (std::max({compacted_, summary_.revision, index_, term_}) >= number_max / 2)
      return unusable(file_, "a revision or index is too large");
    is_lenient_ = !origin_.strict(); // etcd's restore changes the index
    if (origin_.index() != index_) origin_.Clear();
    sort_versions();
    const kv::snapshot_header h = header();
    kv::store_builder builder({}, h, how);
    if (!add_standby(builder)) return unusable(file_, "the state of its standby is invalid");
    accounts_.items.insert(accounts_.items.begin(), {accounts_.status});
    for (kv::account_item& i : accounts_.items)
      if (!builder.add(std::move(i))) return unusable(file_, "the users and roles are inconsistent, or too many");
    for (const auto& [id, lease] : leases_)
      if (!builder.add(lease)) return unusable(file_, "the leases are invalid, or too many");
    for (const std::size_t all = versions_.size(); !versions_.empty(); versions_.pop_front()) {
      if (auto added = add_first_version(builder); !added) return added.error();
      if (progress && versions_.size() % 4096 == 0)
        progress(version_bytes_ / all * (all - versions_.size()), version_bytes_);
    }
    auto store = builder.finish();
    if (!store) return unusable(file_, store.error().message());
    summary_.locked_out = std::move(accounts_.locked_out);
    return etcd_state{.store = std::move(*store),
                      .summary = summary_,
                      .info = {.cluster = cluster_id(origin_.cluster()),
                               .group = {},
                               .mark = {h.applied, term(std::max<std::uint64_t>(term_, 1)), {}},
                               .created_unix_ms = origin_.created_unix_ms()},
                      .members = origin_.members()};
  }

 private:
  struct version_place {
    std::string key;
    std::uint64_t main;
    std::uint32_t sub;
    std::uint32_t bytes; ///< 0: a deletion
    std::uint64_t at;
  };

  bool understand(const bolt_reader::pair& p) {
    if (p.bucket == "key") return note_version(p);
    if (p.bucket.starts_with("auth")) return accounts_.add(p);
    if (p.bucket == "quorumd") return parse_stored(origin_, p.value);
    if (p.bucket == "lease") {
      stored::Lease l;
      if (!parse_stored(l, p.value)) return false;
      const kv::lease_record lease = lease_of(l);
      leases_[lease.id] = lease;
    }
    const std::uint64_t number = from_big_endian(p.value);
    if (p.bucket == "meta" && p.key.ends_with("CompactRev")) compacted_ = std::max(compacted_, number);
    if (p.bucket == "meta" && p.key == "consistent_index") index_ = number;
    if (p.bucket == "meta" && p.key == "storageVersion") is_since_3_6_ = !p.value.starts_with("3.5.");
    if (p.bucket == "meta" && p.key == "term") term_ = number;
    return true;
  }

  bool note_version(const bolt_reader::pair& p) {
    if (p.key.size() < revision_key_bytes || !parse_stored(version_, p.value)) return false;
    summary_.revision = from_big_endian(p.key);
    if (p.value.empty()) {
      raised_to_ = summary_.revision;
      return true;
    }
    const std::size_t bytes = version_.key().size() + version_.value().size();
    is_large_ |= bytes > kv::request_bytes_max;
    has_marks_ |= version_.key().starts_with(kv::mark_keys);
    version_bytes_ += p.value.size();
    versions_.push_back({.key = version_.key(),
                         .main = summary_.revision,
                         .sub = static_cast<std::uint32_t>(from_big_endian(p.key.substr(9))),
                         .bytes = p.key.size() > revision_key_bytes ? 0 : static_cast<std::uint32_t>(p.value.size()),
                         .at = p.value_at});
    return bytes <= kv::widest_limits.bytes;
  }

  /// etcd overlooks some transactions that change a key twice. The history then begins at the last of them.
  void sort_versions() {
    std::ranges::sort(versions_, {}, [](const version_place& v) { return std::tie(v.key, v.main, v.sub); });
    for (std::size_t i = 1; i < versions_.size(); ++i)
      if (versions_[i].main == versions_[i - 1].main && versions_[i].key == versions_[i - 1].key)
        compacted_ = std::max(compacted_, versions_[i].main);
  }

  [[nodiscard]] kv::snapshot_header header() const {
    kv::snapshot_header h;
    h.applied = std::max(log_index(index_), accounts_.users.next());
    h.compacted = revision(compacted_);
    h.current = revision(std::max<std::uint64_t>({summary_.revision, compacted_, 1}));
    h.level = has_marks_ || !origin_.standby().empty() ? kv::link_level : is_large_ ? kv::large_level : kv::auth_level;
    h.is_lenient = is_lenient_;
    // Older releases of etcd 3.4 and 3.5 drop the tombstones of the compacted revision.
    h.lacks_floor_deletions =
        !is_since_3_6_ && !origin_.has_floor_deletions() && compacted_ != raised_to_ &&
        std::ranges::none_of(versions_, [&](const version_place& v) { return v.main == compacted_ && v.bytes == 0; });
    const auto section = std::as_bytes(std::span(origin_.settings()));
    const std::vector<std::byte> aligned(section.begin(), section.end());
    if (const auto settings = kv::decode_snapshot_settings(aligned); settings && kv::sound(*settings))
      h.settings = *settings;
    return h;
  }

  [[nodiscard]] bool add_standby(kv::store_builder& builder) const {
    if (origin_.standby().empty()) return true;
    const auto section = std::as_bytes(std::span(origin_.standby()));
    const std::vector<std::byte> aligned(section.begin(), section.end());
    auto standby = kv::decode_snapshot_standby(aligned);
    return standby && builder.add(std::move(standby->head), {});
  }

  storage::result<void> add_first_version(kv::store_builder& builder) {
    const version_place& v = versions_.front();
    const bool newest = versions_.size() == 1 || versions_[1].key != v.key;
    // etcd may not have finished its last compaction.
    if ((v.main < compacted_ && v.bytes == 0) || (!newest && versions_[1].main <= compacted_)) return {};
    encoded_.resize(v.bytes);
    if (auto read = storage::read_exactly(file_, v.at, room_in(encoded_)); !read) return read;
    if (!parse_stored(version_, encoded_)) return unusable(file_, "the file changed while it was read");
    const lease_id lease(static_cast<std::uint64_t>(version_.lease()));
    const kv::record_view r{.key = v.key,
                            .value = version_.value(),
                            .create_revision = revision(static_cast<std::uint64_t>(version_.create_revision())),
                            .mod_revision = revision(v.main),
                            .sub = v.sub,
                            .version = static_cast<std::uint64_t>(version_.version()),
                            .lease = newest && !leases_.contains(lease) ? lease_id()
                                                                        : lease}; // etcd keeps such a key for ever
    if (builder.add(r)) return {};
    return unusable(file_, std::format("the change at revision {} does not fit the history of its key", v.main))
        .at(v.at);
  }

  storage::file& file_;
  etcd_summary summary_;
  bool has_keys_ = false;
  bool is_large_ = false;
  bool has_marks_ = false;
  bool is_lenient_ = true;
  bool is_since_3_6_ = false;
  std::uint64_t compacted_ = 0;
  std::uint64_t raised_to_ = 0; ///< the last revision that a restore's bump made. It changed no key
  std::uint64_t index_ = 0;
  std::uint64_t term_ = 0;
  stored::Origin origin_;
  found_accounts accounts_;
  std::map<lease_id, kv::lease_record> leases_;
  std::deque<version_place> versions_;
  std::uint64_t version_bytes_ = 0;
  std::string encoded_;
  mvccpb::KeyValue version_;
};

} // namespace

storage::result<etcd_origin> read_etcd_origin(storage::file& f) {
  auto reader = bolt_reader::open(f);
  if (!reader) return reader.error();
  stored::Origin o;
  const auto take = [&](const bolt_reader::pair& p) -> storage::result<void> {
    if (p.key.empty() || parse_stored(o, p.value)) return {};
    return unusable(f, "the record of its origin is invalid");
  };
  if (auto walked = reader->walk(take, "quorumd"); !walked) return walked.error();
  return etcd_origin{.cluster = cluster_id(o.cluster()),
                     .index = log_index(o.index()),
                     .keyspace = o.keyspace(),
                     .members = o.members(),
                     .directories = {o.directories().begin(), o.directories().end()}};
}

storage::result<std::vector<kv::account_item>> read_etcd_accounts(storage::file& f) {
  if (const auto has_digest = check_digest(f); !has_digest) return has_digest.error();
  found_accounts found;
  const auto take = [&](const bolt_reader::pair& p) -> storage::result<void> {
    if (p.key.empty() || found.add(p)) return {};
    return unusable(f, "a user or role is invalid, or beyond quorumd's limits");
  };
  for (const char* bucket : {"auth", "authRoles", "authUsers"}) {
    auto reader = bolt_reader::open(f);
    if (!reader) return reader.error();
    if (auto walked = reader->walk(take, bucket); !walked) return walked.error();
  }
  found.items.push_back({found.status});
  return std::move(found.items);
}

storage::result<etcd_state> read_etcd_snapshot(storage::file& f, kv::restoration how,
                                               const storage::snapshot_progress& progress) {
  auto reader = bolt_reader::open(f);
  if (!reader) return reader.error();
  const auto has_digest = check_digest(f);
  if (!has_digest) return has_digest.error();
  importer pairs(f);
  if (auto walked = reader->walk([&](const bolt_reader::pair& p) { return pairs.take(p); }); !walked)
    return walked.error();
  how.other_hash = true;
  auto state = pairs.finish(how, progress);
  if (!state) return state;
  state->summary.bytes = reader->bytes();
  state->summary.has_digest = *has_digest;
  return state;
}

} // namespace quorumd::etcd_files
