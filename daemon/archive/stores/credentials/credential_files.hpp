#pragma once

#include "coro/worker.hpp"
#include "daemon/archive/stores/credentials/credential_source.hpp"

namespace quorumd::archive {

/// Reads files with secrets on a thread of its own. Each call reads them again, because other programs renew them.
class credential_files {
 public:
  explicit credential_files(coro::loop& loop)
      : loop_(loop) {}

  /// The keys in the chosen profile.
  [[nodiscard]] coro::task<result<s3_credentials>> read_keys();
  /// The file's text, without the white space around it.
  [[nodiscard]] coro::task<result<std::string>> read_token(std::string path);

 private:
  coro::loop& loop_;
  coro::thread_worker worker_{"credentials"};
};

} // namespace quorumd::archive
