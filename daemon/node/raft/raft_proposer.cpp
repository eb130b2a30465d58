#include "daemon/node/raft/raft_proposer.hpp"

#include "daemon/kv/codec/command_codec.hpp"

#include <cstring>

namespace quorumd::node {

bool raft_proposer::propose(std::span<const kv::command> commands) {
  batch_.clear();
  // Clients may propose some of these commands too. The caller says that this one is a member's, which needs no user.
  const bool has_callers = state_.store().level() >= kv::auth_level;
  for (const kv::command& c : commands) {
    const bool says_so = has_callers && !kv::is_members_own(c);
    batch_.push_back(kv::encode_command(arena_, c, {}, says_so ? kv::the_member_itself : kv::caller()));
  }
  return core_.propose(batch_).has_value();
}

bool raft_proposer::propose(entry_kind kind, std::span<const std::byte> payload) {
  proposal p(arena_, payload.size(), kind);
  std::memcpy(p.payload().data(), payload.data(), payload.size());
  p.finish();
  return core_.propose({&p, 1}).has_value();
}

} // namespace quorumd::node
