#pragma once

#include "coro/clock.hpp"
#include "daemon/node/common/requests/request.hpp"
#include "daemon/node/keyspace/keyspace_context.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string_view>

namespace quorumd::node {

/// Work that waits until this member has applied everything that was acknowledged before. It asks as a linearizable
/// read does, and runs the work in the order in which it came. Belongs to the group's loop.
class read_barrier final : public reply_sink {
 public:
  /// Gets `none`, or the reason why the member could not become current.
  using work = std::move_only_function<void(request_errc)>;
  /// Which work ends when a read fails.
  enum class failure : std::uint8_t {
    ends_one,     ///< its own: each has a deadline of its own
    ends_earlier, ///< also all earlier work, so that the order holds
  };
  read_barrier(failure f, request_entry& way_in)
      : failure_(f)
      , entry_(way_in) {}

  /// The wait also ends when the client of `to` has left.
  void add(work w, coro::time_point deadline, const reply_to& to = {});
  [[nodiscard]] bool empty() const { return waiting_.empty(); }
  /// Runs all that waits, at once.
  void clear(request_errc why) { run_up_to(last_id_, why); }

  void wrote(const reply_to& to, const kv::result<kv::reply>&) override { answered(to, request_errc::none); }
  void ranged(const reply_to& to, const kv::result<kv::range_reply>&) override { answered(to, request_errc::none); }
  void failed(const reply_to& to, request_errc why, std::string_view) override { answered(to, why); }
  void flush() override {}
  [[nodiscard]] bool gone(const reply_to& to) const override;

 private:
  struct waiting {
    work what;
    reply_to client;
  };
  void answered(const reply_to& to, request_errc why);
  void run_up_to(std::uint64_t id, request_errc why);

  const failure failure_;
  request_entry& entry_;
  std::map<std::uint64_t, waiting> waiting_;
  std::uint64_t last_id_ = 0;
};

} // namespace quorumd::node
