#include "daemon/protocol/keyspaces.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/protocol/field_codec.hpp"
#include "daemon/protocol/schema/client.capnp.h"

#include <algorithm>

namespace quorumd::client {

std::string objection_to_selecting(std::string_view name) {
  const auto is_allowed = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-'; };
  if (name.empty() || name.size() > keyspace_name_max)
    return "the name of a keyspace has 1 to " + std::to_string(keyspace_name_max) + " characters";
  if (!std::ranges::all_of(name, is_allowed))
    return "the name of a keyspace has only lower-case letters, digits and hyphens";
  if (name.front() == '-' || name.back() == '-') return "the name of a keyspace begins and ends with a letter or digit";
  return {};
}

std::string objection_to_keyspace_name(std::string_view name) {
  if (name == default_keyspace) return "the keyspace 'default' always exists; choose another name";
  return objection_to_selecting(name);
}

std::string objection_to(const keyspace_settings& s) {
  const auto is_control = [](unsigned char c) { return c < 0x20 || c == 0x7f; };
  if (s.quota_bytes < keyspace_quota_least)
    return "the quota of a keyspace is at least " + std::to_string(keyspace_quota_least >> 20) + " MiB";
  if (s.certificates.size() > keyspace_certificates_max)
    return "a keyspace lists at most " + std::to_string(keyspace_certificates_max) + " certificates";
  for (const std::string& name : s.certificates) {
    if (name.empty() || name.size() > keyspace_certificate_bytes_max)
      return "the name of a certificate has 1 to " + std::to_string(keyspace_certificate_bytes_max) + " bytes";
    if (std::ranges::any_of(name, is_control)) return "the name of a certificate has no control characters";
    if (std::ranges::count(s.certificates, name) > 1) return "the certificate '" + name + "' is listed twice";
  }
  return {};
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
