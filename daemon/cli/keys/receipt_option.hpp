#pragma once

#include "daemon/cli/framework/access/command_context.hpp"

#include <string>
#include <vector>

/// --receipt and --nonce, for the commands about keys.
namespace quorumd::cli {

/// How a command about keys is sent.
struct sending {
  again retry = again::no;
  std::string receipt_file{}; ///< empty: it needs no receipt
  std::string nonce{};        ///< empty: a random one
};

[[nodiscard]] std::vector<option_spec> with_receipt_options(std::vector<option_spec> others);
/// Also refuses a file that cannot be written, because a write cannot get its receipt later.
[[nodiscard]] result<sending> sending_of(const invocation& in);
/// As send(). If it has an answer, the receipt is in its file. The options must live until then.
[[nodiscard]] coro::task<client::call_result> send(command_context* s, kv::command c, const sending* how);

} // namespace quorumd::cli
