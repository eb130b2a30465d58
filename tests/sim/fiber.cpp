#include "tests/sim/fiber.hpp"

#include "consensus/types/invariant.hpp"

#include <cxxabi.h>
#include <sys/mman.h>
#include <ucontext.h>

#include <cstddef>
#include <utility>

#if defined(__SANITIZE_ADDRESS__)
#define QUORUMD_ASAN_FIBERS 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define QUORUMD_ASAN_FIBERS 1
#endif
#endif

#ifdef QUORUMD_ASAN_FIBERS
#include <sanitizer/common_interface_defs.h>
#endif

namespace quorumd::sim {
namespace {

constexpr std::size_t stack_bytes = std::size_t{1} << 20;
constexpr std::size_t guard_bytes = std::size_t{1} << 12;

// AddressSanitizer must know each change of the stack.
#ifdef QUORUMD_ASAN_FIBERS
void change_begins(void** fake, const void* bottom, std::size_t bytes) {
  __sanitizer_start_switch_fiber(fake, bottom, bytes);
}
void change_ends(void* fake, const void** bottom, std::size_t* bytes) {
  __sanitizer_finish_switch_fiber(fake, bottom, bytes);
}
#else
void change_begins(void** /*fake*/, const void* /*bottom*/, std::size_t /*bytes*/) {}
void change_ends(void* /*fake*/, const void** /*bottom*/, std::size_t* /*bytes*/) {}
#endif

/// The exceptions that a thread throws or handles, as the Itanium C++ ABI lays them out. A fiber may pause in a
/// handler, so it needs its own.
struct exceptions_in_flight {
  void* caught = nullptr;
  unsigned uncaught = 0;

  void swap_with_thread() { std::swap(*this, *reinterpret_cast<exceptions_in_flight*>(abi::__cxa_get_globals())); }
};

} // namespace

struct fiber::state {
  state()
      : memory(::mmap(nullptr, guard_bytes + stack_bytes, PROT_READ | PROT_WRITE,
                      MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0)) {
    QUORUMD_INVARIANT(memory != MAP_FAILED, "there is memory for the stack of a job");
    QUORUMD_INVARIANT(::mprotect(memory, guard_bytes, PROT_NONE) == 0, "the guard page of a stack can be protected");
  }
  state(const state&) = delete;
  state& operator=(const state&) = delete;
  ~state() { ::munmap(memory, guard_bytes + stack_bytes); }

  [[nodiscard]] std::byte* bottom() const { return static_cast<std::byte*>(memory) + guard_bytes; }

  void enter();
  void leave();
  static void run();

  void* const memory;
  std::function<void()> f;
  ucontext_t inside{};
  ucontext_t outside{};
  void* fake_inside = nullptr; ///< AddressSanitizer's data about the stack that is left
  const void* outside_bottom = nullptr;
  std::size_t outside_bytes = 0;
  exceptions_in_flight exceptions;
  bool paused = false;
};

thread_local fiber::state* fiber::running_ = nullptr;

void fiber::state::enter() {
  QUORUMD_INVARIANT(running_ == nullptr, "no job runs another one");
  paused = false;
  running_ = this;
  void* fake_outside = nullptr;
  exceptions.swap_with_thread();
  change_begins(&fake_outside, bottom(), stack_bytes);
  ::swapcontext(&outside, &inside);
  change_ends(fake_outside, nullptr, nullptr);
  exceptions.swap_with_thread();
  running_ = nullptr;
}

void fiber::state::leave() {
  paused = true;
  change_begins(&fake_inside, outside_bottom, outside_bytes);
  ::swapcontext(&inside, &outside);
  change_ends(fake_inside, &outside_bottom, &outside_bytes);
}

void fiber::state::run() {
  state* const s = running_;
  change_ends(nullptr, &s->outside_bottom, &s->outside_bytes);
  s->f();
  s->f = {};
  change_begins(nullptr, s->outside_bottom, s->outside_bytes); // this stack is not used again
  ::setcontext(&s->outside);
}

fiber::fiber()
    : state_(std::make_unique<state>()) {}

fiber::~fiber() {
  QUORUMD_INVARIANT(!state_->paused, "a paused job is not destroyed");
}

void fiber::start(std::function<void()> f) {
  state& s = *state_;
  QUORUMD_INVARIANT(!s.paused, "a stack is one job's at a time");
  s.f = std::move(f);
  ::getcontext(&s.inside);
  s.inside.uc_stack.ss_sp = s.bottom();
  s.inside.uc_stack.ss_size = stack_bytes;
  s.inside.uc_link = nullptr;
  ::makecontext(&s.inside, &state::run, 0);
  s.enter();
}

void fiber::go_on() {
  QUORUMD_INVARIANT(state_->paused, "only a paused job continues");
  state_->enter();
}

bool fiber::paused() const {
  return state_->paused;
}

void fiber::pause() {
  if (running_ != nullptr) running_->leave();
}

} // namespace quorumd::sim
