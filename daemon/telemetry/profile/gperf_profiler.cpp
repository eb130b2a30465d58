#include "daemon/telemetry/profile/gperf_profiler.hpp"

#if QUORUMD_GPERFTOOLS
#include <gperftools/heap-profiler.h>
#include <gperftools/malloc_extension.h>
#include <gperftools/profiler.h>
#endif

#include <boost/system/system_error.hpp>

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <format>
#include <utility>

namespace quorumd::profile {
namespace {

using outcome = api::profiler::outcome;

constexpr std::chrono::milliseconds look_every{50};

outcome failed(const char* what) {
  return {.error = what, .note = {}, .bytes = {}};
}

#if QUORUMD_GPERFTOOLS

/// A file without a name. The CPU profiler can write to it through a path in /proc.
class memory_file {
 public:
  memory_file()
      : fd_(::memfd_create("quorumd-profile", MFD_CLOEXEC)) {}
  memory_file(const memory_file&) = delete;
  memory_file& operator=(const memory_file&) = delete;
  ~memory_file() {
    if (fd_ >= 0) ::close(fd_);
  }
  [[nodiscard]] bool good() const { return fd_ >= 0; }
  [[nodiscard]] std::string path() const { return std::format("/proc/self/fd/{}", fd_); }
  /// The content, or slightly more than the maximum size of a profile.
  [[nodiscard]] std::string read() const {
    std::string out(client::profile_bytes_max + 1, '\0');
    std::size_t n = 0;
    while (n < out.size()) {
      const ssize_t got = ::pread(fd_, out.data() + n, out.size() - n, static_cast<off_t>(n));
      if (got < 0 && errno == EINTR) continue;
      if (got <= 0) break;
      n += static_cast<std::size_t>(got);
    }
    out.resize(n);
    return out;
  }

 private:
  int fd_;
};

class cpu_watch {
 public:
  cpu_watch()
      : begun_(file_.good() && ProfilerStart(file_.path().c_str()) != 0) {}
  cpu_watch(const cpu_watch&) = delete;
  cpu_watch& operator=(const cpu_watch&) = delete;
  ~cpu_watch() {
    if (begun_) ProfilerStop();
  }
  outcome end() {
    if (!begun_) return failed("cannot start the CPU profiler. Perhaps CPUPROFILE in the environment has started it");
    ProfilerStop();
    begun_ = false;
    return {.error = {}, .note = "samples of where the process spent its CPU, 100 per second", .bytes = file_.read()};
  }

 private:
  memory_file file_;
  bool begun_;
};

/// With TCMALLOC_SAMPLE_PARAMETER in the daemon's environment: samples of the heap since the start. Otherwise: all
/// allocations while this object exists.
class heap_watch {
 public:
  heap_watch() {
    std::size_t period = 0;
    sampled_ =
        MallocExtension::instance()->GetNumericProperty("tcmalloc.sampling_period_bytes", &period) && period != 0;
    if (sampled_) return;
    if (IsHeapProfilerRunning() != 0) return;
    // A path where no file can exist, because the profiler writes files by itself after many allocations.
    HeapProfilerStart("/dev/null/quorumd");
    begun_ = true;
  }
  heap_watch(const heap_watch&) = delete;
  heap_watch& operator=(const heap_watch&) = delete;
  ~heap_watch() {
    if (begun_) HeapProfilerStop();
  }
  outcome end() {
    if (sampled_) {
      std::string bytes;
      MallocExtension::instance()->GetHeapSample(&bytes);
      return {.error = {}, .note = "samples of the heap since the start", .bytes = std::move(bytes)};
    }
    if (!begun_)
      return failed("the heap profiler is already running. Perhaps HEAPPROFILE in the environment has started it");
    char* const text = GetHeapProfile();
    HeapProfilerStop();
    begun_ = false;
    outcome o{.error = {},
              .note = "allocations during this time, and those that still exist. To see the whole heap, start the "
                      "daemon with TCMALLOC_SAMPLE_PARAMETER=524288 in its environment",
              .bytes = text == nullptr ? "" : text};
    std::free(text);
    return o;
  }

 private:
  bool sampled_ = false;
  bool begun_ = false;
};

constexpr bool built_in = true;

#else

/// Takes the place of the profilers in a build with a sanitizer.
struct no_watch {
  outcome end() const { return failed("this build has no profiler"); }
};
using cpu_watch = no_watch;
using heap_watch = no_watch;
constexpr bool built_in = false;

#endif

} // namespace

std::optional<std::string> gperf_profiler::begin(const void* who, client::profile_request what, coro::loop& back,
                                                 receiver done) {
  if (!built_in) return "this build has no profiler, because it has a sanitizer";
  if (what.length.count() < 1 || what.length > length_max)
    return std::format("a profile takes 1 to {} seconds", length_max.count());
  const void* nobody = nullptr;
  if (!who_.compare_exchange_strong(nobody, who)) return "another profile is in progress";
  over_.store(false);
  home_.post(
      [this, what, &back, done = std::move(done)]() mutable { tasks_.spawn(run(what, &back, std::move(done))); });
  return std::nullopt;
}

void gperf_profiler::cancel(const void* who) {
  if (who_.load() == who) over_.store(true);
}

coro::task<void> gperf_profiler::stop() {
  over_.store(true);
  co_await tasks_.join();
}

coro::task<void> gperf_profiler::run(client::profile_request what, coro::loop* back, receiver done) {
  outcome o;
  {
    std::optional<cpu_watch> cpu;
    std::optional<heap_watch> heap;
    if (what.kind == client::profile_kind::cpu)
      cpu.emplace();
    else
      heap.emplace();
    const coro::time_point until = home_.now() + what.length;
    while (!over_.load() && home_.now() < until) {
      const coro::duration left = until - home_.now();
      co_await home_.timers().sleep_for(std::min<coro::duration>(left, look_every));
    }
    o = cpu ? cpu->end() : heap->end();
  }
  if (o.error.empty() && o.bytes.size() > client::profile_bytes_max)
    o = failed("the profile is too large for a reply. Choose a shorter time");
  who_.store(nullptr);
  back->post([done = std::move(done), o = std::move(o)] { done(o); });
  co_return;
}

} // namespace quorumd::profile
