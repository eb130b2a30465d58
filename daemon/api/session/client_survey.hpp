#pragma once

#include "coro/loop.hpp"
#include "daemon/api/session/traffic_sketch.hpp"

#include <atomic>
#include <functional>
#include <map>
#include <optional>

namespace quorumd::api {

class connection;

/// The connections of one loop, and their requests. Belongs to that loop.
struct loop_clients {
  explicit loop_clients(coro::loop& l)
      : loop(l)
      , sketch(l.now()) {}

  coro::loop& loop;
  std::map<std::uint64_t, connection*> open; ///< by id
  trace_pool traces;
  traffic_sketch sketch;
};

/// Answers questions about a member's clients, by visiting each loop in turn. From any loop.
class client_survey {
 public:
  using receiver = std::function<void(client::clients_reply)>;
  /// The connections that a caller may see and close.
  struct scope {
    std::optional<kv::keyspace_id> only{};
    bool with_admins = true;

    [[nodiscard]] bool has(const client_profile& c) const {
      return (!only || *only == c.keyspace) && (with_admins || !c.is_admin);
    }
  };

  /// Before the first question.
  void add(loop_clients& l) { loops_.push_back(&l); }
  /// Calls `done` later, on one of the loops.
  void ask(const client::clients_request& r, scope within, receiver done) const;
  /// For a client of this member, whose connection stays until it has the answer. Returns false after close().
  [[nodiscard]] bool try_ask(const client::clients_request& r, scope within, receiver done) const;
  /// Waits on the loop `l` for the answers to try_ask(). They return to a group, which must not end before.
  [[nodiscard]] coro::task<void> close(coro::loop* l);

 private:
  struct round;
  void visit(const std::shared_ptr<round>& r, std::size_t next) const;

  std::vector<loop_clients*> loops_;
  mutable std::atomic<std::size_t> rounds_{0};
  std::atomic<bool> is_closed_{false};
};

} // namespace quorumd::api
