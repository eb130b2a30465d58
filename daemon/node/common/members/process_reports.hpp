#pragma once

#include "coro/loop.hpp"
#include "daemon/node/common/members/member_answer.hpp"

#include <cstdint>

namespace quorumd::node {

/// The process around a node reports these facts, which the node passes on to other members and to clients.
class process_reports {
 public:
  virtual ~process_reports() = default;
  /// Reports nothing.
  [[nodiscard]] static const process_reports& none() {
    static const process_reports nothing;
    return nothing;
  }

  /// See client::status_row. From any loop.
  [[nodiscard]] virtual std::int32_t certificate_days() const { return -1; }
  /// How long a probe of the idle disk has waited. From any loop.
  [[nodiscard]] virtual coro::duration disk_wait() const { return {}; }
  /// Collects the measurements, and calls the receiver on that loop. False: it cannot do that now.
  [[nodiscard]] virtual bool measure(coro::loop&, const relayed_receiver&) const { return false; }
  /// Answers another member's operator about this member's clients, on that loop.
  virtual void survey(const client::clients_request&, coro::loop&, const relayed_receiver& done) const {
    done(client::clients_reply());
  }
  /// Describes the copies and the links of this member. On the loop of `default`.
  [[nodiscard]] virtual client::links_reply links() const { return {}; }
};

} // namespace quorumd::node
