#pragma once

#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <array>
#include <coroutine>
#include <cstddef>
#include <exception>
#include <new>
#include <optional>
#include <utility>

namespace quorumd::kv {

/// How many records the current slice of a long computation may still visit, and where the computation paused.
class work {
 public:
  work() = default;
  work(const work&) = delete;
  work& operator=(const work&) = delete;

  /// Counts a visit. False: the slice is used up, and the computation must `co_await pause()` before it continues.
  [[nodiscard]] bool spend() {
    ++visits_;
    if (left_ == 0) return false;
    --left_;
    return true;
  }
  /// Shortens the slice by the time that it takes to pack or decode so many bytes of a value.
  void charge(std::size_t bytes) {
    constexpr std::size_t bytes_a_visit = 1024;
    const std::size_t visits = std::min(left_, bytes / bytes_a_visit);
    left_ -= visits;
    visits_ += visits;
  }
  /// The number of visits since the computation began.
  [[nodiscard]] std::size_t visits() const { return visits_; }

  [[nodiscard]] auto pause() {
    struct awaiter {
      work& w;
      [[nodiscard]] bool await_ready() const noexcept { return false; }
      void await_suspend(std::coroutine_handle<> h) noexcept { w.paused_ = h; }
      void await_resume() const noexcept {}
    };
    return awaiter{*this};
  }

 private:
  template <class T>
  friend class sliced;

  std::size_t left_ = 0;
  std::size_t visits_ = 0;
  std::coroutine_handle<> paused_;
};

/// Memory for coroutine frames, by size. Keeps a few for the thread's next coroutines.
class frame_memory {
 public:
  static frame_memory& of_this_thread() {
    thread_local frame_memory mine;
    return mine;
  }
  frame_memory() = default;
  frame_memory(const frame_memory&) = delete;
  frame_memory& operator=(const frame_memory&) = delete;
  ~frame_memory() {
    for (list& l : lists_)
      while (l.kept != 0) ::operator delete(l.frames[--l.kept]);
  }

  void* take(std::size_t bytes) {
    list* const l = list_of(bytes);
    if (l == nullptr) return ::operator new(bytes);
    return l->kept != 0 ? l->frames[--l->kept] : ::operator new(size_of(bytes));
  }
  void give(void* frame, std::size_t bytes) {
    list* const l = list_of(bytes);
    if (l == nullptr || l->kept == l->frames.size()) return ::operator delete(frame);
    l->frames[l->kept++] = frame;
  }

 private:
  static constexpr std::size_t step = 128;
  static constexpr std::size_t largest = 4096;
  struct list {
    std::array<void*, 8> frames{};
    std::size_t kept = 0;
  };
  static std::size_t size_of(std::size_t bytes) { return (bytes + step - 1) / step * step; }
  list* list_of(std::size_t bytes) {
    return bytes <= largest ? &lists_[(std::max<std::size_t>(bytes, 1) - 1) / step] : nullptr;
  }

  std::array<list, largest / step> lists_;
};

/// A computation that its owner runs in slices. It may await others of the same work. Destroying it cancels it. Its
/// reference parameters must outlive it. An exception in it is a broken invariant.
template <class T>
class sliced {
 public:
  struct promise_type {
    std::optional<T> value;
    std::coroutine_handle<> awaiting;

    // Computations nest as deeply as transactions, so their frames are reused.
    static void* operator new(std::size_t bytes) { return frame_memory::of_this_thread().take(bytes); }
    static void operator delete(void* p, std::size_t bytes) { frame_memory::of_this_thread().give(p, bytes); }

    sliced get_return_object() { return sliced(std::coroutine_handle<promise_type>::from_promise(*this)); }
    [[nodiscard]] std::suspend_always initial_suspend() const noexcept { return {}; }
    auto final_suspend() const noexcept {
      struct awaiter {
        [[nodiscard]] bool await_ready() const noexcept { return false; }
        std::coroutine_handle<> await_suspend(std::coroutine_handle<promise_type> h) const noexcept {
          const std::coroutine_handle<> next = h.promise().awaiting;
          return next ? next : std::noop_coroutine();
        }
        void await_resume() const noexcept {}
      };
      return awaiter{};
    }
    template <class U>
    void return_value(U&& v) {
      value.emplace(std::forward<U>(v));
    }
    void unhandled_exception() const noexcept { std::terminate(); }
  };

  sliced(sliced&& other) noexcept
      : handle_(std::exchange(other.handle_, nullptr)) {}
  sliced& operator=(sliced&& other) noexcept {
    std::swap(handle_, other.handle_);
    return *this;
  }
  ~sliced() {
    if (handle_) handle_.destroy();
  }

  /// Runs the outermost computation of the work for at most visits_max visits. Returns whether it has ended.
  [[nodiscard]] bool run(work& w, std::size_t visits_max) {
    QUORUMD_INVARIANT(handle_ && !handle_.done(), "what has ended does not go on");
    w.left_ = visits_max;
    const std::coroutine_handle<> at = std::exchange(w.paused_, nullptr);
    (at ? at : handle_).resume();
    return handle_.done();
  }
  /// The result, after the computation has ended.
  [[nodiscard]] T take() { return std::move(*handle_.promise().value); }

  auto operator co_await() && {
    struct awaiter {
      std::coroutine_handle<promise_type> inner;
      [[nodiscard]] bool await_ready() const noexcept { return false; }
      std::coroutine_handle<> await_suspend(std::coroutine_handle<> outer) const noexcept {
        inner.promise().awaiting = outer;
        return inner;
      }
      T await_resume() const { return std::move(*inner.promise().value); }
    };
    return awaiter{handle_};
  }

 private:
  explicit sliced(std::coroutine_handle<promise_type> h)
      : handle_(h) {}

  std::coroutine_handle<promise_type> handle_;
};

} // namespace quorumd::kv
