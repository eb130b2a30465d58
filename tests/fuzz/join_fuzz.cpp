// A new member's token, and a member's answer to it: only the sealed bytes themselves open.
#include "consensus/types/invariant.hpp"
#include "daemon/server/join_token.hpp"
#include "tests/fuzz/input.hpp"
#include "wire/tls/invitation.hpp"

using namespace quorumd;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(fuzz::input(data, size).text());
  if (const auto token = daemon::join_token::parse(text.substr(0, text.find('\n'))))
    QUORUMD_INVARIANT(config::single_node("/data", daemon::invited_files("/data").settings(token->terms)).has_value(),
                      "a token gives valid settings");
  const std::string sealed = tls::seal({"n4", "authorities", {"certificate", "key"}}, text);
  QUORUMD_INVARIANT(tls::unseal(sealed, text).value().own.key == "key", "the secret opens its invitation");
  QUORUMD_INVARIANT(!tls::unseal(sealed, tls::invitation_proof(text)), "the proof opens nothing");
  std::string changed = sealed;
  changed.resize(size);
  for (std::size_t i = 0; i < size; ++i) changed[i] ^= text[i];
  QUORUMD_INVARIANT(changed == sealed || !tls::unseal(changed, text), "a changed answer is refused");
  return 0;
}
