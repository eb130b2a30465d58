#include "daemon/etcd_files/etcd_members.hpp"

#include "consensus/types/hex.hpp"

#include "stored.pb.h"

#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <format>
#include <optional>
#include <utility>

namespace quorumd::etcd_files {
namespace {

constexpr std::size_t snap_file_bytes_max = std::size_t{1024} * 1024 * 1024; ///< it has all data of the v2 API

bool parse_member(const std::string& json, stored::Member& m) {
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  return google::protobuf::util::JsonStringToMessage(json, &m, options).ok();
}

etcd_member member_from(const stored::Member& m) {
  return {m.name(), {m.peer_urls().begin(), m.peer_urls().end()}, m.is_learner()};
}

std::optional<stored::MemberIds> ids_at(storage::file_system& files, const std::string& folder,
                                        const etcd_log::snapshot& s) {
  stored::MemberIds ids;
  if (s.index == 0 || (s.member_ids && ids.ParseFromString(*s.member_ids))) return ids;
  const std::string path = storage::join(folder, std::format("{}-{}.snap", hex64(s.term), hex64(s.index)));
  const auto bytes = storage::read_small_file(files, path, snap_file_bytes_max);
  stored::SnapFile file;
  if (!bytes || !file.ParseFromArray(bytes->data(), static_cast<int>(bytes->size()))) return std::nullopt;
  return file.content().head().members();
}

/// Follows the changes of members. etcd checks a change only when it applies it, so its log also has refused ones.
class member_history {
 public:
  member_history(const etcd_log& log, const database_outline& database)
      : log_(log)
      , database_(database) {}

  /// Empty if a member's URLs are unknown, or a record is invalid.
  std::optional<etcd_members> from(std::uint64_t index, const stored::MemberIds& ids) {
    if (!read_descriptions()) return std::nullopt;
    for (const auto& [list, learns] : {std::pair(&ids.voters(), false), {&ids.learners(), true}})
      for (const std::uint64_t id : *list) (members_[id] = described_[id]).is_learner = learns;
    for (const etcd_log::entry& e : log_.member_changes)
      if (e.index > index && !apply(e)) return std::nullopt;
    for (auto& [id, m] : members_) {
      if (m.peer_urls.empty()) return std::nullopt;
      m.name = described_[id].name; // a member publishes its name at each start
    }
    return std::move(members_);
  }

 private:
  /// The entries of term 1 describe the first members. The database is newer once the cluster has had a leader.
  bool read_descriptions() {
    stored::MemberChange change;
    for (const etcd_log::entry& e : log_.member_changes) {
      if (e.term != 1) break;
      if (!change.ParseFromString(e.data)) return false;
      if (change.kind() == stored::MemberChange::ADD && !describe(change.id(), change.member())) return false;
    }
    return !log_.was_led ||
           std::ranges::all_of(database_.members, [&](const auto& m) { return describe(m.first, m.second); });
  }

  bool describe(std::uint64_t id, const std::string& json) {
    stored::Member m;
    if (!parse_member(json, m)) return false;
    described_[id] = member_from(m);
    return true;
  }

  bool apply(const etcd_log::entry& e) {
    stored::MemberChange change;
    if (!change.ParseFromString(e.data)) return false;
    if (change.kind() == stored::MemberChange::REMOVE) {
      // After a crash, a committed removal may seem uncommitted. So only this member's own removal needs the proof:
      // it ends the takeover of what may be the last copy.
      const bool surely_committed = e.index <= log_.commit || !database_.members.contains(change.id());
      if (surely_committed || change.id() != log_.self) members_.erase(change.id());
      return true;
    }
    stored::Member told;
    if (!parse_member(change.member(), told)) return false;
    etcd_member m = member_from(told);
    const auto known = members_.find(change.id());
    if (told.is_promote()) {
      if (known != members_.end()) known->second.is_learner = false;
    } else if (change.kind() == stored::MemberChange::UPDATE) {
      if (known != members_.end() && !shares_a_url(change.id(), m)) known->second.peer_urls = std::move(m.peer_urls);
    } else {
      const bool refused = e.term > 1 && e.index <= database_.index && !database_.members.contains(change.id());
      if (!refused && !shares_a_url(change.id(), m)) members_.emplace(change.id(), std::move(m));
    }
    return true;
  }

  [[nodiscard]] bool shares_a_url(std::uint64_t id, const etcd_member& m) const {
    return std::ranges::any_of(members_, [&](const auto& other) {
      return other.first != id && std::ranges::find_first_of(m.peer_urls, other.second.peer_urls) != m.peer_urls.end();
    });
  }

  const etcd_log& log_;
  const database_outline& database_;
  etcd_members described_;
  etcd_members members_;
};

} // namespace

storage::result<etcd_members> members_of(storage::file_system& files, const std::string& snap_folder,
                                         const etcd_log& log, const database_outline& database) {
  std::optional<etcd_members> members;
  for (auto s = log.snapshots.rbegin(); s != log.snapshots.rend(); ++s) {
    const auto ids = ids_at(files, snap_folder, *s);
    if (!ids) continue;
    members = member_history(log, database).from(s->index, *ids);
    break;
  }
  if (members && !members->empty()) return std::move(*members);
  return storage::error(storage::error_code::corrupt, storage::parent_of(snap_folder),
                        "etcd's files do not tell who the members are. A restore may have stopped half-way, or a "
                        "file *.snap is missing. Restore a snapshot again");
}

} // namespace quorumd::etcd_files
