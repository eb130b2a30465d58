// The names in a certificate in DER: none has a zero byte, with which it could pass for another name.
#include "consensus/types/invariant.hpp"
#include "wire/tls/context.hpp"
#include "wire/tls/openssl.hpp"

#include <algorithm>

using namespace quorumd;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const tls::certificate_ptr parsed(d2i_X509(nullptr, &data, static_cast<long>(size)));
  ERR_clear_error();
  if (!parsed) return 0;
  for (const auto user : {tls::user_name::common_name, tls::user_name::alternative_name}) {
    const coro::certificate c = tls::describe(parsed.get(), user);
    std::string all = c.user + c.common_name;
    for (const std::string& name : c.names) all += name;
    QUORUMD_INVARIANT(!all.contains('\0') && std::ranges::count(c.names, "") == 0, "names are whole");
  }
  return 0;
}
