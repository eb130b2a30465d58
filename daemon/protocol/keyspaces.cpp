#include "daemon/protocol/keyspaces.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/protocol/field_codec.hpp"
#include "daemon/protocol/schema/client.capnp.h"

#include <algorithm>
#include <format>
#include <utility>

namespace quorumd::client {

std::string keyspace_flaw::message() const {
  switch (is) {
  case kind::reserved_name:
    return "the keyspace 'default' always exists; choose another name";
  case kind::name_length:
    return std::format("the name of a keyspace has 1 to {} characters", keyspace_name_max);
  case kind::name_characters:
    return "the name of a keyspace has only lower-case letters, digits and hyphens";
  case kind::name_ends:
    return "the name of a keyspace begins and ends with a letter or digit";
  case kind::small_quota:
    return std::format("the quota of a keyspace is at least {} MiB", keyspace_quota_least >> 20);
  case kind::many_certificates:
    return std::format("a keyspace lists at most {} certificates", keyspace_certificates_max);
  case kind::certificate_length:
    return std::format("the name of a certificate has 1 to {} bytes", keyspace_certificate_bytes_max);
  case kind::certificate_characters:
    return "the name of a certificate has no control characters";
  case kind::repeated_certificate:
    return std::format("the certificate '{}' is listed twice", certificate);
  }
  std::unreachable();
}

std::optional<keyspace_flaw> objection_to_selecting(std::string_view name) {
  using enum keyspace_flaw::kind;
  const auto is_allowed = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-'; };
  if (name.empty() || name.size() > keyspace_name_max) return keyspace_flaw{name_length};
  if (!std::ranges::all_of(name, is_allowed)) return keyspace_flaw{name_characters};
  if (name.front() == '-' || name.back() == '-') return keyspace_flaw{name_ends};
  return std::nullopt;
}

std::optional<keyspace_flaw> objection_to_keyspace_name(std::string_view name) {
  return name == default_keyspace ? keyspace_flaw{keyspace_flaw::kind::reserved_name} : objection_to_selecting(name);
}

std::optional<keyspace_flaw> objection_to(const keyspace_settings& s) {
  using enum keyspace_flaw::kind;
  const auto is_control = [](unsigned char c) { return c < 0x20 || c == 0x7f; };
  if (s.quota_bytes < keyspace_quota_least) return keyspace_flaw{small_quota};
  if (s.certificates.size() > keyspace_certificates_max) return keyspace_flaw{many_certificates};
  for (const std::string& name : s.certificates) {
    if (name.empty() || name.size() > keyspace_certificate_bytes_max) return keyspace_flaw{certificate_length};
    if (std::ranges::any_of(name, is_control)) return keyspace_flaw{certificate_characters};
    if (std::ranges::count(s.certificates, name) > 1) return keyspace_flaw{repeated_certificate, name};
  }
  return std::nullopt;
}

std::string greeting_for_keyspace(std::string_view name) {
  if (name.empty() || name == default_keyspace) return {};
  QUORUMD_INVARIANT(name.size() <= keyspace_name_max, "the caller has checked the name of the keyspace");
  return std::string(keyspace_greeting) + static_cast<char>(name.size()) + std::string(name);
}

std::string encode_keyspace(const keyspace_record& r) {
  const std::vector<std::byte> bytes = encode_root<schema::KeyspaceRecord>(r);
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

wire::decoded<keyspace_record> decode_keyspace(std::string_view bytes) {
  std::vector<std::uint64_t> aligned(wire::detail::data_words(bytes.size()));
  std::ranges::copy(bytes, reinterpret_cast<char*>(aligned.data()));
  return decode_root<schema::KeyspaceRecord, keyspace_record>(std::as_bytes(std::span(aligned)).first(bytes.size()));
}

} // namespace quorumd::client
