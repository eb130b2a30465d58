#pragma once

#include "daemon/node/requests/credentials.hpp"

#include <string>
#include <string_view>

namespace quorumd::api {

/// The state stores this instead of the token's letters.
[[nodiscard]] std::string token_digest(std::string_view letters);

/// Parses a token, `LETTERS.INDEX`, with or without `Bearer ` before it. Any other text is an unknown token.
[[nodiscard]] node::credentials_ref credentials_of_token(std::string_view text);

} // namespace quorumd::api
