#include "daemon/server/takeover/inheritance.hpp"

#include "config/values.hpp"
#include "consensus/types/hex.hpp"
#include "daemon/etcd_files/etcd_directory.hpp"

#include <format>
#include <set>

namespace quorumd::daemon {
namespace {

constexpr const char* without_member =
    "move the folder 'member' away, and list all members in --initial-cluster on each of them";
constexpr const char* was_removed =
    "this member was removed from its cluster. To join again, run 'etcdctl member add', move away the folder 'member' "
    "and any import.db, and start with the settings that the command prints";

storage::error not_inherited(const config::etcd_flags& flags, const std::string& why) {
  return {storage::error_code::foreign, flags.data_dir(), std::format("it has the data of an etcd, but {}", why)};
}

storage::result<void> inherit_members(etcd_files::etcd_directory d, config::etcd_flags& flags) {
  if (!d.members.contains(d.self)) return not_inherited(flags, was_removed);
  if (flags.has("force-new-cluster")) {
    flags.notes.emplace_back("this node becomes the only member. Remove --force-new-cluster before the next start");
    std::erase_if(d.members, [&](const auto& m) { return m.first != d.self; });
    d.members[d.self].is_learner = false;
  }
  // A member's id in quorumd follows from its name, so all members must know the same names.
  const std::string name = flags.text("name", "default");
  std::string& known = d.members[d.self].name;
  if (d.members.size() > 1 && !known.empty() && known != name)
    return not_inherited(flags,
                         std::format("the other members know this one as {}, not as {}. Start it with that --name",
                                     config::in_quotes(known), config::in_quotes(name)));
  if (d.members.size() == 1) known = name;

  const auto refuse = [&flags](std::string_view why) {
    return not_inherited(flags, std::format("{}. Or, beside import.db, {}", why, without_member));
  };
  std::set<std::string> names;
  std::string list;
  for (const auto& [id, m] : d.members) {
    const std::string& at = m.peer_urls.front();
    if (m.is_learner)
      return refuse(std::format("its member at {} is a learner. Promote or remove that member in etcd", at));
    if (m.name.empty())
      return refuse(std::format("its member at {} has never started. Start or remove that member in etcd", at));
    if (!names.insert(m.name).second)
      return refuse(std::format("two of its members have the name {}. Give each its own --name in etcd",
                                config::in_quotes(m.name)));
    for (const std::string& url : m.peer_urls) list += std::format("{}{}={}", list.empty() ? "" : ",", m.name, url);
  }
  flags.notes.push_back(
      std::format("the members are those in etcd's files, whatever --initial-cluster says: {}", list));
  flags.values["initial-cluster"] = list;
  flags.values.erase("discovery-srv"); // etcd ignores it too once it has a log
  flags.unless_member.clear();
  return {};
}

void warn_of_v2(const etcd_files::etcd_directory& d, config::etcd_flags& flags) {
  if (d.has_v2_writes)
    flags.notes.emplace_back("warning: clients wrote to this etcd through the v2 API. quorumd has neither that API nor "
                             "those keys. They stay in the folder 'member'");
}

} // namespace

storage::result<void> inherit_from_member(storage::file_system& files, const etcd_member_folder& member,
                                          config::etcd_flags& flags) {
  const auto d = etcd_files::read_etcd_directory(files, member.database(), member.log_folder(), member.database());
  if (!d) return d.error();
  const std::string import = storage::join(flags.data_dir(), "import.db");
  if (d->members.empty())
    return not_inherited(
        flags, std::format("its log is not in {}. Give etcd's --wal-dir. If the database is a snapshot, move it to {}",
                           member.log_folder(), import));
  // The advice below needs a running etcd, and etcd does not serve as a removed member.
  if (!d->members.contains(d->self)) return not_inherited(flags, was_removed);
  if (d->was_led && d->members.size() > 1 && !flags.has("force-new-cluster"))
    return not_inherited(flags, std::format("other members may have later writes. Start etcd again, stop its writers, "
                                            "run 'etcdctl snapshot save', and put that one file on every member as {}",
                                            import));
  if (!d->lacking.empty())
    return not_inherited(flags, "its log has requests that its database may lack. Start etcd again, put one key, and "
                                "stop etcd with SIGTERM");
  if (d->has_corrupt_alarm)
    return not_inherited(flags, "etcd has raised the alarm CORRUPT. Restore a sound snapshot. If you trust this data, "
                                "run 'etcdctl alarm disarm' in etcd");
  warn_of_v2(*d, flags);
  flags.values["initial-cluster-token"] = "etcd-" + hex64(d->cluster);
  return inherit_members(*d, flags);
}

storage::result<void> inherit_from_snapshot(storage::file_system& files, const etcd_member_folder& member,
                                            const std::string& snapshot, config::etcd_flags& flags) {
  const auto d = etcd_files::read_etcd_directory(files, member.database(), member.log_folder(), snapshot);
  // After a takeover, `member` says something only about snapshots of the same etcd.
  if (member.mark() && !member.has_changed() && (!d || !d->copy_has_self)) return {};
  if (!d) {
    storage::error why = d.error();
    why.detail += ". So quorumd cannot tell whether import.db has all writes of etcd. If it has, ";
    why.detail += without_member;
    return why;
  }
  if (!d->lacking.empty())
    return not_inherited(flags, std::format("import.db lacks some of it: etcd has {}. Put a newer snapshot on every "
                                            "member as import.db. With all members stopped, the file member/snap/db "
                                            "with the highest revision is one. To give up those writes instead, {}",
                                            d->lacking, without_member));
  warn_of_v2(*d, flags);
  // A single etcd that the snapshot does not list is not its source. A package may have started it once.
  if (d->members.size() <= 1 && !d->copy_has_self) return {};
  if (d->was_led && !d->copy_has_self)
    flags.notes.emplace_back(
        "warning: import.db does not list this member. If it was removed while it was down, stop it");
  return inherit_members(*d, flags);
}

} // namespace quorumd::daemon
