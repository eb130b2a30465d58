#include "wire/tls/server_name.hpp"

#include "wire/tls/openssl.hpp"

#include <cstddef>

namespace quorumd::tls {
namespace {

/// RFC 6066, 3: the list's length, the type and the name's length come before the only name. OpenSSL checks them later.
constexpr std::size_t server_name_offset = 5;

int server_name_slot() {
  static const int slot = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return slot;
}

int note_server_name(SSL* connection, int*, void*) {
  auto* const into = static_cast<std::string*>(SSL_get_ex_data(connection, server_name_slot()));
  const unsigned char* bytes = nullptr;
  std::size_t size = 0;
  if (into != nullptr && SSL_client_hello_get0_ext(connection, TLSEXT_TYPE_server_name, &bytes, &size) == 1 &&
      size > server_name_offset)
    into->assign(reinterpret_cast<const char*>(bytes) + server_name_offset, size - server_name_offset);
  return SSL_CLIENT_HELLO_SUCCESS;
}

} // namespace

void read_server_names(SSL_CTX* context) {
  SSL_CTX_set_client_hello_cb(context, note_server_name, nullptr);
}

void keep_server_name(SSL* connection, std::string* into) {
  SSL_set_ex_data(connection, server_name_slot(), into);
}

} // namespace quorumd::tls
