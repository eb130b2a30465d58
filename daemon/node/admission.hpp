#pragma once

#include "coro/event.hpp"
#include "coro/loop.hpp"
#include "daemon/node/accounts/rights_gate.hpp"
#include "daemon/node/administration/member_tracker.hpp"
#include "daemon/node/measuring/stage_recorder.hpp"
#include "daemon/node/reads/read_path.hpp"
#include "daemon/node/requests/request.hpp"
#include "daemon/node/requests/sink_set.hpp"
#include "daemon/node/writes/write_failures.hpp"
#include "daemon/node/writes/write_path.hpp"

#include <string>

namespace quorumd::node {

/// Lets requests in, or refuses them with the reason: a node that stops, was removed, or has a corrupt state serves
/// nobody. Belongs to the group's loop.
class admission {
 public:
  struct seams {
    coro::loop& loop;
    rights_gate& rights;
    write_path& writes;
    read_path& reads;
    const member_tracker& members;
    const std::string& corrupt; ///< why this node's state is corrupt; empty if it is not
    write_failures& failures;
    sink_set& sinks;
    stage_recorder& stages;
    coro::event& wake; ///< another turn is due
  };
  /// A witness answers only what needs no data.
  admission(const seams& s, bool witness)
      : seams_(s)
      , witness_(witness) {}

  void admit(write_request r);
  void admit(read_request r);
  /// Tries again what waits for a leader: there may be one.
  void retry();

  /// The node stops: refuses new requests of its own clients, except for further pages of an answer. Requests of other
  /// members still get in, and go to the successor with the writes that wait.
  void close() { closed_ = true; }
  /// After close(): no successor will take the waiting writes. Refuses them, and new requests of other members.
  void stop_passing_on();
  [[nodiscard]] bool is_closed() const { return closed_; }

 private:
  struct refusal {
    request_errc why = request_errc::none;
    std::string detail;
  };
  [[nodiscard]] refusal objection() const;
  [[nodiscard]] bool is_closed_to(const reply_to& to) const;

  const seams seams_;
  const bool witness_;
  bool closed_ = false;
  bool passes_on_ = true;
};

} // namespace quorumd::node
