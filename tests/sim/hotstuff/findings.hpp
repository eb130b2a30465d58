#pragma once

#include "tests/sim/scheduler.hpp"

#include <cstdio>
#include <string>
#include <utility>

namespace quorumd::sim {

/// Keeps the first complaint of a run, and prints its events on request.
class findings {
 public:
  findings(const scheduler& clock, bool print)
      : clock_(clock)
      , print_(print) {}

  void note(const std::string& text) const {
    if (print_) std::printf("%9.3f  %s\n", std::chrono::duration<double>(clock_.elapsed()).count(), text.c_str());
  }
  void mute() { print_ = false; }
  void complain(std::string what) {
    if (failed()) return;
    note("FAILED: " + what);
    complaint_ = std::move(what);
  }
  [[nodiscard]] bool failed() const { return !complaint_.empty(); }
  [[nodiscard]] const std::string& complaint() const { return complaint_; }

 private:
  const scheduler& clock_;
  bool print_;
  std::string complaint_;
};

} // namespace quorumd::sim
