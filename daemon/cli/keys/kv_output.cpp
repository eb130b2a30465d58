#include "daemon/cli/keys/kv_output.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"

namespace quorumd::cli {

void append_spelled(std::string& out, spelling how, std::string_view bytes) {
  if (how == spelling::hex)
    for (const char c : bytes) append_hex_escape(out, static_cast<std::uint8_t>(c));
  else
    append_escaped(out, bytes);
}

void append_single_value(std::string& out, spelling how, std::string_view value) {
  if (how == spelling::hex) {
    append_spelled(out, how, value);
    out += '\n';
    return;
  }
  out += value;
  if (is_utf8(value) && !value.contains('\0') && !value.ends_with('\n')) out += '\n';
}

void append_line(std::string& out, spelling how, shown_part part, const kv::key_value_view& v) {
  if (part != shown_part::value) append_spelled(out, how, v.key);
  if (part == shown_part::both) out += '\t';
  if (part != shown_part::key) append_spelled(out, how, v.value);
  out += '\n';
}

void append_json(json_writer& w, shown_part part, const kv::key_value_view& v) {
  w.begin_object();
  if (part != shown_part::value) w.bytes("key", v.key);
  if (part != shown_part::key) w.bytes("value", v.value);
  w.number("create_revision", v.create_revision.value()).number("mod_revision", v.mod_revision.value());
  w.number("version", v.version);
  if (v.lease) w.text("lease", hex64(v.lease.value()));
  w.end_object();
}

} // namespace quorumd::cli
