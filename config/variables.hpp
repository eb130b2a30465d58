#pragma once

#include "config/config.hpp"
#include "config/table.hpp"

#include <string>
#include <string_view>

namespace quorumd::config {

/// Returns `QUORUMD_LISTEN_CLIENT` for `listen.client`.
[[nodiscard]] std::string variable_of(std::string_view path);
/// Returns `listen.client` for `QUORUMD_LISTEN_CLIENT`, even if there is no such key.
[[nodiscard]] std::string path_of_variable(std::string_view name);
/// The key of the variable, or nullptr.
[[nodiscard]] const key_spec* key_of_variable(std::string_view name);
/// The value without spaces, line ends and quotes around it. `docker run --env-file` leaves those of its file there.
[[nodiscard]] std::string_view variable_value(std::string_view text);
/// Whether a variable has the form of a key, `QUORUMD_A_B`, and belongs neither to Kubernetes nor to the command line.
[[nodiscard]] bool names_a_key(std::string_view name);

/// Like explain(), for a text.
[[nodiscard]] result<std::vector<value_origin>> explain_text(std::string_view text, const std::string& name,
                                                             overrides set, environment env,
                                                             std::uint64_t container_bytes = 0);

} // namespace quorumd::config
