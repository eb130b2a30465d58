#pragma once

#include "consensus/hotstuff/types.hpp"
#include "daemon/node/common/turn_context.hpp"
#include "daemon/node/hotstuff/peer_lanes.hpp"
#include "daemon/node/hotstuff/report_board.hpp"
#include "daemon/node/state/applier.hpp"
#include "daemon/node/state/snapshots/snapshot_folder.hpp"
#include "wire/handshake.hpp"
#include "wire/peer_sender.hpp"

#include <cstddef>
#include <map>
#include <memory>
#include <optional>

namespace quorumd::node {

/// Fetches a vouched snapshot from one member after another, until a file has the right digest. Nothing is built from
/// a file before that. A source has little time for each piece at first, so a liar cannot hold this member for long.
/// Belongs to the group's loop.
class snapshot_pull {
 public:
  snapshot_pull(const turn_context& turn, const wire::local_identity& identity, const hotstuff::crypto& keys,
                hotstuff::millis timeout, const kv::options& store_options, const snapshot_folder& folder,
                const applier& state, peer_lanes& lanes, snapshot_owner& owner)
      : turn_(turn)
      , identity_(identity)
      , keys_(keys)
      , timeout_(timeout)
      , store_options_(store_options)
      , folder_(folder)
      , state_(state)
      , lanes_(lanes)
      , owner_(owner)
      , came_(turn.loop) {}

  [[nodiscard]] bool busy() const { return busy_; }
  /// Tries the next of its sources. Without `own`, it only replaces this member's damaged file.
  void begin(const vouched_snapshot& v, std::optional<member_progress> own);
  void take(node_id from, snapshot_piece p);
  /// Notices a source that is late.
  void maintain();

 private:
  struct attempt {
    node_id source;
    kept_snapshot wanted;
    std::optional<member_progress> own;
    std::shared_ptr<snapshot_transfer> file{};
  };
  struct awaited {
    node_id source;
    piece_request of;
    coro::time_point until;
    std::optional<hotstuff::bytes> bytes{};
  };

  [[nodiscard]] coro::task<void> run(attempt a);
  [[nodiscard]] coro::task<storage::result<void>> receive(attempt* a);
  [[nodiscard]] coro::task<storage::result<void>> verify_and_install(attempt* a);

  const turn_context& turn_;
  const wire::local_identity& identity_;
  const hotstuff::crypto& keys_;
  const hotstuff::millis timeout_;
  const kv::options& store_options_;
  const snapshot_folder& folder_;
  const applier& state_;
  peer_lanes& lanes_;
  snapshot_owner& owner_;
  coro::event came_;
  std::optional<awaited> awaited_;
  std::size_t attempts_ = 0;
  std::size_t failures_ = 0;
  coro::duration patience_{};
  bool busy_ = false;
};

/// Serves the pieces of this member's snapshot. A member that has begun keeps its file when a newer one replaces it.
class snapshot_lender {
 public:
  snapshot_lender(const turn_context& turn, const snapshot_folder& folder, wire::peer_sender& transport,
                  peer_lanes& lanes)
      : turn_(turn)
      , folder_(folder)
      , transport_(transport)
      , lanes_(lanes) {}

  /// Each member gets one piece at a time.
  void take(node_id from, const piece_request& r);
  /// Closes the files that nobody asks for.
  void maintain();

 private:
  struct loan {
    std::shared_ptr<storage::snapshot_reader> file;
    coro::time_point asked;
    bool busy = false;
  };
  [[nodiscard]] coro::task<void> serve(node_id to, piece_request r);

  const turn_context& turn_;
  const snapshot_folder& folder_;
  wire::peer_sender& transport_;
  peer_lanes& lanes_;
  std::map<node_id, loan> loans_;
};

} // namespace quorumd::node
