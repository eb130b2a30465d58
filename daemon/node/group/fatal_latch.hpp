#pragma once

#include "coro/fatal.hpp"

#include <string>

namespace quorumd::node {

/// Reports that the node cannot go on, and remembers it: the process may live for another moment, and the group takes
/// no further turn in it.
class fatal_latch final : public coro::fatal_hook {
 public:
  explicit fatal_latch(coro::fatal_hook& next)
      : next_(next) {}

  void fatal(coro::fatal_cause cause, const std::string& reason) override {
    failed_ = true;
    next_.fatal(cause, reason);
  }
  [[nodiscard]] bool failed() const { return failed_; }

 private:
  coro::fatal_hook& next_;
  bool failed_ = false;
};

} // namespace quorumd::node
