#pragma once

#include "daemon/archive/failure.hpp"

#include <array>
#include <vector>

namespace quorumd::archive {

/// A public or secret X25519 key of `age`.
using age_key = std::array<unsigned char, 32>;
using age_keys = std::vector<age_key>;

/// Each text is a public key, `age1…`, or a file with one on each line.
[[nodiscard]] result<age_keys> read_recipients(std::span<const std::string> texts);
/// Reads files of age-keygen.
[[nodiscard]] result<age_keys> read_identities(std::span<const std::string> paths);
/// A public key as `age1…`.
[[nodiscard]] std::string recipient_text(const age_key& key);

} // namespace quorumd::archive
