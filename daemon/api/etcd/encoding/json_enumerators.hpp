#pragma once

#include <string>
#include <string_view>

namespace quorumd::api::etcd {

/// Finds an unknown enumerator name in a JSON object for a message of that type. protobuf takes such a name for the
/// first enumerator if it ignores unknown fields. Returns etcd's error text, or nothing.
[[nodiscard]] std::string unknown_enumerator(std::string_view message, std::string_view object);

} // namespace quorumd::api::etcd
