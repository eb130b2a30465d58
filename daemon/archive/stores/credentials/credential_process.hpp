#pragma once

#include "coro/loop.hpp"
#include "daemon/archive/stores/credentials/credential_source.hpp"

namespace quorumd::archive {

/// Runs a command with /bin/sh, and reads credentials from its output. The loop continues meanwhile. A timeout or a
/// cancellation kills the command with its children. The command's text and its error output may have secrets, so no
/// message shows them.
class credential_process final : public credential_source {
 public:
  credential_process(coro::loop& loop, std::string command, coro::duration timeout)
      : loop_(loop)
      , command_(std::move(command))
      , timeout_(timeout) {}

  coro::task<result<s3_credentials>> get() override;

 private:
  coro::loop& loop_;
  const std::string command_;
  const coro::duration timeout_;
};

} // namespace quorumd::archive
