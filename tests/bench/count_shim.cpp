// A preloaded library that counts a daemon's calls of the allocator and the kernel: allocations, syncs, sends and
// receives. QUORUMD_COUNTS names the file for the numbers, each 8 bytes, which can be read at any time.
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstdlib>

namespace {

struct counts {
  std::atomic<std::uint64_t> allocations;
  std::atomic<std::uint64_t> syncs;
  std::atomic<std::uint64_t> sends;
  std::atomic<std::uint64_t> receives;
};

counts before_start;
std::atomic<counts*> shown{&before_start};

counts& count() {
  return *shown.load(std::memory_order_relaxed);
}

void one_more(std::atomic<std::uint64_t>& n) {
  n.fetch_add(1, std::memory_order_relaxed);
}

void allocated(const void*, std::size_t) {
  one_more(count().allocations);
}

// The daemon contains its allocator, tcmalloc, so a malloc() of this library would never be called.
void count_allocations() {
  using new_hook = void(const void*, std::size_t);
  auto* const add = reinterpret_cast<int (*)(new_hook*)>(::dlsym(RTLD_DEFAULT, "MallocHook_AddNewHook"));
  if (add != nullptr) add(allocated);
}

__attribute__((constructor)) void show() {
  const char* path = std::getenv("QUORUMD_COUNTS");
  if (path == nullptr) return;
  const int fd = ::open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
  if (fd < 0 || ::ftruncate(fd, sizeof(counts)) != 0) return;
  void* memory = ::mmap(nullptr, sizeof(counts), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  ::close(fd);
  if (memory == MAP_FAILED) return;
  shown.store(static_cast<counts*>(memory));
  count_allocations();
}

template <class F>
F* next(const char* name) {
  return reinterpret_cast<F*>(::dlsym(RTLD_NEXT, name));
}

} // namespace

extern "C" {

int fdatasync(int fd) {
  static auto* const real = next<int(int)>("fdatasync");
  one_more(count().syncs);
  return real(fd);
}
ssize_t pwrite(int fd, const void* p, std::size_t n, off_t at) {
  static auto* const real = next<ssize_t(int, const void*, std::size_t, off_t)>("pwrite");
  if ((::fcntl(fd, F_GETFL) & O_DSYNC) != 0) one_more(count().syncs);
  return real(fd, p, n, at);
}
ssize_t sendmsg(int fd, const msghdr* m, int flags) {
  static auto* const real = next<ssize_t(int, const msghdr*, int)>("sendmsg");
  one_more(count().sends);
  return real(fd, m, flags);
}
ssize_t send(int fd, const void* p, std::size_t n, int flags) {
  static auto* const real = next<ssize_t(int, const void*, std::size_t, int)>("send");
  one_more(count().sends);
  return real(fd, p, n, flags);
}
ssize_t recvmsg(int fd, msghdr* m, int flags) {
  static auto* const real = next<ssize_t(int, msghdr*, int)>("recvmsg");
  one_more(count().receives);
  return real(fd, m, flags);
}
ssize_t recv(int fd, void* p, std::size_t n, int flags) {
  static auto* const real = next<ssize_t(int, void*, std::size_t, int)>("recv");
  one_more(count().receives);
  return real(fd, p, n, flags);
}

} // extern "C"
