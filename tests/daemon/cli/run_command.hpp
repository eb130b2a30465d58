#pragma once

#include "daemon/cli/framework/grammar/args.hpp"
#include "daemon/cli/framework/grammar/commands.hpp"
#include "tests/daemon/client/scripts.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <cstdio>
#include <thread>
#include <unistd.h>

namespace quorumd::tests::command_line {

struct outcome {
  int code = -1;
  std::string output;
};

/// Captures standard output while it exists.
class captured_output {
 public:
  captured_output()
      : file_(std::tmpfile())
      , before_(::dup(STDOUT_FILENO)) {
    REQUIRE(file_ != nullptr);
    std::fflush(stdout);
    ::dup2(::fileno(file_), STDOUT_FILENO);
  }
  captured_output(const captured_output&) = delete;
  captured_output& operator=(const captured_output&) = delete;
  ~captured_output() {
    ::dup2(before_, STDOUT_FILENO);
    ::close(before_);
    std::fclose(file_);
  }
  [[nodiscard]] std::string text() const {
    std::string out;
    std::rewind(file_);
    for (int c = std::fgetc(file_); c != EOF; c = std::fgetc(file_)) out += static_cast<char>(c);
    return out;
  }

 private:
  std::FILE* file_;
  int before_;
};

/// Runs a command line on another thread, while this loop serves it.
inline coro::task<outcome> run(test_loop* t, std::vector<std::string> words) {
  std::atomic<int> code = -1;
  const captured_output captured;
  std::thread thread([&] {
    const auto parsed = cli::parse_command_line(cli::all_commands(), words);
    const auto& in = std::get<cli::invocation>(*parsed);
    code = in.command().run(in);
  });
  constexpr coro::duration pause = 5ms;
  while (code == -1) co_await t->loop.timers().sleep_for(pause);
  thread.join();
  co_return outcome{code.load(), captured.text()};
}

} // namespace quorumd::tests::command_line
