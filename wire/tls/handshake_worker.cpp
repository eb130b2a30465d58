#include "wire/tls/handshake_worker.hpp"

#include <pthread.h>
#include <sys/resource.h>

#include <utility>

namespace quorumd::tls {

handshake_worker::handshake_worker(std::string name, coro::thread_worker::priority p)
    : thread_([this, p, name = std::move(name)] { run_thread(name, p); }) {}

handshake_worker::~handshake_worker() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

handshake_worker::ticket handshake_worker::submit(coro::worker::job& j, coro::loop& back, bool is_first_step) {
  std::unique_lock lock(mutex_);
  const ticket t{is_first_step, ++submitted_};
  steps_.emplace(t, step{&j, &back});
  lock.unlock();
  changed_.notify_one();
  return t;
}

bool handshake_worker::withdraw(ticket t) {
  const std::lock_guard lock(mutex_);
  return steps_.erase(t) != 0;
}

std::size_t handshake_worker::waiting() const {
  const std::lock_guard lock(mutex_);
  return steps_.size();
}

void handshake_worker::run_thread(const std::string& name, coro::thread_worker::priority p) {
  pthread_setname_np(pthread_self(), name.substr(0, 15).c_str());
  // On Linux this concerns only the calling thread.
  if (p == coro::thread_worker::priority::humble) ::setpriority(PRIO_PROCESS, 0, ::getpriority(PRIO_PROCESS, 0) + 5);
  for (;;) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return stopping_ || !steps_.empty(); });
    if (steps_.empty()) return;
    const step next = steps_.extract(steps_.begin()).mapped();
    lock.unlock();
    next.what->run();
    next.back->post([j = next.what] { j->done(); });
  }
}

} // namespace quorumd::tls
