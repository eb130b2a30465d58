#include "daemon/node/state/snapshots/backup_origin.hpp"

#include "consensus/storage/backup_file.hpp"
#include "daemon/etcd_files/bolt_reader.hpp"
#include "daemon/etcd_files/etcd_import.hpp"
#include "daemon/kv/version.hpp"
#include "daemon/node/state/snapshots/state_builder.hpp"

#include <algorithm>
#include <array>

namespace quorumd::node {
namespace {

storage::result<backup_origin> origin_in_etcd_format(storage::file& f, std::span<const node_id> members) {
  const auto o = etcd_files::read_etcd_origin(f);
  if (!o) return o.error();
  membership m;
  const bool is_default = m.restore(std::as_bytes(std::span(o->members)));
  return backup_origin{.holds =
                           is_default ? backup_origin::scope::default_keyspace : backup_origin::scope::other_keyspace,
                       .cluster = o->cluster,
                       .keyspace = o->keyspace,
                       .directories = is_default ? directory_hashes(m, members) : o->directories,
                       .index = o->index};
}

} // namespace

bool backup_origin::supersedes(const backup_origin& older) const {
  if (holds != older.holds || cluster != older.cluster || index < older.index) return false;
  if (keyspace != 0 && older.keyspace != 0 && keyspace != older.keyspace) return false;
  return directories.empty() || older.directories.empty() ||
         std::ranges::find_first_of(directories, older.directories) != directories.end();
}

std::vector<std::uint64_t> directory_hashes(const membership& m, std::span<const node_id> members) {
  std::vector<std::uint64_t> all;
  for (const node_id id : members)
    if (const auto its = m.recorded(id)) all.push_back(kv::hash_of(std::array{id.value(), its->value()}));
  return all;
}

storage::result<backup_origin> read_origin(storage::file_system& files, const std::string& path,
                                           std::span<const node_id> members) {
  if (const auto file = files.open(path, storage::file_system::mode::read); file && etcd_files::is_bolt(**file))
    return origin_in_etcd_format(**file, members);
  const auto parts = storage::open_backup(files, path);
  if (!parts) return parts.error();
  state_builder head; // the members stand in the first block
  if (auto read = head.read_on(*parts->front(), 1); !read) return read.error();
  return backup_origin{.cluster = parts->front()->info().cluster,
                       .directories = directory_hashes(head.members(), members),
                       .index = parts->front()->info().mark.index};
}

} // namespace quorumd::node
