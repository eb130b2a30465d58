#include "daemon/cli/cluster/statement_text.hpp"

#include "consensus/types/base64.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"

#include <absl/strings/str_replace.h>
#include <boost/json/parse.hpp>

#include <algorithm>
#include <cstddef>
#include <exception>
#include <format>
#include <initializer_list>

namespace quorumd::cli {
namespace {

using boost::json::array;
using boost::json::object;
using boost::json::value;

std::string quoted_bytes(const object& o, std::string_view name) {
  const value* const v = o.if_contains(name);
  return in_quotes(v != nullptr ? from_canonical_base64(v->as_string()).value() : "");
}

std::string number_in(const object& o, std::string_view name) {
  return o.contains(name) ? escaped_text(o.at(name).as_string()) : "0";
}

const array& list_in(const object& o, std::string_view name) {
  static const array none;
  return o.contains(name) ? o.at(name).as_array() : none;
}

/// All fields but those that the caller shows itself.
std::string other_fields(const object& o, std::initializer_list<std::string_view> shown) {
  std::string out;
  for (const auto& [name, v] : o)
    if (!std::ranges::contains(shown, std::string_view(name)))
      out += (out.empty() ? " (" : ", ") + escaped_text(name) + (v.is_bool() ? "" : " " + number_in(o, name));
  return out.empty() ? out : out + ")";
}

std::string keys_in(const object& o) {
  if (!o.contains("range_end")) return quoted_bytes(o, "key");
  const bool has_end = o.at("range_end") != "AA==";
  return std::format("the keys from {}{}", quoted_bytes(o, "key"),
                     has_end ? std::format(" to before {}", quoted_bytes(o, "range_end")) : " on");
}

std::string pair_in(const value& v, bool has_value = true) {
  const object& o = v.as_object();
  return quoted_bytes(o, "key") + (has_value ? " = " + quoted_bytes(o, "value") : "") +
         other_fields(o, {"key", "value"});
}

std::string compare_in(const object& c) {
  const value* const result = c.if_contains("result");
  const char* const relation = result == nullptr      ? " = "
                               : *result == "GREATER" ? " > "
                               : *result == "LESS"    ? " < "
                                                      : " != ";
  for (const char* const subject : {"version", "create_revision", "mod_revision", "lease"})
    if (c.contains(subject)) return subject + (std::format(" of {}", keys_in(c))) + relation + number_in(c, subject);
  return std::format("value of {}{}{}", keys_in(c), relation, quoted_bytes(c, "value"));
}

class statement_printer {
 public:
  void operation(const object& request, const object& reply) {
    if (const value* const r = request.if_contains("request_range"))
      range(r->as_object(), reply.at("response_range").as_object());
    else if (const value* const p = request.if_contains("request_put"))
      put(p->as_object(), reply.at("response_put").as_object());
    else if (const value* const d = request.if_contains("request_delete_range"))
      deletion(d->as_object(), reply.at("response_delete_range").as_object());
    else
      transaction(request.at("request_txn").as_object(), reply.at("response_txn").as_object());
  }
  [[nodiscard]] const std::string& text() const { return out_; }

 private:
  void line(const std::string& text) { out_ += std::string(2 * depth_, ' ') + text + "\n"; }

  void range(const object& r, const object& found) {
    const std::string count = number_in(found, "count");
    const std::string summary = r.contains("range_end") ? std::format("{} in the range", count)
                                : count == "0"          ? "absent"
                                                        : "present";
    line(std::format("get {}{}: {}", keys_in(r), other_fields(r, {"key", "range_end"}), summary));
    for (const value& v : list_in(found, "kvs")) line("  " + pair_in(v, !r.contains("keys_only")));
    if (found.contains("more")) line("  and others, beyond the limit");
  }
  void put(const object& p, const object& done) {
    line(std::format("put {}", pair_in(p, !p.contains("ignore_value"))));
    if (const value* const before = done.if_contains("prev_kv")) line(std::format("  replaced {}", pair_in(*before)));
  }
  void deletion(const object& d, const object& done) {
    line(std::format("del {}: {} deleted", keys_in(d), number_in(done, "deleted")));
    for (const value& v : list_in(done, "prev_kvs")) line("  " + pair_in(v));
  }
  void transaction(const object& t, const object& done) {
    const bool succeeded = done.contains("succeeded");
    line(succeeded ? "txn: SUCCESS" : "txn: FAILURE");
    ++depth_;
    for (const value& c : list_in(t, "compare")) line(std::format("if {}", compare_in(c.as_object())));
    const array& ran = list_in(t, succeeded ? "success" : "failure");
    for (std::size_t at = 0; at < ran.size(); ++at)
      operation(ran[at].as_object(), list_in(done, "responses").at(at).as_object());
    --depth_;
  }

  std::string out_;
  std::size_t depth_ = 0;
};

} // namespace

std::string in_quotes(std::string_view bytes) {
  return '"' + absl::StrReplaceAll(escaped_text(bytes), {{"\"", "\\x22"}}) + '"';
}

std::optional<std::string> statement_text(std::string_view statement) {
  try {
    boost::json::parse_options options;
    options.max_depth = 64;
    const value all = boost::json::parse(statement, {}, options);
    statement_printer printer;
    printer.operation(all.at("request").as_object(), all.at("reply").as_object());
    return printer.text();
  } catch (const std::exception&) {
    return std::nullopt;
  }
}

} // namespace quorumd::cli
