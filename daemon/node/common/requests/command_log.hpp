#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/node/common/requests/request.hpp"

#include <cstdint>
#include <span>

namespace quorumd::node {

/// The ordering of commands as a keyspace sees it. Belongs to the group's loop.
class command_log {
 public:
  virtual ~command_log() = default;

  /// As leader: appends commands that no client asked for, all or none. False if that is impossible now.
  [[nodiscard]] virtual bool propose(std::span<const kv::command> commands) = 0;
  [[nodiscard]] bool propose(const kv::command& c) { return propose({&c, 1}); }
  /// Takes a client's write, and answers it unless the keyspace applies it.
  virtual void submit(write_request r) = 0;
  /// Makes the commit index durable, so that a restart applies the log at least so far.
  virtual void save_commit() = 0;

  [[nodiscard]] virtual bool has_leader() const = 0;
  /// The term in which this member leads, once it has committed an entry of that term; otherwise 0.
  [[nodiscard]] virtual term serving_term() const = 0;
  /// Whether this member leads, and has applied everything that earlier leaders did.
  [[nodiscard]] virtual bool leads_and_is_current() const = 0;
};

/// The same for all keyspaces of a group together.
class group_log : public command_log {
 public:
  using command_log::propose;
  bool propose(std::span<const kv::command> commands) final { return propose_for({}, commands); }
  /// The same for any keyspace.
  [[nodiscard]] virtual bool propose_for(kv::keyspace_id id, std::span<const kv::command> commands) = 0;
  /// Asks which index has everything that was acknowledged until now. The answer names the number.
  virtual void confirm_reads(std::uint64_t number) = 0;
  /// The keyspaces have applied further entries.
  virtual void applied() = 0;
};

} // namespace quorumd::node
