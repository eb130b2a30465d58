#include "daemon/node/state/recovery/offline.hpp"

#include "consensus/raft/core.hpp"
#include "consensus/raft/quorum.hpp"
#include "consensus/storage/backup_file.hpp"
#include "consensus/storage/wal_recovery.hpp"
#include "consensus/types/capacity.hpp"
#include "daemon/etcd_files/bolt_reader.hpp"
#include "daemon/kv/record.hpp"
#include "daemon/node/state/recovery/repair_sources.hpp"
#include "daemon/node/state/snapshots/state_builder.hpp"
#include "daemon/node/state/snapshots/state_writer.hpp"
#include "daemon/node/state/snapshots/witness.hpp"
#include "wire/peer_message.hpp"

#include <algorithm>
#include <array>
#include <format>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

namespace quorumd::node {
namespace {

using storage::error;
using storage::error_code;
using storage::result;

/// A locked data directory, and its content.
struct opened_directory {
  std::unique_ptr<storage::data_directory> directory;
  std::vector<storage::group_snapshot> snapshots;
  std::map<group_id, storage::snapshot_file> newest;
  directory_contents contents;
  std::map<group_id, term> terms; ///< the newest that the member has seen
};

result<std::unique_ptr<storage::data_directory>> hold(storage::file_system& files, coro::entropy& entropy,
                                                      const std::string& data_dir) {
  const auto whose = storage::read_identity(files, data_dir);
  if (!whose && whose.error().code == error_code::not_found)
    return error(error_code::not_found, data_dir, "there is no data directory of a member here");
  if (!whose) return whose.error();
  if (storage::has_member_key(files, data_dir))
    return error(
        error_code::foreign, data_dir,
        "this is a member of a HotStuff cluster, which no single member can take over. Start a new cluster from "
        "'quorumd snapshot save FILE --data-dir D' (docs/operating/hotstuff-recovery.md)");
  return storage::data_directory::open(files, data_dir, *whose, entropy);
}

result<roster> first_roster(storage::file_system& files, const opened_directory& o) {
  roster r;
  if (const auto newest = o.newest.find(wire::first_group); newest != o.newest.end()) {
    auto members = members_in(files, newest->second.path);
    if (!members) return members.error();
    r = members->roster();
  }
  if (!r.index && !o.contents.identity.beginning.empty())
    if (auto told = decode_roster(o.contents.identity.beginning)) r = std::move(*told);
  return r;
}

result<opened_directory> open_directory(storage::file_system& files, coro::entropy& entropy,
                                        const std::string& data_dir) {
  opened_directory o;
  auto held = hold(files, entropy, data_dir);
  if (!held) return held.error();
  o.directory = std::move(*held);
  directory_contents& c = o.contents;
  c.identity = o.directory->identity();
  const auto groups = storage::snapshot_groups(files, o.directory->snapshot_directory());
  if (!groups) return groups.error();
  for (const group_id group : *groups) {
    auto found = storage::newest_snapshot(files, o.directory->snapshot_directory(), group);
    if (!found) return found.error();
    if (!found->newest) continue;
    o.snapshots.push_back({group, found->newest->info.mark});
    o.newest[group] = std::move(*found->newest);
  }
  auto newest = first_roster(files, o);
  if (!newest) return newest.error();
  c.roster = std::move(*newest);
  auto logs = storage::read_log(files, o.directory->wal_directory(), o.snapshots);
  if (!logs) return logs.error();
  for (const storage::recovered_group& g : *logs) {
    o.terms[g.group] = g.hard.term;
    c.lacks_entries = c.lacks_entries || bool(g.lost);
    const log_end end{g.group, g.last, g.runs.empty() ? g.start.term : g.runs.back().term};
    if (g.group != wire::first_group) {
      c.further.push_back(end);
      continue;
    }
    c.last = end.last;
    c.last_term = end.last_term;
    c.commit = g.commit;
    for (const entry& e : g.configurations)
      if (auto next = follow(c.roster, e)) c.roster = std::move(*next);
  }
  for (std::uint64_t n = 2; n <= c.roster.groups.count; ++n) // this member may not have started them yet
    if (!o.terms.contains(group_id(n))) c.further.push_back({group_id(n), {}, {}});
  std::ranges::sort(c.further, {}, &log_end::group);
  return o;
}

/// Refuses a directory whose member was removed or replaced.
result<void> check_member(const opened_directory& o) {
  const directory_contents& c = o.contents;
  const auto mine = c.roster.records.find(c.identity.node);
  if (mine != c.roster.records.end() && mine->second.witness)
    return error(error_code::foreign, o.directory->path(),
                 std::format("{} is a witness, which holds no data: go on from another member's directory",
                             c.identity.node_name));
  if (!c.roster.index) return {};
  if (mine != c.roster.records.end() && mine->second.void_data != c.identity.incarnation && !mine->second.leaving)
    return {};
  return error(error_code::foreign, o.directory->path(),
               std::format("by its own log {} was removed or replaced, and may lack what the cluster has acknowledged "
                           "since: go on from another member's directory",
                           c.identity.node_name));
}

/// The configuration of a single member, with its address.
std::vector<std::byte> alone(const directory_contents& c, const std::string& address, group_id group) {
  member_records records{
      {c.identity.node,
       {.name = c.identity.node_name, .address = address, .promotes = false, .begins_anew = false, .void_data = {}}}};
  if (const auto mine = c.roster.records.find(c.identity.node);
      mine != c.roster.records.end() && mine->second.address == address)
    records.begin()->second.urls = mine->second.urls;
  const group_facts groups = group == wire::first_group ? c.roster.groups : group_facts{.follows = c.last.next()};
  return encode_configuration({.voters = {c.identity.node}, .outgoing = {}, .learners = {}},
                              encode_details(records, groups));
}

result<std::string> address_of(const opened_directory& o, const std::string& given) {
  if (!given.empty()) return given;
  const directory_contents& c = o.contents;
  const auto mine = c.roster.records.find(c.identity.node);
  if (c.roster.index && mine != c.roster.records.end() && !mine->second.address.empty()) return mine->second.address;
  return error(error_code::not_found, o.directory->path(),
               std::format("the log does not say where other members dial {}, since the members were never changed: "
                           "add --peer HOST:PORT, or give its configuration with --config",
                           c.identity.node_name));
}

void add_keyspaces(saved_keyspaces& sum, const applier::state& s) {
  for (const applier::tenant_store& t : s.tenants) {
    if (t.id == kv::catalog_keyspace) continue;
    ++sum.count;
    sum.keys += t.store->keys();
    sum.bytes += t.store->bytes();
    sum.memory_bytes += kv::memory_bytes_of(*t.store);
    sum.hash += t.store->content_hash();
  }
}

snapshot_contents contents_of(const applier::state& s, const storage::snapshot_info& info, std::uint64_t file_bytes) {
  return {.info = info,
          .file_bytes = file_bytes,
          .current = s.store->current(),
          .compacted = s.store->compacted(),
          .keys = s.store->keys(),
          .bytes = s.store->bytes(),
          .history_bytes = s.store->history_bytes(),
          .hash = s.store->content_hash(),
          .roster = s.members.roster(),
          .leases = s.store->leases().size()};
}

struct built_state {
  applier::state state;
  snapshot_contents contents;
};

result<built_state> build_from_etcd(storage::file& file, const kv::restoration& how,
                                    const storage::snapshot_progress& progress) {
  auto read = etcd_files::read_etcd_snapshot(file, how, progress);
  if (!read) return read.error();
  const auto bytes = file.size();
  if (!bytes) return bytes.error();
  built_state b;
  b.state.store = std::move(read->store);
  if (!b.state.members.restore(std::as_bytes(std::span(read->members)))) b.state.members = membership();
  read->info.group = wire::first_group;
  b.contents = contents_of(b.state, read->info, *bytes);
  b.contents.etcd = std::move(read->summary);
  return b;
}

bool has_etcd_format(storage::file_system& files, const std::string& path) {
  const auto file = files.open(path, storage::file_system::mode::read);
  return file && etcd_files::is_bolt(**file);
}

/// Reads the first group into a state.
result<built_state> build(storage::file_system& files, const std::string& path, const kv::restoration& how,
                          const storage::snapshot_progress& progress) {
  if (const auto file = files.open(path, storage::file_system::mode::read); file && etcd_files::is_bolt(**file))
    return build_from_etcd(**file, how, progress);
  const auto parts = storage::open_backup(files, path);
  if (!parts) return parts.error();
  auto state = state_builder(how).read_all(*parts->front(), progress);
  if (!state) return state.error();
  snapshot_contents contents = contents_of(*state, parts->front()->info(), parts->front()->bytes());
  add_keyspaces(contents.keyspaces, *state);
  return built_state{std::move(*state), std::move(contents)};
}

/// Builds the other groups of a backup, one at a time.
result<void> each_further(storage::file_system& files, const std::string& path, kv::restoration how,
                          const storage::snapshot_progress& progress, const auto& visit) {
  if (has_etcd_format(files, path)) return {};
  if (auto all = check_all_groups(files, path); !all) return all;
  const auto parts = storage::open_backup(files, path);
  if (!parts) return parts.error();
  how.as_of = {}; // a revision of `default`
  for (const auto& part : std::span(*parts).subspan(1)) {
    auto state = state_builder(how).read_all(*part, progress);
    if (!state) return state.error();
    if (auto visited = visit(*part, *state); !visited) return visited;
  }
  return {};
}

result<void> check_revision(const std::string& path, const snapshot_contents& c, const kv::restoration& how) {
  if (how.raise > number_max - c.current.value())
    return error(error_code::not_found, path,
                 std::format("a revision that is {} above {} is beyond the largest, {}", how.raise, c.current.value(),
                             number_max));
  const revision as_of = how.as_of;
  if (!as_of || (as_of <= c.current && as_of >= c.compacted && as_of.value() >= 1)) return {};
  return error(error_code::not_found, path,
               std::format("the snapshot holds the revisions {} to {}, not {}",
                           std::max<std::uint64_t>(c.compacted.value(), 1), c.current.value(), as_of.value()));
}

/// The new cluster's number: equal for all members that restore the same, and never the old one's.
cluster_id number_of(const snapshot_contents& c, const restore_plan& plan) {
  std::vector<std::uint64_t> of{c.info.cluster.value(),   c.info.mark.index.value(), c.info.mark.term.value(),  c.hash,
                                plan.state.as_of.value(), plan.state.raise,          plan.compact ? 1ull : 0ull};
  if (c.keyspaces.count != 0) of.push_back(c.keyspaces.hash);
  if (c.keyspaces.ends != 0) of.push_back(c.keyspaces.ends);
  if (plan.state.as_of)
    of.push_back(c.leases); // versions before 0.6.0 restore other leases, and must not mix with this
  std::vector<std::uint64_t> members;
  for (const wire::member& m : plan.self.members) members.push_back(m.id.value());
  std::sort(members.begin(), members.end());
  of.insert(of.end(), members.begin(), members.end());
  for (const node_id id : roster_of(plan.self.members).witnesses()) of.push_back(id.value());
  return cluster_id(kv::hash_of(of) | 1);
}

/// Makes the state the one that a group of the new cluster begins with, and returns the place of its snapshot.
storage::snapshot_info begin_with(applier::state& s, const restore_plan& plan, storage::snapshot_info info,
                                  const group_facts& groups) {
  const roster first = roster_of(plan.self.members);
  info.mark = {.index = info.mark.index.next(), .term = info.mark.term.next(), .members = first.members};
  const log_index index = info.mark.index;
  if (plan.compact)
    drop_history(*s.store, index);
  else
    s.store->skip(index);
  while (s.store->compact_step(1000)) {
  }
  for (applier::tenant_store& t : s.tenants)
    if (plan.compact && t.id != kv::catalog_keyspace) drop_history(*t.store, index + t.index_offset);
  s.members = membership();
  const auto payload = encode_configuration(first.members, encode_details(first.records, groups));
  (void)s.members.change(entry::make(info.group, info.mark.term, index, entry_kind::members, payload));
  if (const auto own = first.records.find(plan.self.id); own != first.records.end() && own->second.witness) {
    s.store = empty_store(index);
    s.tenants.clear();
  }
  return info;
}

/// Refuses data that would fill the member's heap. A container would kill that member at every start.
result<void> check_memory(const std::string& path, std::uint64_t bytes, std::uint64_t limit_bytes) {
  if (limit_bytes == 0 || bytes <= heap_bytes_max_of(limit_bytes)) return {};
  return error(error_code::no_space, path,
               std::format("its data takes {} MiB of memory, but the member's limit of {} MiB is for {} MiB. Raise "
                           "runtime.memory_bytes, or the container's limit",
                           bytes >> 20, limit_bytes >> 20, capacity_of(limit_bytes) >> 20));
}

/// Assigns the group's snapshots to the cluster.
result<void> move_snapshots(storage::file_system& files, const opened_directory& o, group_id group,
                            cluster_id cluster) {
  const std::string place = o.directory->snapshot_directory();
  if (const auto newest = o.newest.find(group); newest != o.newest.end()) {
    if (auto moved = storage::move_snapshot(files, place, newest->second, cluster); !moved) return moved;
    auto removed = storage::remove_snapshots_below(files, place, group, newest->second.info.mark.index);
    if (!removed) return removed.error();
  }
  auto removed = storage::remove_received(files, place, group, log_index(number_max));
  if (!removed) return removed.error();
  return {};
}

} // namespace

result<directory_contents> examine(storage::file_system& files, coro::entropy& entropy, const std::string& data_dir) {
  auto opened = open_directory(files, entropy, data_dir);
  if (!opened) return opened.error();
  return std::move(opened->contents);
}

result<directory_contents> force_new_cluster(storage::file_system& files, coro::entropy& entropy,
                                             const std::string& data_dir, const std::string& address) {
  auto opened = open_directory(files, entropy, data_dir);
  if (!opened) return opened.error();
  directory_contents& c = opened->contents;
  if (auto member = check_member(*opened); !member) return member.error();
  const auto place = address_of(*opened, address);
  if (!place) return place.error();

  // First, so that nobody can use the directory if this is interrupted.
  storage::data_directory& d = *opened->directory;
  const cluster_id cluster(entropy.next() | 1);
  if (auto moved = d.move_to(files, cluster); !moved) return moved.error();
  c.identity = d.identity();
  std::vector<log_end> ends = c.further;
  ends.insert(ends.begin(), {wire::first_group, c.last, c.last_term});
  std::vector<storage::write> last;
  for (const log_end& end : ends) {
    if (auto moved = move_snapshots(files, *opened, end.group, cluster); !moved) return moved.error();
    if (auto cleared = storage::clear_diverged(files, data_dir, end.group); !cleared) return cleared.error();
    const quorumd::term term = std::max(opened->terms[end.group], end.last_term).next();
    last.push_back(
        {.group = end.group,
         .number = {},
         .hard = hard_state{term, node_id()},
         .install = {},
         .entries = {entry::make(end.group, term, end.last.next(), entry_kind::members, alone(c, *place, end.group))},
         .commit = end.last});
  }
  auto written = storage::append_to_log(files, d.wal_directory(), {}, entropy, opened->snapshots, last);
  if (!written) return written.error();
  return std::move(c);
}

result<snapshot_contents> examine_snapshot(storage::file_system& files, const std::string& path,
                                           const storage::snapshot_progress& progress) {
  auto built = build(files, path, as_outline, progress);
  if (!built) return built.error();
  snapshot_contents c = std::move(built->contents);
  built->state = {};
  const auto add = [&c](const storage::snapshot_reader& part, applier::state& s) {
    add_keyspaces(c.keyspaces, s);
    c.file_bytes += part.bytes();
    c.keyspaces.ends =
        kv::hash_of(std::array{c.keyspaces.ends, part.info().mark.index.value(), part.info().mark.term.value()});
    return result<void>();
  };
  if (auto rest = each_further(files, path, as_outline, progress, add); !rest) return rest.error();
  return c;
}

bool knows_keyspaces(storage::file_system& files, const std::string& path) {
  const auto parts = storage::open_backup(files, path);
  state_builder head;
  return parts && head.read_on(*parts->front(), 1) && head.level() >= kv::keyspace_level;
}

result<void> check_not_standby(storage::file_system& files, const std::string& path) {
  const auto parts = storage::open_backup(files, path);
  state_builder head;
  if (!parts || !head.read_on(*parts->front(), 1) || !head.is_standby()) return {};
  return error(error_code::foreign, path,
               "this is the backup of a standby, which takes no writes. Promote the standby, and take another backup");
}

result<void> check_all_groups(storage::file_system& files, const std::string& path) {
  const auto parts = storage::open_backup(files, path);
  if (!parts) return parts.error();
  state_builder head; // the members stand in the first block
  if (auto read = head.read_on(*parts->front(), 1); !read) return read.error();
  const roster& members = head.members().roster();
  const bool is_first = parts->front()->info().group == wire::first_group;
  if (is_first && parts->size() == std::max<std::size_t>(members.groups.count, 1)) return {};
  return error(error_code::foreign, path,
               "it holds only some of its cluster's groups: make a backup with 'quorumd snapshot save'");
}

result<std::unique_ptr<kv::store>> read_backup(storage::file_system& files, const std::string& path,
                                               const storage::snapshot_progress& progress) {
  auto built = build(files, path, {.as_of = {}, .without_sessions = true}, progress);
  if (!built) return built.error();
  return std::move(built->state.store);
}

result<void> each_group(storage::file_system& files, const std::string& path, const kv::restoration& how,
                        const std::function<void(applier::state&)>& visit) {
  if (has_etcd_format(files, path)) {
    auto built = build(files, path, how, {});
    if (!built) return built.error();
    visit(built->state);
    return {};
  }
  const auto parts = storage::open_backup(files, path);
  if (!parts) return parts.error();
  for (const auto& part : *parts) {
    auto state = state_builder(how).read_all(*part, {});
    if (!state) return state.error();
    visit(*state);
  }
  return {};
}

void drop_history(kv::store& s, log_index index) {
  (void)s.apply(index, kv::compact{.revision = s.current()}, {}, kv::the_member_itself);
  while (s.compact_step(1000)) {
  }
}

result<snapshot_contents> restore_snapshot(storage::file_system& files, coro::entropy& entropy, const std::string& path,
                                           const restore_plan& plan, const storage::snapshot_progress& progress) {
  if (const auto there = storage::read_identity(files, plan.data_dir); there)
    return error(error_code::exists, plan.data_dir,
                 std::format("it is the data directory of {} of cluster {} already: restore into an empty one",
                             there->node_name, there->cluster_name));
  // Check all of it first, even if only a part is restored.
  auto whole = examine_snapshot(files, path, progress);
  if (!whole) return whole.error();
  if (auto there = check_revision(path, *whole, plan.state); !there) return there.error();
  std::uint64_t bytes = 0;
  kv::restoration how = plan.state;
  how.without_sessions = true;
  auto built = build(files, path, how, progress);
  if (!built) return built.error();
  applier::state* const state = &built->state;

  group_facts groups = whole->etcd ? group_facts() : whole->roster.groups; // etcd's format has only `default`
  if (groups.count != 0) groups.first_voters = roster_of(plan.self.members).members.voters;
  storage::snapshot_info info = begin_with(*state, plan, whole->info, groups);
  info.cluster = number_of(*whole, plan);
  const std::uint64_t tenants_bytes = state->tenants.empty() ? 0 : whole->keyspaces.memory_bytes; // not on a witness
  if (auto fits = check_memory(path, kv::memory_bytes_of(*state->store) + tenants_bytes, plan.memory_bytes); !fits)
    return fits.error();
  const auto write = [&](storage::snapshot_info at, applier::state& s) -> result<void> {
    at.cluster = info.cluster;
    auto written = write_state(files, storage::join(plan.data_dir, "snapshots"), at, s, progress);
    if (!written) return written.error();
    bytes += written->bytes;
    return {};
  };
  const auto write_further = [&](const storage::snapshot_reader& part, applier::state& s) {
    return write(begin_with(s, plan, part.info(), {.follows = info.mark.index}), s);
  };
  const auto fill = [&]() -> result<void> {
    if (auto written = write(info, *state); !written) return written;
    if (auto written = each_further(files, path, how, progress, write_further); !written) return written;
    if (plan.may_lose_tls && whole->info.uses_tls) {
      const auto note =
          files.open(storage::join(plan.data_dir, tls_expected_file), storage::file_system::mode::truncate);
      if (!note) return note.error();
    }
    return files.sync_directory(plan.data_dir);
  };
  const storage::identity mine{.cluster = info.cluster,
                               .cluster_name = plan.self.cluster_name,
                               .node = plan.self.id,
                               .node_name = plan.self.name,
                               .incarnation = {},
                               .created = false,
                               .beginning = encode_roster(roster_of(plan.self.members))};
  auto directory = storage::data_directory::open(files, plan.data_dir, mine, entropy, fill);
  if (!directory) return directory.error();
  snapshot_contents restored = contents_of(*state, info, bytes);
  restored.returned_leases = built->contents.leases - whole->leases;
  restored.keyspaces = whole->keyspaces;
  return restored;
}

} // namespace quorumd::node
