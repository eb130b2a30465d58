#include "wire/greeting.hpp"

#include <doctest/doctest.h>

#include <list>
#include <memory>
#include <string>
#include <utility>

namespace greeting_test {

using namespace quorumd;

namespace {

/// A stream that never says anything.
class silent_stream final : public coro::stream {
 public:
  silent_stream(std::string remote, std::string& closed)
      : remote_(std::move(remote))
      , closed_(closed) {}

  boost::system::result<std::size_t> read_some(std::span<std::byte>) override { return 0; }
  boost::system::result<std::size_t> write_some(std::span<const std::byte>) override { return 0; }
  coro::task<void> readable() override { co_return; }
  coro::task<void> writable() override { co_return; }
  void close() override { closed_ = remote_; }
  void abort() override {}
  void heed_abort() override {}
  void limit_unsent(std::size_t) override {}
  const std::string& remote() const override { return remote_; }
  std::optional<coro::credentials> peer_credentials() const override { return {}; }

 private:
  const std::string remote_;
  std::string& closed_;
};

} // namespace

TEST_CASE("a flood of streams displaces its own, and a member's stream last") {
  std::string closed;
  wire::greeting::list all;
  std::list<wire::greeting> waiting;
  for (const char* const remote : {"10.0.0.2:1", "10.0.0.7:1", "10.0.0.9:1", "10.0.0.9:2", "10.0.0.9:3"})
    waiting.emplace_back(all, coro::time_point::max(), std::make_unique<silent_stream>(remote, closed), 64);
  for (const std::string next : {"10.0.0.9:1", "10.0.0.9:2", "10.0.0.7:1", "10.0.0.9:3", "10.0.0.2:1"}) {
    wire::greeting::make_room(all, {{node_id(2), "n2", "10.0.0.2:2380"}});
    CHECK(closed == next);
  }
}

} // namespace greeting_test
