#pragma once

#include "consensus/types/base64.hpp"

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include <string>
#include <string_view>

/// The encodings that JWTs and their key sets share. Only for sources of this folder.
namespace quorumd::api {

/// Empty if the text is not base64url.
inline std::string from_base64url(std::string_view text) {
  return from_base64(text, base64_form::url).value_or("");
}

/// Empty if the member is absent, or is no text.
inline std::string text_member(const boost::json::object& o, std::string_view name) {
  const boost::json::value* v = o.if_contains(name);
  return v != nullptr && v->is_string() ? std::string(v->get_string()) : std::string();
}

} // namespace quorumd::api
