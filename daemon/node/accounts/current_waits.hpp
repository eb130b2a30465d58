#pragma once

#include "coro/clock.hpp"
#include "daemon/node/requests/request.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <string_view>

namespace quorumd::node {

/// Work that waits until this member has applied everything that was acknowledged before. It asks as a linearizable
/// read does, and keeps the order in which the work came. Belongs to the group's loop.
class current_waits final : public reply_sink {
 public:
  using work = std::function<void()>;
  /// `read` starts a linearizable read. `run` runs the work that has become ready, outside of the calls of this class.
  current_waits(std::function<void(read_request)> read, std::function<void(work)> run)
      : read_(std::move(read))
      , run_(std::move(run)) {}

  /// Runs it also if no leader was found by then: this member then knows no better.
  void add(work w, coro::time_point by);
  [[nodiscard]] bool empty() const { return waiting_.empty(); }
  /// Runs all that waits, at once.
  void clear();

  void wrote(const reply_to& to, const kv::result<kv::reply>&) override { answered(to); }
  void ranged(const reply_to& to, const kv::result<kv::range_reply>&) override { answered(to); }
  void failed(const reply_to& to, request_errc, std::string_view) override { answered(to); }
  void flush() override {}

 private:
  struct waiting {
    std::uint64_t id;
    work what;
  };
  void answered(const reply_to& to);
  void run_up_to(std::uint64_t id);

  std::function<void(read_request)> read_;
  std::function<void(work)> run_;
  std::deque<waiting> waiting_;
  std::uint64_t last_id_ = 0;
};

} // namespace quorumd::node
