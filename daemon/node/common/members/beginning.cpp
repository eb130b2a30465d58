#include "daemon/node/common/members/beginning.hpp"

#include <format>
#include <utility>

namespace quorumd::node {

storage::result<roster> first_members(const storage::identity& mine, const std::string& data_dir,
                                      const std::vector<wire::member>& configured) {
  if (mine.beginning.empty()) {
    roster listed = roster_of(configured);
    for (auto& [id, record] : listed.records) record.witness = false;
    return listed;
  }
  auto noted = decode_roster(mine.beginning);
  if (!noted)
    return storage::error(storage::error_code::version, data_dir,
                          "the identity lists the first members in an unknown form: start the version that created "
                          "this data directory");
  if (noted->index) return std::move(*noted); // a leader told them to a node that joined
  for (const wire::member& m : configured)
    if (const auto known = noted->records.find(m.id); known != noted->records.end()) {
      known->second.address = m.address;
      known->second.urls = m.urls;
    }
  return std::move(*noted);
}

std::optional<roster> members_before(const entry& first_change) {
  auto after = follow({}, first_change);
  if (!after) return std::nullopt;
  roster before;
  // A joint configuration names the voters that it leads away from; any other leaves them as they were.
  const configuration& changed = after->members;
  before.members.voters = changed.outgoing.empty() ? changed.voters : changed.outgoing;
  for (const node_id id : before.members.voters) {
    member_record& record = before.records[id];
    if (const auto known = after->records.find(id); known != after->records.end()) {
      record.name = known->second.name;
      record.address = known->second.address;
      record.urls = known->second.urls;
    }
  }
  return before;
}

storage::error already_bootstrapped(const std::string& data_dir, const std::string& name, const std::string& peer) {
  return {storage::error_code::foreign, data_dir,
          std::format("it holds no data, but the member at {} knows that {} has already been bootstrapped. Bring its "
                      "data back. If that is lost and the cluster still serves, run 'quorumd member replace {}', and "
                      "start it with a new data directory and --join. If most members have lost their data, the others "
                      "hold the only copy: see 'quorumd help recover'. To begin a new cluster, stop all members first",
                      peer, name, name)};
}

} // namespace quorumd::node
