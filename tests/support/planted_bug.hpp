#pragma once

#include "tests/mutants/planted.hpp"

#include <cstdio>
#include <cstdlib>
#include <utility>

namespace quorumd {

/// Ends a program that was built without the patches. Call it before a fork, because a parent takes the end of its
/// child for a bug that was found.
inline void require_mutants() {
  if (has_mutants) return;
  std::fputs("this build has no deliberate bugs: use ./dev test --mutants, or ./dev sim --mutant NAME\n", stderr);
  std::_Exit(64);
}

/// Plants a bug in all code of this process for as long as this object lives. No other thread may run that code when
/// the object is made or destroyed.
class planted_bug {
 public:
  explicit planted_bug(bug b)
      : before_(std::exchange(planted_now, b)) {
    if (b != bug::none) require_mutants();
  }
  planted_bug(const planted_bug&) = delete;
  planted_bug& operator=(const planted_bug&) = delete;
  ~planted_bug() { planted_now = before_; }

 private:
  const bug before_;
};

} // namespace quorumd
