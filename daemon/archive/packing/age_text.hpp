#pragma once

#include "daemon/archive/failure.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace quorumd::archive {

/// The text in files of `age`: the header's syntax, and the armor. Both are read as strictly as c2sp.org/age demands.

inline constexpr std::string_view age_magic = "age-encryption.org/v1\n";

/// The file's key, wrapped for one recipient.
struct age_stanza {
  std::vector<std::string> arguments; ///< the first one is the recipient's type
  std::string body{};
};

/// Takes the lines between the version and the MAC, with their line feeds. Nothing if they are malformed.
[[nodiscard]] std::optional<std::vector<age_stanza>> parse_stanzas(std::string_view lines);

/// A file's first bytes show whether it has armor. This many are enough.
inline constexpr std::size_t armor_probe_bytes = 1024;
/// Whether the file is the text that `age --armor` writes.
[[nodiscard]] bool has_armor(std::string_view beginning);

/// Passes on the binary file in such a text.
class armor_decoder {
 public:
  explicit armor_decoder(byte_sink to)
      : sink_(std::move(to)) {}
  [[nodiscard]] result<> add(std::string_view text);
  [[nodiscard]] result<> finish();

 private:
  enum class place : std::uint8_t { before, within, after_short_line, after };

  [[nodiscard]] result<> take_line(std::string& out);

  const byte_sink sink_;
  place at_ = place::before;
  std::string line_;
};

} // namespace quorumd::archive
