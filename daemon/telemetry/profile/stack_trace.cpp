// gperftools walks the stack with these two functions. Its own ones need libunwind, whose archive in Debian does not
// fit position-independent programs. These use the unwinder for exceptions instead.
#if QUORUMD_GPERFTOOLS
#include <gperftools/stacktrace.h>

#include <unwind.h>

#include <cstdint>

namespace {

struct stack_walk {
  void** result;
  int most;
  int skip;
  int depth = 0;
};

/// The unwinder calls this for each frame. The first one belongs to the function that started the walk.
_Unwind_Reason_Code note_frame(_Unwind_Context* frame, void* to) {
  auto& walk = *static_cast<stack_walk*>(to);
  if (walk.skip > 0) {
    --walk.skip;
    return _URC_NO_REASON;
  }
  const std::uintptr_t at = _Unwind_GetIP(frame);
  if (at == 0 || walk.depth == walk.most) return _URC_END_OF_STACK;
  walk.result[walk.depth++] = reinterpret_cast<void*>(at); // NOLINT(performance-no-int-to-ptr)
  return _URC_NO_REASON;
}

} // namespace

// gperftools calls these inside malloc and in signal handlers. The unwinder neither allocates nor locks there.
int GetStackTrace(void** result, int max_depth, int skip_count) {
  stack_walk walk{.result = result, .most = max_depth, .skip = skip_count + 1};
  _Unwind_Backtrace(note_frame, &walk);
  return walk.depth;
}

int GetStackTraceWithContext(void** result, int max_depth, int skip_count, const void*) {
  stack_walk walk{.result = result, .most = max_depth, .skip = skip_count + 1};
  _Unwind_Backtrace(note_frame, &walk);
  return walk.depth;
}
#endif
