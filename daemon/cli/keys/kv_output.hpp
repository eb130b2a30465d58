#pragma once

#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/kv/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace quorumd::cli {

/// How keys and values are written in a line.
enum class spelling : std::uint8_t {
  escaped, ///< \t \n \\ \xHH where necessary
  hex,     ///< every byte as \xHH, like etcdctl's --hex
};

enum class shown_part : std::uint8_t { both, key, value };

void append_spelled(std::string& out, spelling how, std::string_view bytes);

/// Appends a value byte for byte. Adds a line end to text that has none.
void append_single_value(std::string& out, spelling how, std::string_view value);

/// Appends key<TAB>value, or one of the two, and a line end.
void append_line(std::string& out, spelling how, shown_part part, const kv::key_value_view& v);

/// Appends an object with key, value, create_revision, mod_revision and version.
void append_json(json_writer& w, shown_part part, const kv::key_value_view& v);

} // namespace quorumd::cli
