#pragma once

#include "daemon/api/etcd/calls/methods.hpp"
#include "tests/sim/client_host.hpp"
#include "tests/sim/etcd/line.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace google::protobuf {
class MessageLite;
}

namespace quorumd::sim {

using etcd_method = api::etcd::method;

/// A gRPC connection for one coroutine of the client_host. It never connects again.
class channel final : private etcd::line::user {
 public:
  using message = google::protobuf::MessageLite;
  struct target {
    coro::endpoint at;
    std::string greeting{};
    std::string token{};
    std::uint32_t window = 65'535; ///< for each call
  };
  /// The way on which that member gives a client all rights to the keys of `default`.
  [[nodiscard]] static target to_default(cluster& c, node_id id);

  channel(client_host& h, const target& t);
  ~channel() override { line_->leave(); }

  /// Waits for the first response, for as long as a working cluster may need. Returns whether it came.
  [[nodiscard]] coro::task<bool> call(etcd_method m, const message& request, message& response);
  [[nodiscard]] std::uint64_t begin(etcd_method m, const message& request) { return start(m, request, false); }
  [[nodiscard]] coro::task<bool> next(std::uint64_t call, message& response, coro::duration timeout);
  [[nodiscard]] bool has_ended(std::uint64_t call) const { return is_broken_ || endings_.contains(call); }
  void cancel(std::uint64_t call) { (void)line_->give_up(call); }
  /// Why the last wait got no response.
  [[nodiscard]] const etcd::ending& error() const { return error_; }

  void begin_unread(etcd_method m, const message& request) { (void)start(m, request, true); }
  void stop_reading() { line_->rest(std::chrono::hours(24)); }

 private:
  [[nodiscard]] std::uint64_t start(etcd_method m, const message& request, bool is_unread);
  void answered(std::uint64_t call, std::string_view bytes) override {
    responses_[call].emplace_back(bytes);
    news_->set();
  }
  void ended(std::uint64_t call, const etcd::ending& how) override {
    endings_[call] = how;
    news_->set();
  }
  void broke() override {
    is_broken_ = true;
    news_->set();
  }
  void nonsense(const std::string& why) override { host_.complain("a client of etcd's API", why); }

  client_host& host_;
  /// Shared with the deadlines, which may outlive the channel.
  const std::shared_ptr<coro::event> news_ = std::make_shared<coro::event>(host_.loop());
  const std::shared_ptr<etcd::line> line_;
  std::map<std::uint64_t, std::deque<std::string>> responses_;
  std::map<std::uint64_t, etcd::ending> endings_;
  etcd::ending error_;
  bool is_broken_ = false;
};

/// The time that a cluster without faults may need for a small call.
[[nodiscard]] coro::duration call_timeout(const plan& p);
/// A correct node; one that runs, if there is any.
[[nodiscard]] node_id draw_running(const cluster& c, prng& random);

} // namespace quorumd::sim
