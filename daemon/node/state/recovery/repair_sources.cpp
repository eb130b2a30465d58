#include "daemon/node/state/recovery/repair_sources.hpp"

#include "consensus/storage/snapshot_file.hpp"
#include "daemon/node/state/snapshots/state_builder.hpp"

#include <algorithm>

namespace quorumd::node {
namespace {

bool lists_all_of(const roster& r, const configuration& c) {
  const auto is_listed = [&](node_id id) { return r.records.contains(id); };
  return std::ranges::all_of(c.voters, is_listed) && std::ranges::all_of(c.outgoing, is_listed) &&
         std::ranges::all_of(c.learners, is_listed);
}

} // namespace

storage::result<membership> members_in(storage::file_system& files, const std::string& path) {
  auto reader = storage::snapshot_reader::open(files, path);
  if (!reader) return reader.error();
  state_builder head;
  if (auto read = head.read_on(**reader, 1); !read) return read.error();
  return head.members();
}

void repair_sources::take(const roster& r) {
  if (r.index > newest_.index) newest_ = r;
}

void repair_sources::take_log(const storage::recovered_group& log) {
  has_unlisted_ = log.snapshot.index > newest_.index && !lists_all_of(newest_, log.snapshot.members);
  for (const entry& e : log.configurations) {
    auto next = e.index() > newest_.index ? follow(newest_, e) : std::nullopt;
    if (!next) continue;
    // An entry without details lacks the members that a damaged entry has added.
    if (e.index() <= log.commit && lists_all_of(*next, next->members)) newest_ = *next;
    has_unlisted_ = !lists_all_of(newest_, next->members);
  }
}

} // namespace quorumd::node
