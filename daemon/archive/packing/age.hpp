#pragma once

#include "daemon/archive/packing/age_keys.hpp"

#include <cstdint>

namespace quorumd::archive {

/// Files in the format of `age`, version 1, with X25519 keys.

[[nodiscard]] std::string hmac_sha256(std::string_view key, std::string_view text);

class age_encryptor {
 public:
  /// Appends the file to `out`, which the caller may empty between calls.
  age_encryptor(const age_keys& recipients, std::string& out);
  void add(std::string_view bytes);
  void finish() { seal(true); }

 private:
  void seal(bool is_last);

  std::string& out_;
  std::string key_;
  std::string chunk_;
  std::uint64_t chunks_ = 0;
};

/// The sink gets only authentic bytes. They are complete once finish() has succeeded.
class age_decryptor {
 public:
  age_decryptor(age_keys identities, byte_sink to)
      : identities_(std::move(identities))
      , sink_(std::move(to)) {}
  [[nodiscard]] result<> add(std::string_view bytes);
  [[nodiscard]] result<> finish();

 private:
  [[nodiscard]] result<> read_header();
  [[nodiscard]] result<> open(std::string_view chunk, bool is_last);

  const age_keys identities_;
  const byte_sink sink_;
  std::string key_; ///< empty until the header is read
  std::string waiting_;
  std::uint64_t chunks_ = 0;
};

} // namespace quorumd::archive
