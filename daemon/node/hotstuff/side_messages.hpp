#pragma once

#include "daemon/node/hotstuff/common_snapshot.hpp"
#include "daemon/receipt/document.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <variant>
#include <vector>

/// The messages between HotStuff members that are not the core's. Their first byte is at least 128.
namespace quorumd::node {

/// Only the sender's word. It counts together with more than a third of the weight.
struct member_report {
  hotstuff::block_height log_begins; ///< the first block that the sender can still serve
  std::vector<block_mark> marks;
  std::optional<kept_snapshot> snapshot;
};

inline constexpr std::size_t reported_marks_max = 2;
inline constexpr std::size_t snapshot_piece_bytes = std::size_t{512} * 1024;

struct piece_request {
  hotstuff::block_height height;
  std::uint64_t offset = 0;
};

struct snapshot_piece {
  piece_request of;
  hotstuff::bytes bytes; ///< empty: the sender does not have it
};

/// For cluster_clock.
struct clock_message {
  bool is_answer = false;
  std::uint64_t round = 0;
  std::uint64_t calendar_ms = 0; ///< the sender's own, without a correction
};

/// Answers a ledger::signature_request.
struct receipt_share {
  std::uint64_t ticket = 0;
  receipt::share given;
};

/// The sender's ledger::pledge.
struct pledge_message {
  hotstuff::block_height since;
  ledger::pledge given; ///< its member is not sent
};

using side_message =
    std::variant<member_report, piece_request, snapshot_piece, clock_message, receipt_share, pledge_message>;

[[nodiscard]] bool is_side_message(std::span<const std::byte> from);
[[nodiscard]] hotstuff::bytes encode_side(const side_message& m);
[[nodiscard]] std::optional<side_message> decode_side(std::span<const std::byte> from);

} // namespace quorumd::node
