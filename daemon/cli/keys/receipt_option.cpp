#include "daemon/cli/keys/receipt_option.hpp"

#include "consensus/storage/posix_files.hpp"
#include "consensus/types/hex.hpp"
#include "daemon/cli/framework/access/streams.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/client/receipt_call.hpp"

#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <format>
#include <span>
#include <system_error>
#include <utility>

namespace quorumd::cli {
namespace {

/// Whether a file can be created there.
result<void> check_receipt_file(const std::filesystem::path& file) {
  std::error_code ignored;
  if (file.filename().empty() || is_stream(file) || std::filesystem::is_directory(file, ignored))
    return usage("it is no ordinary file");
  const std::filesystem::path folder = std::filesystem::absolute(file, ignored).parent_path() / "";
  if ((::access(file.c_str(), F_OK) != 0 && errno != ENOENT) || ::access(folder.c_str(), W_OK | X_OK) != 0)
    return usage(std::generic_category().message(errno));
  return {};
}

storage::result<void> save_receipt(const std::string& file, std::string_view receipt, coro::entropy& entropy) {
  storage::posix_files files;
  const std::string folder = std::filesystem::absolute(file).parent_path();
  const std::string draft = storage::join(folder, ".receipt-" + hex64(entropy.next()));
  storage::result<void> saved = storage::replace_file(files, draft, std::as_bytes(std::span(receipt)));
  if (saved) saved = files.rename(draft, file);
  if (saved) return files.sync_directory(folder);
  for (const std::string& left : {draft, storage::temporary_of(draft)}) (void)files.remove(left);
  return saved;
}

} // namespace

std::vector<option_spec> with_receipt_options(std::vector<option_spec> others) {
  others.push_back({"receipt", "FILE", option_kind::text, "HotStuff: save the members' signatures of the answer"});
  others.push_back({"nonce", "TEXT", option_kind::text, "sign this text too; the default is random"});
  return others;
}

result<sending> sending_of(const invocation& in) {
  const std::string command(in.command().name);
  const sending how{retry_of(in), in.text("receipt"), in.text("nonce")};
  if (!in.has("receipt"))
    return in.has("nonce") ? result<sending>(usage(std::format("{}: --nonce needs --receipt", command))) : how;
  for (const char* const other : {"retry", "stale", "max-age", "dry-run"})
    if (in.has(other)) return usage(std::format("{}: --receipt and --{} cannot be combined", command, other));
  if (in.has("nonce") && (how.nonce.empty() || how.nonce.size() > client::nonce_bytes_max))
    return usage(std::format("{}: a nonce has 1 to 64 bytes", command));
  if (const auto usable = check_receipt_file(how.receipt_file); !usable)
    return usage(std::format("{}: cannot write the receipt to {}: {}", command, shown(how.receipt_file),
                             usable.error().message()));
  return how;
}

coro::task<client::call_result> send(command_context* s, kv::command c, const sending* how) {
  if (how->receipt_file.empty()) co_return co_await send(s, std::move(c), how->retry);
  std::string receipt;
  client::call_result answer =
      co_await client::call_with_receipt(&s->client, &s->entropy, &c, how->nonce, s->deadline(), &receipt);
  if (!answer) co_return answer;
  const auto saved = save_receipt(how->receipt_file, receipt, s->entropy);
  if (saved) co_return answer;
  co_return client::call_error(
      wire::request_errc::unknown, {},
      std::format("the request was executed, but its receipt is lost: {}", saved.error().message()));
}

} // namespace quorumd::cli
