#pragma once

#include "tests/mutants/planted.hpp"

#include <utility>

namespace quorumd {

/// Plants a bug in all code of this process for as long as this object lives. No other thread may run that code when
/// the object is made or destroyed.
class planted_bug {
 public:
  explicit planted_bug(bug b)
      : before_(std::exchange(planted_now, b)) {}
  planted_bug(const planted_bug&) = delete;
  planted_bug& operator=(const planted_bug&) = delete;
  ~planted_bug() { planted_now = before_; }

 private:
  const bug before_;
};

} // namespace quorumd
