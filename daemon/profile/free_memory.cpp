#include "daemon/profile/free_memory.hpp"

#include "daemon/profile/memory_reserve.hpp"

#if QUORUMD_GPERFTOOLS
#include <gperftools/malloc_extension.h>
#endif

#include <chrono>
#include <cstddef>

namespace quorumd::profile {
namespace {

constexpr auto pause = std::chrono::milliseconds(250);

#if QUORUMD_GPERFTOOLS
std::size_t free_bytes() {
  std::size_t bytes = 0;
  return MallocExtension::instance()->GetNumericProperty("tcmalloc.pageheap_free_bytes", &bytes) ? bytes : 0;
}

/// Returns whether there may be more to release.
bool give_back_some(memory_reserve& reserve) {
  const std::size_t bytes = reserve.surplus(free_bytes());
  if (bytes == 0) return false;
  MallocExtension::instance()->ReleaseToSystem(bytes);
  reserve.released(free_bytes());
  return bytes == memory_reserve::step_bytes;
}
#else
bool give_back_some(memory_reserve&) {
  return false;
}
#endif

} // namespace

coro::task<void> run_freeing_memory(coro::loop* home) {
  memory_reserve reserve;
  for (;;) {
    // Releases 256 MiB within a few seconds. An idle process wakes once a second.
    const bool more = give_back_some(reserve);
    co_await home->timers().sleep_for(more ? pause / 4 : pause * 4);
  }
}

} // namespace quorumd::profile
