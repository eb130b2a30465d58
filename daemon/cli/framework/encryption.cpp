#include "daemon/cli/framework/encryption.hpp"

#include "config/exit_codes.hpp"

namespace quorumd::cli {

namespace {

archive::result<> read_in_pieces(storage::file& from, const archive::byte_sink& to) {
  std::string piece(std::size_t{1} << 20, '\0');
  for (std::uint64_t at = 0;; at += piece.size()) {
    const auto got = from.read(at, std::as_writable_bytes(std::span(piece)));
    if (!got) return archive::failure::of(got.error());
    if (auto taken = to({piece.data(), *got}); !taken || *got < piece.size()) return taken;
  }
}

} // namespace

option_spec identity_option() {
  return {"identity", "FILE", option_kind::text, "decrypt with a secret key in this file of age-keygen", true};
}

option_spec encrypt_option() {
  return {"encrypt-to", "KEY", option_kind::text, "encrypt to this public key of age, or to those in this file", true};
}

error error_of(const archive::failure& f) {
  namespace code = config::exit_code;
  using kind = archive::failure::kind;
  return {f.is == kind::damaged   ? code::corruption
          : f.is == kind::usage   ? code::usage
          : f.is == kind::version ? code::version
                                  : code::unavailable,
          f.text};
}

bool is_encrypted(storage::file& f) {
  std::string head(archive::age_magic.size(), '\0');
  return storage::read_exactly(f, 0, std::as_writable_bytes(std::span(head))) && head == archive::age_magic;
}

archive::result<> encrypt_file(storage::file& from, const archive::age_keys& recipients, const archive::byte_sink& to) {
  std::string out;
  archive::age_encryptor age(recipients, out);
  const auto copied = read_in_pieces(from, [&](std::string_view bytes) {
    age.add(bytes);
    return to(std::exchange(out, {}));
  });
  age.finish();
  return copied ? to(out) : copied;
}

archive::result<> decrypt_file(storage::file& from, const archive::age_keys& identities, storage::file& to) {
  std::uint64_t size = 0;
  archive::age_decryptor age(identities, [&](std::string_view bytes) {
    return archive::checked(to.write(std::exchange(size, size + bytes.size()), archive::bytes_in(bytes)));
  });
  const auto copied = read_in_pieces(from, [&](std::string_view bytes) { return age.add(bytes); });
  return copied ? age.finish() : copied;
}

} // namespace quorumd::cli
