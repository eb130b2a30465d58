#include "daemon/cli/framework/access/encryption.hpp"

#include "config/exit_codes.hpp"
#include "daemon/archive/packing/age_text.hpp"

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

/// Empty if the file cannot be read. Its next reader reports that.
std::string beginning_of(storage::file& f) {
  std::string bytes(archive::armor_probe_bytes, '\0');
  const auto got = f.read(0, std::as_writable_bytes(std::span(bytes)));
  bytes.resize(got ? *got : 0);
  return bytes;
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
  const bool is_misuse = f.is == kind::usage || f.is == kind::policy;
  return {f.is == kind::damaged   ? code::corruption
          : is_misuse             ? code::usage
          : f.is == kind::version ? code::version
                                  : code::unavailable,
          f.text};
}

bool is_encrypted(storage::file& f) {
  const std::string bytes = beginning_of(f);
  return bytes.starts_with(archive::age_magic) || archive::has_armor(bytes);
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
  const archive::byte_sink decrypt = [&](std::string_view bytes) { return age.add(bytes); };
  archive::result<> copied;
  if (archive::has_armor(beginning_of(from))) {
    archive::armor_decoder armor(decrypt);
    copied = read_in_pieces(from, [&](std::string_view text) { return armor.add(text); });
    if (copied) copied = armor.finish();
  } else {
    copied = read_in_pieces(from, decrypt);
  }
  return copied ? age.finish() : copied;
}

} // namespace quorumd::cli
