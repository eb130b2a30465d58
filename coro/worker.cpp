#include "coro/worker.hpp"

#include <pthread.h>
#include <sys/resource.h>

namespace quorumd::coro {

thread_worker::thread_worker(std::string name, priority p) {
  ::sem_init(&changed_, 0, 0);
  thread_ = std::thread([this, p, name = std::move(name)] {
    // On Linux this concerns only the calling thread. If it is not allowed, the thread keeps its priority.
    if (p != priority::normal) ::setpriority(PRIO_PROCESS, 0, ::getpriority(PRIO_PROCESS, 0) + static_cast<int>(p));
    run_thread(name);
  });
}

thread_worker::~thread_worker() {
  ::sem_post(&changed_); // without a batch, this ends the thread
  thread_.join();
  ::sem_destroy(&changed_);
}

void thread_worker::submit(job& j, loop& back) {
  bool first;
  {
    const std::lock_guard lock(mutex_);
    first = items_.empty();
    items_.push_back({&j, &back});
  }
  if (first) ::sem_post(&changed_);
}

void thread_worker::run_thread(const std::string& name) {
  pthread_setname_np(pthread_self(), name.substr(0, 15).c_str());
  std::vector<item> batch;
  for (;;) {
    if (::sem_wait(&changed_) != 0) continue; // a signal interrupted it
    {
      const std::lock_guard lock(mutex_);
      if (items_.empty()) return;
      batch.swap(items_);
    }
    for (const item& i : batch) {
      i.what->run();
      i.back->post([j = i.what] { j->done(); });
    }
    batch.clear();
  }
}

} // namespace quorumd::coro
