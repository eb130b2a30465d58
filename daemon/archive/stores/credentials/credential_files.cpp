#include "daemon/archive/stores/credentials/credential_files.hpp"

#include "coro/text_file.hpp"
#include "daemon/archive/stores/credentials/credential_formats.hpp"

#include <absl/strings/ascii.h>

#include <format>

namespace quorumd::archive {

coro::task<result<s3_credentials>> credential_files::read_keys() {
  const result<aws_settings> settings = co_await coro::run_on(worker_, loop_, &aws_settings::read);
  // Another program may be rewriting the file, so a later try may work.
  if (!settings) co_return unavailable(settings.error().text);
  const auto keys = credentials_in_profile(*settings);
  if (!keys) co_return unavailable("S3 needs credentials, and the profile no longer has them");
  co_return *keys;
}

coro::task<result<std::string>> credential_files::read_token(std::string path) {
  const auto read = [&path] { return coro::read_text_file(path, std::size_t{64} * 1024); };
  const auto text = co_await coro::run_on(worker_, loop_, read);
  // The message omits the path, because a user may have put the token itself into the variable.
  if (!text)
    co_return unavailable(std::format("cannot read the file with the role's token: {}", text.error().message()));
  co_return std::string(absl::StripAsciiWhitespace(*text));
}

} // namespace quorumd::archive
