#pragma once

#include "coro/loop.hpp"
#include "coro/worker.hpp"

#include <compare>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <thread>

namespace quorumd::tls {

/// A thread that computes steps of handshakes. Steps of handshakes under way go before first steps, so that finished
/// work is not lost to a time limit. A connection has at most one step here. From any thread.
class handshake_worker {
 public:
  /// A step's place in the queue.
  struct ticket {
    bool is_first_step = false;
    std::uint64_t number = 0;

    friend auto operator<=>(const ticket&, const ticket&) = default;
  };

  handshake_worker(std::string name, coro::thread_worker::priority p);

  /// The job must live until its done() was called on `back`, or until it is withdrawn.
  [[nodiscard]] ticket submit(coro::worker::job& j, coro::loop& back, bool is_first_step);
  /// Takes a step out of the queue. False: it has begun, and its done() will be called.
  [[nodiscard]] bool withdraw(ticket t);
  [[nodiscard]] std::size_t waiting() const;

  handshake_worker(const handshake_worker&) = delete;
  handshake_worker& operator=(const handshake_worker&) = delete;
  /// Finishes all submitted steps, then ends the thread.
  ~handshake_worker();

 private:
  struct step {
    coro::worker::job* what;
    coro::loop* back;
  };
  void run_thread(const std::string& name, coro::thread_worker::priority p);

  /// Every loop submits and withdraws steps, and a mailbox cannot withdraw. Held only to change the map.
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::map<ticket, step> steps_;
  std::uint64_t submitted_ = 0;
  bool stopping_ = false;
  std::thread thread_;
};

} // namespace quorumd::tls
