#include "daemon/telemetry/profile/free_memory.hpp"

#include "daemon/telemetry/profile/memory_reserve.hpp"

#if QUORUMD_GPERFTOOLS
#include <gperftools/malloc_extension.h>
#endif

#include <sys/prctl.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace quorumd::profile {
namespace {

constexpr auto pause = std::chrono::milliseconds(250);

#if QUORUMD_GPERFTOOLS
std::size_t figure_of(const char* property) {
  std::size_t bytes = 0;
  return MallocExtension::instance()->GetNumericProperty(property, &bytes) ? bytes : 0;
}

std::size_t free_bytes() {
  return figure_of("tcmalloc.pageheap_free_bytes");
}

class tcmalloc_gauge final : public node::heap_gauge {
 public:
  std::uint64_t used_bytes(std::uint64_t resident_bytes_max) override {
    const std::size_t resident = figure_of("generic.total_physical_bytes");
    const std::size_t unused = std::min(resident, free_bytes());
    if (resident > resident_bytes_max && unused != 0)
      MallocExtension::instance()->ReleaseToSystem(std::min<std::size_t>(unused, resident - resident_bytes_max));
    return resident - unused;
  }
};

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

void refuse_huge_pages() {
  ::prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
}

node::heap_gauge* allocator_gauge() {
#if QUORUMD_GPERFTOOLS
  static tcmalloc_gauge gauge;
  return &gauge;
#else
  return nullptr;
#endif
}

coro::task<void> run_freeing_memory(coro::loop* home) {
  memory_reserve reserve;
  for (;;) {
    // Releases 256 MiB within a few seconds. An idle process wakes once a second.
    const bool more = give_back_some(reserve);
    co_await home->timers().sleep_for(more ? pause / 4 : pause * 4);
  }
}

} // namespace quorumd::profile
