#pragma once

#include "consensus/raft/message.hpp"
#include "consensus/types/chunk.hpp"
#include "consensus/types/configuration.hpp"
#include "consensus/types/entry.hpp"
#include "consensus/types/ids.hpp"
#include "consensus/types/out_of_line.hpp"
#include "wire/request_error.hpp"
#include "wire/shared_bytes.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace quorumd::wire {

/// The group that holds the members, and the keyspace `default`.
inline constexpr group_id first_group{1};
inline constexpr std::size_t groups_max = 16;

/// Some answers name no group. So each further group counts the ids of its questions from this one on, and may use 56
/// bits. The first group has all ids below 2^63.
[[nodiscard]] constexpr std::uint64_t first_id_of(group_id group) {
  return group == first_group ? 0 : (std::uint64_t{128} + group.value()) << 56;
}
/// An id in the group's range that differs for each start of a member.
[[nodiscard]] constexpr std::uint64_t first_id_of(group_id group, boot_id start) {
  return first_id_of(group) | start.value() >> (group == first_group ? 1 : 9) | 1;
}

/// A message between the Raft cores of one group. Received entries refer to the chunk that they were read into.
struct raft_message {
  group_id group;
  raft::message body;
};

/// A command that a follower accepted and the leader should propose. It arrives as a finished proposal. Decode its
/// payload (command_codec.hpp) and validate it before proposing. `id` is the sender's number, and the reply repeats it.
struct forward_request {
  std::uint64_t id = 0;
  group_id group;
  std::chrono::milliseconds remaining{0}; ///< time until the deadline
  proposal command;
  bool bulk = false; ///< from a client that yields to others
};

/// The outcome of a forwarded command. If `error` is none, `result` is an encoded result (command_codec.hpp).
struct forward_reply {
  std::uint64_t id = 0;
  request_errc error = request_errc::none;
  std::string text;
  shared_bytes result;
  log_index applied; ///< the index that the leader had applied when it answered, at least the command's; 0: unknown
  term applied_term; ///< term of that entry
};

/// Maximum size of a piece of a snapshot in one message.
inline constexpr std::size_t snapshot_chunk_bytes_max = std::size_t{64} * 1024;

/// A piece of a snapshot. The leader of `term` sends it, or another member does so for the leader. `transfer` is the
/// sender's number for this transfer. Offsets count bytes of the file, whether they are compressed or not.
struct snapshot_chunk {
  group_id group;
  quorumd::term term;
  node_id leader; ///< leader of the term; 0: the sender
  snapshot_mark mark;
  std::uint64_t transfer = 0;
  std::uint64_t offset = 0;
  std::uint64_t total_bytes = 0;
  bool last = false;
  shared_bytes bytes; ///< at most snapshot_chunk_bytes_max
  /// 0: `bytes` are the file's own. Otherwise they are a zstd frame with this many bytes of the file, at most
  /// snapshot_chunk_bytes_max (chunk_packing.hpp).
  std::size_t packed_of = 0;
  /// 0, or the number of bytes that are not sent because the receiver has them (snapshot_known). `bytes` then contains
  /// the headers of their blocks, eight bytes each.
  std::uint64_t known_bytes = 0;

  /// The number of the file's bytes that this message covers.
  [[nodiscard]] std::uint64_t file_bytes() const {
    return known_bytes != 0 ? known_bytes : packed_of != 0 ? packed_of : bytes.bytes.size();
  }
};

/// Maximum number of blocks in one message.
inline constexpr std::size_t snapshot_known_max = 4096;
/// The receiver of a transfer has these blocks from other snapshots, so they need not be sent. They are identified by
/// their headers (storage::block_head).
struct snapshot_known {
  group_id group;
  std::uint64_t transfer = 0;
  std::vector<std::uint64_t> blocks; ///< at most snapshot_known_max
};

enum class snapshot_status : std::uint8_t {
  more = 0,    ///< everything up to `offset` has arrived, so more may be sent; repeated while the receiver is busy
  done = 1,    ///< the snapshot is durable
  refused = 2, ///< the receiver does not want or cannot store it, `text` says why; stop sending
  /// The receiver cannot start without a snapshot: the leader should send one with index `offset` or higher.
  wanted = 3,
};

/// The receiver's answer. Chunks are sent within these credits.
struct snapshot_credit {
  group_id group;
  std::uint64_t transfer = 0;
  std::uint64_t offset = 0;
  snapshot_status status = snapshot_status::more;
  std::string text;
};

/// The leader tells a member to send its newest snapshot to another member, if the snapshot is new enough.
struct snapshot_order {
  group_id group;
  quorumd::term term;
  std::uint64_t number = 0; ///< the leader's number of the order
  node_id to;
  log_index at_least;
};
enum class report_status : std::uint8_t { under_way = 0, done = 1, failed = 2 };
/// The progress of such an order, reported repeatedly until it ends.
struct snapshot_report {
  group_id group;
  std::uint64_t number = 0;
  report_status status = report_status::under_way;
  std::string text; ///< the reason if it failed
};

/// Requests an entry from another member's log. The sender has lost it and cannot start without it. It requests one
/// entry at a time.
struct entry_query {
  group_id group;
  quorumd::term term;
  log_index index;

  friend bool operator==(const entry_query&, const entry_query&) = default;
};
/// `found` is the entry if the log has it. Otherwise `text` gives the reason.
struct entry_answer {
  group_id group;
  quorumd::term term;
  log_index index;
  std::optional<entry> found;
  std::string text;
};

/// Requests a member's row of the status table.
struct status_query {
  std::uint64_t id = 0;
  group_id group;
};

struct status_answer {
  std::uint64_t id = 0;
  std::vector<std::byte> row; ///< a segment written by client::encode_status(); this folder does not interpret it
};
/// Maximum size of a row.
inline constexpr std::size_t status_bytes_max = std::size_t{64} * 1024;

/// A client's request for the leader, forwarded by another member, and its answer. Both have the form of the client
/// protocol (daemon/client), which this folder does not interpret.
struct relay_request {
  std::uint64_t id = 0;
  group_id group;
  std::chrono::milliseconds remaining{0};
  std::vector<std::byte> request;
};
struct relay_reply {
  std::uint64_t id = 0;
  std::vector<std::byte> reply;
};
/// Maximum size of either.
inline constexpr std::size_t relayed_bytes_max = std::size_t{256} * 1024;

/// The priority classes of a stream, highest first. Messages of one class arrive in order.
enum class traffic : std::uint8_t {
  control, ///< votes, heartbeats, acknowledgements, reads, credits
  log,     ///< appends, blocks and forwards
  bulk,    ///< snapshot chunks and lists of known blocks; entries lent to other members
};

/// A message between the members of a charter. This folder does not interpret it.
struct hotstuff_message {
  shared_bytes bytes;
  traffic priority = traffic::log; ///< only the sender knows it
};

using peer_variant = std::variant<raft_message, forward_request, forward_reply, snapshot_chunk, snapshot_credit,
                                  status_query, status_answer, relay_request, relay_reply, snapshot_order,
                                  snapshot_report, entry_query, entry_answer, snapshot_known, hotstuff_message>;
using peer_message = out_of_line<peer_variant>;

[[nodiscard]] inline group_id group_of(const peer_message& message) {
  const auto of = [](const auto& m) {
    if constexpr (requires { m.group; })
      return m.group;
    else if constexpr (requires { m.id; })
      return m.id >> 63 == 0 ? first_group : group_id((m.id >> 56) - 128);
    else
      return first_group;
  };
  return std::visit(of, message);
}

} // namespace quorumd::wire

extern template class quorumd::out_of_line<quorumd::wire::peer_variant>;
