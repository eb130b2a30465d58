#include "daemon/server/takeover/etcd_data_dir.hpp"

#include "config/etcd_flags.hpp"
#include "config/phrases/phrases.hpp"
#include "config/values.hpp"
#include "consensus/types/invariant.hpp"
#include "daemon/etcd_files/etcd_log.hpp"
#include "daemon/etcd_files/snapshot_input.hpp"
#include "daemon/node/state/recovery/offline.hpp"
#include "daemon/server/options.hpp"
#include "daemon/server/takeover/etcd_member_folder.hpp"
#include "daemon/server/takeover/inheritance.hpp"
#include "daemon/telemetry/service_manager.hpp"

#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <format>
#include <set>
#include <string>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

namespace quorumd::daemon {
namespace {

using member_content = etcd_member_folder::content;

constexpr const char* pairing_name = "etcd-pairing";
constexpr const char* set_aside_name = "quorumd.old";
constexpr const char* import_was_interrupted = "an import into it was interrupted";
constexpr const char* two_kinds_of_data =
    "it has data of quorumd in 'quorumd', and other data in 'member'. Move away the one that is outdated: either "
    "'quorumd', or 'member' together with 'quorumd/etcd-pairing'";

bool may_exist(const std::string& path) {
  return ::access(path.c_str(), F_OK) == 0 || errno != ENOENT;
}

/// A node that has lost its identity still counts. The daemon says what is wrong with it.
bool has_node(const std::string& folder) {
  return may_exist(storage::join(folder, "identity")) || may_exist(storage::join(folder, "wal"));
}

std::string unused_name(const std::string& first) {
  std::string name = first;
  for (int n = 2; may_exist(name); ++n) name = std::format("{}-{}", first, n);
  return name;
}

/// Whether a copy has written these files and dropped their times. It writes one file after the other, whereas a log
/// creates its next file while it still writes the last one.
bool looks_copied(const std::string& folder) {
  using moment = std::pair<std::int64_t, std::uint32_t>;
  std::set<std::pair<moment, moment>> lives; // the creation and the last write of each file
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    struct statx s{};
    if (::statx(AT_FDCWD, at->path().c_str(), 0, STATX_BTIME | STATX_MTIME, &s) != 0 || (s.stx_mask & STATX_BTIME) == 0)
      return false;
    lives.emplace(moment(s.stx_btime.tv_sec, s.stx_btime.tv_nsec), moment(s.stx_mtime.tv_sec, s.stx_mtime.tv_nsec));
  }
  moment last{};
  for (const auto& [created, written] : lives) {
    if (created < last || written < created) return false;
    last = written;
  }
  return lives.size() > 1;
}

/// Whether a file of the log was written after `other` came to its place.
bool was_written_after(const std::string& log, const std::string& other) {
  struct stat came{};
  if (::stat(other.c_str(), &came) != 0) return false;
  std::error_code error;
  for (std::filesystem::directory_iterator at(log, error), end; !error && at != end; at.increment(error))
    if (struct stat s{}; ::stat(at->path().c_str(), &s) == 0 && s.st_mtim.tv_sec > came.st_ctim.tv_sec) return true;
  return false;
}

std::size_t count_members(const std::string& initial_cluster) {
  std::set<std::string_view> names;
  for (const std::string_view part : config::parts_of(initial_cluster, ','))
    names.insert(part.substr(0, part.find('=')));
  return names.size();
}

void extend_start(std::uint64_t = 0, std::uint64_t = 0) {
  telemetry::service_manager().extend_start(std::chrono::seconds(90));
}

} // namespace

etcd_data_dir::etcd_data_dir(const config::etcd_flags& flags, note_receiver note)
    : note_(std::move(note))
    , path_(flags.data_dir())
    , listed_members_(count_members(flags.text("initial-cluster")))
    , member_(files_, path_, flags.text("wal-dir")) {}

etcd_data_dir::~etcd_data_dir() {
  if (lock_ >= 0) ::close(lock_);
}

storage::error etcd_data_dir::refusal(const std::string& why) const {
  return {storage::error_code::foreign, path_, why};
}

/// Locks the directory itself, if it exists. The node's own lock would move with its folder.
storage::result<void> etcd_data_dir::lock() {
  if (lock_ < 0) lock_ = ::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const bool is_held = lock_ >= 0 && ::flock(lock_, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  if (!is_held && !is_locked(storage::join(node_, "LOCK"))) return {};
  return storage::error(storage::error_code::locked, path_,
                        "the data directory is used by a running quorumd: stop it, or give this node a --data-dir of "
                        "its own");
}

storage::result<void> etcd_data_dir::plan(config::etcd_flags& flags) {
  if (auto locked = lock(); !locked) return locked;
  if (auto seen = member_.look(); !seen) return seen;
  auto own = read_pairing(files_, storage::join(node_, pairing_name));
  if (!own) return own.error();
  const bool import_failed = *own && (*own)->is_importing;
  if (import_failed)
    if (auto undone = take_back_import(*own); !undone) return undone;

  const std::optional<etcd_pairing>& mark = member_.mark();
  if (has_node(node_)) {
    if (!*own) return plan_unpaired_node();
    if (mark && mark->id == (*own)->id) return plan_paired_node(**own);
    // Nobody has removed `member` here, because its trace in the data directory is missing too.
    came_alone_ = member_.holds() == member_content::nothing && !member_.home();
    if (came_alone_) return plan_unpaired_node();
    if (member_.holds() == member_content::nothing && member_.home()->id != (*own)->id)
      return refusal("its folder 'quorumd' comes from another data directory. To continue with its data, remove "
                     "'quorumd/etcd-pairing'. To start without data, move 'quorumd' away");
  }
  // If no other `member` was paired since and no import took the node's place, the operator has moved the node.
  if (const auto aside = import_failed || !member_.is_at_home() ? find_set_aside() : std::nullopt) {
    comes_back_ = aside->folder;
    return plan_paired_node(aside->pairing);
  }
  if (has_node(node_) && mark)
    return refusal("its folder 'member' belongs to another folder 'quorumd' than this one, and does not have that "
                   "node's data. Bring the two folders from the same place. To continue with this 'quorumd', remove "
                   "'quorumd/etcd-pairing'");
  if (member_.holds() == member_content::only_log)
    return refusal(std::format("it has a log of etcd, but {} is missing. Bring that file back. To start without data, "
                               "remove the folder 'member', and the log in --wal-dir if you give that flag",
                               member_.database()));
  was_begun_ = *own && mark && (*own)->id == mark->id && (*own)->starts == 1 && mark->starts == 1;
  return may_exist(import_) ? plan_import(flags) : plan_new_node(flags);
}

/// An import is complete once `member` has its mark and import.db is renamed. Before that, its source still exists.
storage::result<void> etcd_data_dir::take_back_import(std::optional<etcd_pairing>& own) {
  const std::optional<etcd_pairing>& mark = member_.mark();
  // The mark is ahead if a start that was to finish the import was interrupted too.
  finishes_import_ =
      has_node(node_) && !may_exist(import_) && mark && mark->id == own->id && mark->starts >= own->starts;
  if (finishes_import_) return {};
  if (has_node(node_) && !may_exist(import_) && !member_.has_database())
    return refusal("an import into 'quorumd' was interrupted, and its source is gone. To start without data, move "
                   "'quorumd' away. To continue with its data, remove 'quorumd/etcd-pairing'");
  if (auto undone = member_.unpair(own->id); !undone) return undone;
  own.reset();
  if (has_node(node_)) return set_aside(import_was_interrupted);
  // Without this, imports that run out of memory again and again would fill the disk.
  std::error_code error;
  std::filesystem::remove_all(storage::join(node_, "snapshots"), error);
  if (error)
    return storage::error(storage::error_code::io, node_,
                          std::format("remove an incomplete import: {}", error.message()));
  return {};
}

/// An earlier version made the node, or `quorumd snapshot restore` did.
storage::result<void> etcd_data_dir::plan_unpaired_node() {
  if (member_.holds() == member_content::database) {
    const bool is_known = member_.mark() ? !member_.has_changed() : member_.matches_origin() && !was_restored_again();
    if (!is_known) return refusal(two_kinds_of_data);
  }
  if (may_exist(import_))
    return refusal("it has data of quorumd in 'quorumd', and other data in 'import.db'. Move away the one that is "
                   "outdated");
  resumes_ = true;
  return {};
}

/// Restores often have the same weak fingerprint, so the times decide. A database that etcd has served from has its
/// own.
bool etcd_data_dir::was_restored_again() {
  if (!member_.is_newer_than_origin()) return false;
  const auto paths = etcd_files::log_files_in(files_, member_.log_folder());
  const auto log = paths ? etcd_files::read_etcd_log(files_, *paths, UINT64_MAX) : paths.error();
  if (log && log->was_led) return false;
  const std::string own_log = storage::join(node_, "wal");
  const bool ran_beside = was_written_after(own_log, file("member")) && was_written_after(own_log, member_.database());
  if (!ran_beside && !looks_copied(own_log)) return true;
  note_("warning: the folder 'member' is newer than the node that began with it. This looks like a copy of the whole "
        "directory, so the node continues with its data. If you have restored a backup, stop the node and run the "
        "restore again");
  return false;
}

storage::result<void> etcd_data_dir::plan_paired_node(const etcd_pairing& own) {
  if (member_.has_changed()) return refusal(two_kinds_of_data);
  // A copy that was made while the node ran has the right count of starts.
  const etcd_pairing& mark = *member_.mark();
  if (mark.starts >= own.starts && (!mark.is_copy || own.is_copy)) return plan_unpaired_node();
  return refusal(std::format(
      "its folder 'member' is an earlier copy. quorumd keeps its data beside that folder, so the copy lacks it. "
      "Restore a snapshot. To continue with the node's newest data, {}remove 'quorumd/etcd-pairing'",
      comes_back_.empty() ? "" : std::format("put {} in the place of 'quorumd', and ", comes_back_)));
}

/// Finds the node that was set aside when this `member` was moved away. It takes the newest of several copies.
std::optional<etcd_data_dir::former_node> etcd_data_dir::find_set_aside() {
  std::optional<former_node> newest;
  const auto names = member_.mark() ? files_.list(path_) : std::vector<std::string>();
  for (const std::string& name : names ? *names : std::vector<std::string>()) {
    if (!name.starts_with(set_aside_name) || !has_node(file(name))) continue;
    const auto its = read_pairing(files_, storage::join(file(name), pairing_name));
    if (!its || !*its || (*its)->is_importing || (*its)->id != member_.mark()->id) continue;
    if (!newest || (*its)->starts > newest->pairing.starts) newest = {file(name), **its};
  }
  return newest;
}

storage::result<void> etcd_data_dir::plan_import(config::etcd_flags& flags) {
  source_ = import_;
  flags.values.erase("initial-cluster-state");
  if (member_.holds() != member_content::database) return {};
  extend_start();
  etcd_files::snapshot_input input(files_, import_, path_, extend_start);
  return inherit_from_snapshot(input, member_, import_, flags);
}

storage::result<void> etcd_data_dir::plan_new_node(config::etcd_flags& flags) {
  if (!member_.has_database()) return {};
  const bool joins = flags.text("initial-cluster-state") == "existing";
  const bool was_interrupted = !has_node(node_) && may_exist(storage::join(node_, "snapshots"));
  const bool is_used = member_.mark() ? !member_.has_changed() : member_.has_only_origin() && !was_interrupted;
  if (is_used || member_.holds() == member_content::placeholder) return plan_beside_used_member(joins);
  if (member_.mark() && joins)
    return refusal("a node of quorumd lived here, and etcd's database has changed since. To join the cluster, move the "
                   "folder 'member' away. To begin with its data, start with --initial-cluster-state=new");
  source_ = member_.database();
  flags.values.erase("initial-cluster-state");
  extend_start();
  return inherit_from_member(files_, member_, flags);
}

/// The node of this `member` is gone, and with it every write since it began.
storage::result<void> etcd_data_dir::plan_beside_used_member(bool joins) {
  if (member_.holds() == member_content::placeholder && !member_.mark())
    return refusal("its folder 'member' was restored from a copy of member/snap/db. Under quorumd that file has no "
                   "data. Restore a file of 'etcdctl snapshot save'");
  if (joins) return {};
  if (const auto aside = find_set_aside(); aside && aside->pairing.starts >= member_.mark()->starts)
    return refusal(std::format("the data of its folder 'member' is in {}. To continue with it, put that folder in the "
                               "place of 'quorumd'. To start without data, remove 'member'",
                               aside->folder));
  if (member_.holds() == member_content::placeholder)
    return was_begun_ ? outcome()
                      : refusal("its folder 'member' has no data, because quorumd keeps the data beside it, in "
                                "'quorumd'. Bring that folder here too. To start without data, remove 'member'");
  const std::optional<etcd_pairing>& mark = member_.mark();
  const std::string traces = !mark             ? ""
                             : mark->is_marked ? std::format("{} and ", member_.mark_file())
                                               : "'quorumd.pairing' and ";
  // Versions without marks left the same trace when they refused the folder.
  const std::string past = mark ? "quorumd has taken over its folder 'member' before, so 'member' lacks all writes "
                                  "since then, and the node in 'quorumd' is gone"
                                : "an earlier version of quorumd has taken over its folder 'member' before, or refused "
                                  "it. After a takeover, 'member' lacks all later writes, and the node in 'quorumd' is "
                                  "gone";
  return refusal(std::format("{}. To join a cluster, start with --initial-cluster-state=existing. To start without "
                             "data, remove 'member'. To take its old data, remove {}'quorumd.origin'",
                             past, traces));
}

storage::result<void> etcd_data_dir::prepare(const config::settings& s) {
  QUORUMD_INVARIANT(!resumes_ || source_.empty(), "a node either continues or begins with a file");
  if (auto made = files_.make_directory(path_); !made) return made;
  if (auto locked = lock(); !locked) return locked;
  if (auto made = clear_node_folder(); !made) return made;
  const std::optional<etcd_pairing>& mark = member_.mark();
  const bool keeps_mark = mark && !member_.has_changed();
  const etcd_pairing next{.id = keeps_mark ? mark->id : coro::system_entropy().next(),
                          .starts = keeps_mark && !was_begun_ ? mark->starts + 1 : 1,
                          .database = "-"};
  if (!source_.empty()) return restore(s, next);
  if (!resumes_)
    if (auto begun = write_pairing(files_, storage::join(node_, pairing_name), next); !begun) return begun;
  const auto paired = pair(next);
  if (paired || !resumes_ || finishes_import_) return paired;
  // A full disk must not stop a node from starting.
  note_(std::format("warning: the folder 'member' is not marked for this start: {}", paired.error().message()));
  return {};
}

storage::result<void> etcd_data_dir::clear_node_folder() {
  if (came_alone_) {
    if (auto removed = files_.remove(storage::join(node_, pairing_name)); !removed) return removed;
    return files_.sync_directory(node_);
  }
  if (resumes_ && comes_back_.empty()) return {};
  if (!source_.empty())
    if (auto forgotten = member_.forget_origin(); !forgotten) return forgotten;
  const bool has_leftovers = !source_.empty() && may_exist(storage::join(node_, "snapshots"));
  if (has_node(node_) || (!comes_back_.empty() && may_exist(node_))) {
    const std::string fate = member_.has_database() ? "replaced" : "removed";
    if (auto moved = set_aside(std::format("the folder 'member' was {}", fate)); !moved) return moved;
  } else if (has_leftovers) {
    if (auto moved = set_aside(import_was_interrupted); !moved) return moved;
  }
  if (comes_back_.empty()) return {};
  note_(std::format("the folder 'member' of {} is back, so the node continues with that data", comes_back_));
  return move(comes_back_, node_);
}

storage::result<void> etcd_data_dir::set_aside(const std::string& why) {
  const std::string place = unused_name(file(set_aside_name));
  if (auto moved = move(node_, place); !moved) return moved;
  note_(std::format("warning: moved {} to {}, because {}. Remove it when you no longer need its data", node_, place,
                    why));
  return {};
}

storage::result<void> etcd_data_dir::move(const std::string& from, const std::string& to) {
  if (auto renamed = files_.rename(from, to); !renamed) return renamed;
  return files_.sync_directory(path_);
}

storage::result<void> etcd_data_dir::restore(const config::settings& s, etcd_pairing next) {
  next.is_importing = true;
  if (auto begun = write_pairing(files_, storage::join(node_, pairing_name), next); !begun) return begun;
  node::node_options options = node_options_of(s);
  const node::restore_plan plan{.data_dir = std::move(options.data_dir), .self = std::move(options.self), .state = {}};
  coro::system_entropy entropy;
  etcd_files::snapshot_input input(files_, source_, path_, extend_start);
  const auto restored = node::restore_snapshot(input, entropy, source_, plan, extend_start);
  if (!restored) return restored.error();
  if (auto paired = pair(next); !paired) return paired;
  note_(std::format("took {} keys at revision {} from {}", phrases::grouped(restored->keys),
                    phrases::grouped(restored->current.value()), source_));
  return {};
}

/// The node's own copy comes last, because a node with a copy is set aside if `member` has none.
storage::result<void> etcd_data_dir::pair(const etcd_pairing& next) {
  const auto marked = member_.pair(next.id, next.starts);
  if (!marked) return marked.error();
  // An emptied member must not begin with this old file again.
  if (source_ == import_)
    if (auto used = move(import_, unused_name(import_ + ".done")); !used) return used;
  return write_pairing(files_, storage::join(node_, pairing_name), *marked);
}

void etcd_data_dir::name_cluster(config::etcd_flags& flags) {
  if (const auto whose = storage::read_identity(files_, node_))
    flags.values["initial-cluster-token"] = whose->cluster_name;
}

void etcd_data_dir::keep_name(config::etcd_flags& flags) {
  const auto whose = storage::read_identity(files_, node_);
  if (!comes_back_.empty() || !whose || whose->node_name == flags.text("name", "default")) return;
  coro::system_entropy entropy;
  if (const auto now = node::examine(files_, entropy, node_); !now || now->roster.records.size() != 1) return;
  flags.notes.push_back(
      std::format("--name counts only at the first start, so this member stays {}", whose->node_name));
  flags.values["name"] = whose->node_name;
}

void etcd_data_dir::warn_if_alone() {
  const auto whose = storage::read_identity(files_, node_);
  if (listed_members_ < 2 || !whose) return;
  if (const auto first = node::decode_roster(whose->beginning); !first || first->records.size() != 1) return;
  coro::system_entropy entropy;
  if (const auto now = node::examine(files_, entropy, node_); !now || now->roster.records.size() != 1) return;
  note_(std::format("warning: --initial-cluster lists {} members, but this node is a cluster of one and TAKES WRITES "
                    "ALONE. The flag counts only at the first start. Add the others with 'etcdctl member add'. To "
                    "begin anew with all of them, remove the folder {}",
                    listed_members_, file("member")));
}

} // namespace quorumd::daemon
