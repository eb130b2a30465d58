// The configuration file: any text gives a configuration or errors with positions.
#include "config/config.hpp"
#include "consensus/types/invariant.hpp"
#include "coro/text_file.hpp"
#include "tests/fuzz/input.hpp"

using namespace quorumd;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::input in(data, size);
  const auto text = coro::decode_text(in.text());
  if (!text) return 0;
  const auto parsed = config::parse(*text, "input");
  if (parsed.has_error()) QUORUMD_INVARIANT(!parsed.error().text().empty(), "a mistake has a message");
  return 0;
}
