#include "daemon/node/hotstuff/report_board.hpp"

#include "tests/support/toy_charter.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <deque>

namespace quorumd::node::report_board_test {
namespace {

using hotstuff::block_height;
using verdict = report_board::verdict;

node_id id_at(std::size_t seat) {
  return quorumd::test::toy_member(seat).id();
}

/// The sender's log begins after its snapshot.
member_report with_snapshot(std::uint64_t height, std::uint8_t content = 1, std::uint64_t file_bytes = 100) {
  const snapshot_summary s{block_height(height), hotstuff::epoch_number(1), 100, {std::byte{content}}};
  return {block_height(height + 1), {}, kept_snapshot{s, file_bytes}};
}

member_report with_mark(std::uint64_t height, std::uint64_t hash) {
  return {{}, {{block_height(height), hash}}, {}};
}

struct board_rig {
  ledger::charter charter = quorumd::test::toy_charter();
  hotstuff::committee members{.epoch = {}, .seats = charter.seats_in(0)};
  report_board board;

  /// 0: no snapshot is vouched for.
  [[nodiscard]] std::uint64_t vouched_height(std::uint64_t needed = 5) const {
    const auto found = board.vouched(charter, block_height(needed));
    return found ? found->summary.height.value() : 0;
  }
};

} // namespace

TEST_CASE_FIXTURE(board_rig, "a snapshot needs the same report from more than a third of the weight") {
  board.take(id_at(0), with_snapshot(10));
  board.take(id_at(0), with_snapshot(10));
  board.take(id_at(9), with_snapshot(10)); // no member
  board.take(id_at(1), with_snapshot(10, 2));
  board.take(id_at(2), with_snapshot(99));
  CHECK(vouched_height() == 0);
  board.take(id_at(3), with_snapshot(10));
  CHECK(vouched_height() == 10);
  board.forget(id_at(3));
  CHECK(vouched_height() == 0);
}

TEST_CASE_FIXTURE(board_rig, "the newest vouched snapshot wins, and none while the logs have the needed block") {
  for (std::size_t seat = 0; seat < 4; ++seat) board.take(id_at(seat), with_snapshot(seat < 2 ? 10 : 20));
  CHECK(vouched_height() == 20);
  CHECK(vouched_height(21) == 0);
  member_report long_log = with_snapshot(20);
  long_log.log_begins = block_height(5);
  board.take(id_at(3), long_log);
  CHECK(vouched_height() == 10);
}

TEST_CASE_FIXTURE(board_rig, "the members that vouch for a snapshot hold more than a third in one row") {
  charter = quorumd::test::toy_charter(5);
  charter.weights = {{1, 1, 1, 1, 0}, {0, 1, 1, 1, 1}};
  board.take(id_at(0), with_snapshot(10));
  board.take(id_at(4), with_snapshot(10));
  CHECK(vouched_height() == 0);
  board.take(id_at(0), {});
  board.take(id_at(1), with_snapshot(10)); // these two and a silent liar are a quorum of the second row
  CHECK(vouched_height() == 10);
}

TEST_CASE_FIXTURE(board_rig, "a member that reports a huge file for a small snapshot is no source") {
  board.take(id_at(0), with_snapshot(10, 1, std::uint64_t{1} << 40U));
  board.take(id_at(1), with_snapshot(10));
  const auto sources = board.vouched(charter, block_height(5)).value().sources;
  REQUIRE(sources.size() == 1);
  CHECK(sources[0].first == id_at(1));
}

TEST_CASE_FIXTURE(board_rig, "a member is corrupt only if more than a third of the weight report one other hash") {
  const std::deque<block_mark> own{{block_height(64), 7}};
  board.take(id_at(1), with_mark(64, 8));
  board.take(id_at(2), with_mark(64, 9));
  board.take(id_at(3), with_mark(65, 8));
  CHECK(board.judge(members, own, {}) == verdict::unknown);
  board.take(id_at(2), with_mark(64, 7));
  board.take(id_at(3), with_mark(64, 7));
  CHECK(board.judge(members, own, {}) == verdict::sound);
  board.take(id_at(3), with_mark(64, 8));
  CHECK(board.judge(members, own, {}) == verdict::corrupt);
}

TEST_CASE_FIXTURE(board_rig, "a member is corrupt if more than a third report another snapshot of the same block") {
  board.take(id_at(1), with_snapshot(10, 2));
  CHECK(board.judge(members, {}, with_snapshot(10).snapshot) == verdict::unknown);
  board.take(id_at(2), with_snapshot(10, 2));
  CHECK(board.judge(members, {}, with_snapshot(10).snapshot) == verdict::corrupt);
  CHECK(board.judge(members, {}, with_snapshot(9).snapshot) == verdict::unknown);
  CHECK(board.judge(members, {}, with_snapshot(10, 2, 333).snapshot) == verdict::unknown);
}

} // namespace quorumd::node::report_board_test
