#include "daemon/etcd_files/etcd_export.hpp"

#include "daemon/etcd_files/etcd_layout.hpp"
#include "daemon/kv/codec/snapshot_codec.hpp"

#include "kv.pb.h"
#include "stored.pb.h"

#include <algorithm>
#include <format>
#include <map>
#include <utility>

namespace quorumd::etcd_files {

/// Turns the sections of a snapshot into etcd's pairs. Their keys begin with the bucket's name and a zero.
class etcd_pairs {
 public:
  etcd_pairs(pair_sorter& to, kv::keyspace_id of)
      : to_(to)
      , wanted_(of) {}

  [[nodiscard]] bool has_state() const { return bool(header_.current); }

  wire::decoded<void> take_block(std::span<const std::byte> block) {
    while (!block.empty()) {
      const auto section = kv::take_snapshot_section(block);
      if (!section) return section.error();
      if (auto taken = take(*section); !taken) return taken;
    }
    return {};
  }

  void finish(const storage::snapshot_info& info) {
    for (const char* bucket : {"alarm", "auth", "authRoles", "authUsers", "cluster", "key", "lease", "members",
                               "members_removed", "meta", "quorumd"})
      put(bucket, "", "");
    for (const auto& [name, u] : users_) put("authUsers", name, u.SerializeAsString());
    for (const auto& [name, r] : roles_) put("authRoles", name, r.SerializeAsString());
    // etcd takes its revision from the last pair. It marks a raised revision in the same way.
    if (header_.current > std::max(newest_, header_.compacted)) put("key", revision_key(header_.current.value()), "");
    if (header_.compacted)
      for (const char* key : {"finishedCompactRev", "scheduledCompactRev"})
        put("meta", key, revision_key(header_.compacted.value()));
    put("meta", "consistent_index", big_endian(info.mark.index.value()));
    put("meta", "term", big_endian(info.mark.term.value()));
    origin_.set_index(info.mark.index.value());
    origin_.set_cluster(info.cluster.value());
    origin_.set_keyspace(wanted_.value());
    origin_.set_created_unix_ms(info.created_unix_ms);
    origin_.set_has_floor_deletions(!header_.lacks_floor_deletions);
    origin_.set_strict(!header_.is_lenient);
    put("quorumd", "origin", origin_.SerializeAsString());
  }

  void add_directory(std::uint64_t hash) { origin_.add_directories(hash); }
  [[nodiscard]] const std::vector<std::string>& locked_out() const { return locked_out_; }

 private:
  void put(const char* bucket, const std::string& key, std::string value) {
    to_.add(bucket + ('\0' + key), std::move(value));
  }

  template <class T>
  wire::decoded<void> add_decoded(const wire::decoded<T>& d) {
    if (!d) return d.error();
    add(*d);
    return {};
  }

  wire::decoded<void> take(const kv::snapshot_section_view& s) {
    if (current_ != wanted_ && s.kind != kv::snapshot_section::keyspace) return {};
    switch (s.kind) {
    case kv::snapshot_section::keyspace:
      return add_decoded(kv::decode_snapshot_keyspace(s.body));
    case kv::snapshot_section::state:
      return add_decoded(kv::decode_snapshot_header(s.body));
    case kv::snapshot_section::leases:
      return add_decoded(kv::decode_snapshot_leases(s.body));
    case kv::snapshot_section::accounts:
      return add_decoded(kv::decode_snapshot_accounts(s.body));
    case kv::snapshot_section::records:
      if (auto read = kv::decode_snapshot_records(s.body, records_); !read) return read;
      add(records_);
      break;
    case kv::snapshot_section::packed_records:
      if (auto read = kv::decode_snapshot_packed_records(s.body, records_); !read) return read;
      return add_packed();
    case kv::snapshot_section::members:
      origin_.set_members(s.body.data(), s.body.size());
      break;
    case kv::snapshot_section::settings:
      origin_.set_settings(s.body.data(), s.body.size());
      break;
    case kv::snapshot_section::standby: { // the replicator sends staged parts again
      const auto standby = kv::decode_snapshot_standby(s.body);
      if (!standby) return standby.error();
      if (standby->head.phase != kv::standby_phase::none) origin_.set_standby(s.body.data(), s.body.size());
      break;
    }
    case kv::snapshot_section::ledger:
    case kv::snapshot_section::packing:
    case kv::snapshot_section::session: // sessions and tokens end with their cluster
      break;
    }
    return {};
  }

  wire::decoded<void> add_packed() {
    std::string buffer;
    for (kv::record_view& r : records_) {
      const std::optional<std::string_view> value = kv::whole_value(r, buffer);
      if (!value) return wire::codec_error(wire::codec_errc::packing, "a packed value cannot be decoded");
      r.value = *value;
      add(r);
    }
    return {};
  }

  template <class T>
  void add(const std::vector<T>& all) {
    for (const T& one : all) add(one);
  }
  void add(const kv::snapshot_keyspace& k) { current_ = k.id; }
  void add(const kv::snapshot_header& h) { header_ = h; }
  void add(const kv::record_view& r) {
    version_.set_key(r.key.data(), r.key.size());
    version_.set_value(r.value.data(), r.value.size());
    version_.set_create_revision(static_cast<std::int64_t>(r.create_revision.value()));
    version_.set_mod_revision(r.tombstone() ? 0 : static_cast<std::int64_t>(r.mod_revision.value()));
    version_.set_version(static_cast<std::int64_t>(r.version));
    version_.set_lease(static_cast<std::int64_t>(r.lease.value()));
    put("key", revision_key(r.mod_revision.value(), r.sub) + (r.tombstone() ? "t" : ""), version_.SerializeAsString());
    newest_ = std::max(newest_, r.mod_revision);
  }
  /// The remaining time is left out: unless its checkpoints are on, etcd would renew the lease only by that much.
  void add(const kv::lease_record& l) {
    stored::Lease m;
    m.set_id(static_cast<std::int64_t>(l.id.value()));
    m.set_ttl(l.ttl_s);
    put("lease", big_endian(l.id.value()), m.SerializeAsString());
  }
  void add(const kv::account_item& i) {
    std::visit([this](const auto& each) { add(each); }, i.what);
  }
  void add(const kv::account_item::status& s) {
    put("auth", "authEnabled", std::string(1, s.enabled ? '\1' : '\0'));
    put("auth", "authRevision", big_endian(s.revision));
  }
  void add(const kv::account_item::user& u) {
    stored::User& m = users_[u.name];
    m.set_name(u.name);
    m.set_password(u.password);
    m.mutable_options()->set_no_password(u.password.empty());
    if (!is_comparable_in_etcd(u.password)) locked_out_.push_back(u.name);
  }
  void add(const kv::account_item::role& r) { roles_[r.name].set_name(r.name); }
  void add(const kv::account_item::grant& g) { users_[g.user].add_roles(g.role); }
  void add(const kv::account_item::permission& p) {
    authpb::Permission& m = *roles_[p.role].add_permissions();
    m.set_permtype(static_cast<authpb::Permission::Type>(p.type));
    m.set_key(p.key);
    m.set_range_end(p.range_end);
  }
  void add(const kv::account_item::token&) {}

  pair_sorter& to_;
  const kv::keyspace_id wanted_;
  kv::keyspace_id current_; ///< the sections are this keyspace's
  kv::snapshot_header header_;
  revision newest_{1};
  stored::Origin origin_;
  std::map<std::string, stored::User> users_;
  std::map<std::string, stored::Role> roles_;
  std::vector<std::string> locked_out_;
  std::vector<kv::record_view> records_;
  mvccpb::KeyValue version_;
};

storage::result<std::unique_ptr<etcd_export>> etcd_export::begin(std::unique_ptr<storage::snapshot_reader> from,
                                                                 storage::file_system& files,
                                                                 const std::string& scratch_path, kv::keyspace_id of) {
  auto begun =
      begin(from->info(), from->bytes() + std::max(from->bytes(), from->info().plain_bytes), files, scratch_path, of);
  if (!begun) return begun;
  (*begun)->source_ = from->path();
  (*begun)->from_ = std::move(from);
  return begun;
}

storage::result<std::unique_ptr<etcd_export>> etcd_export::begin(storage::snapshot_info info,
                                                                 std::uint64_t needed_bytes,
                                                                 storage::file_system& files,
                                                                 const std::string& scratch_path, kv::keyspace_id of) {
  const std::string directory = storage::parent_of(scratch_path);
  const auto room = files.free_bytes(directory);
  if (!room) return room.error();
  if (*room < needed_bytes)
    return storage::error(
        storage::error_code::no_space, directory,
        std::format("a snapshot in etcd's format needs {} free bytes here. Free some space, or {}", needed_bytes,
                    of ? "let an administrator save the whole cluster" : "use 'quorumd snapshot save'"));
  auto scratch = files.open(scratch_path, storage::file_system::mode::truncate);
  if (!scratch) return scratch.error();
  if (auto nameless = files.remove(scratch_path); !nameless) return nameless.error();
  return std::unique_ptr<etcd_export>(new etcd_export(std::move(info), std::move(*scratch), of));
}

etcd_export::etcd_export(storage::snapshot_info info, std::unique_ptr<storage::file> scratch, kv::keyspace_id of)
    : info_(std::move(info))
    , source_(scratch->path())
    , sorter_(std::move(scratch))
    , pairs_(std::make_unique<etcd_pairs>(sorter_, of)) {}

etcd_export::~etcd_export() = default;

const std::vector<std::string>& etcd_export::locked_out() const {
  return pairs_->locked_out();
}

void etcd_export::add_directory(std::uint64_t hash) {
  pairs_->add_directory(hash);
}

storage::result<std::string> etcd_export::next() {
  if (stage_ == stage::sort) {
    if (auto sorted = sort_on(); !sorted) return sorted.error();
    return std::string();
  }
  if (stage_ == stage::digest) {
    stage_ = stage::done;
    return sum_.digest();
  }
  auto piece = write_on();
  if (piece) sum_.add(*piece);
  return piece;
}

storage::result<void> etcd_export::sort_on() {
  std::vector<std::byte> block;
  const storage::result<bool> more = from_ ? from_->next(block) : storage::result<bool>(false);
  if (!more) return more.error();
  if (!*more) {
    if (!pairs_->has_state())
      return storage::error(storage::error_code::not_found, source_, "the snapshot lacks this keyspace");
    pairs_->finish(info_);
    stage_ = stage::measure;
    return sorter_.rewind();
  }
  return add(block);
}

storage::result<void> etcd_export::add(std::span<const std::byte> block) {
  if (const auto taken = pairs_->take_block(block); !taken)
    return storage::error(storage::error_code::corrupt, source_, taken.error().what());
  return sorter_.spill_if_full();
}

storage::result<std::string> etcd_export::write_on() {
  constexpr std::size_t piece_bytes = std::size_t{512} * 1024;
  while (!sorter_.done() && writer_.waiting_bytes() < piece_bytes) {
    auto pair = sorter_.next();
    if (!pair) return pair.error();
    const std::size_t zero = pair->first.find('\0');
    if (zero + 1 == pair->first.size())
      writer_.begin_bucket(pair->first.substr(0, zero));
    else
      writer_.add(pair->first.substr(zero + 1), std::move(pair->second));
  }
  const std::string front = sorter_.done() ? writer_.finish() : std::string();
  std::string pages = writer_.take();
  if (stage_ == stage::write) {
    if (sorter_.done()) stage_ = stage::digest;
    return pages;
  }
  if (!sorter_.done()) return std::string();
  bytes_ = std::exchange(writer_, {}).bytes() + tls::sha256::digest_bytes;
  stage_ = stage::write;
  if (auto again = sorter_.rewind(); !again) return again.error();
  return front;
}

} // namespace quorumd::etcd_files
