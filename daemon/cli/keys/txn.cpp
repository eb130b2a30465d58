#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/terminal/confirmation.hpp"
#include "daemon/cli/keys/kv_output.hpp"
#include "daemon/cli/keys/receipt_option.hpp"
#include "daemon/cli/keys/txn_text.hpp"

#include <unistd.h>

#include <algorithm>
#include <format>

namespace quorumd::cli {
namespace {

/// Prints a result like etcdctl: an empty line, then OK, the number of deleted keys, or keys and values in turn.
struct text_printer {
  std::string& out;
  bool hex = false;

  void line(std::string_view bytes) const {
    if (hex)
      append_spelled(out, spelling::hex, bytes);
    else
      out += bytes;
    out += '\n';
  }
  void pair(const kv::key_value_view& v) const {
    line(v.key);
    line(v.value);
  }
  void operator()(const kv::put_reply& p) const {
    out += "OK\n";
    if (p.prev) pair(*p.prev);
  }
  void operator()(const kv::delete_range_reply& d) const {
    out += std::format("{}\n", d.deleted);
    for (const auto& v : d.prev) pair(v);
  }
  void operator()(const kv::range_reply& r) const {
    if (r.kvs.empty() && r.count != 0) out += std::format("{}\n", r.count);
    for (const auto& v : r.kvs) pair(v);
  }
  void operator()(const kv::txn_reply& t) const {
    out += t.succeeded ? "SUCCESS\n" : "FAILURE\n";
    for (const auto& r : t.responses) {
      out += '\n';
      std::visit(*this, r.what);
    }
  }
};

struct json_printer {
  json_writer& w;

  void operator()(const kv::put_reply& p) const {
    w.begin_object().boolean("put", true);
    if (p.prev) append_json(w.key("prev_kv"), shown_part::both, *p.prev);
    w.end_object();
  }
  void operator()(const kv::delete_range_reply& d) const {
    w.begin_object().number("deleted", d.deleted);
    if (!d.prev.empty()) list("prev_kvs", d.prev);
    w.end_object();
  }
  void operator()(const kv::range_reply& r) const {
    w.begin_object().number("count", r.count).boolean("more", r.more);
    list("kvs", r.kvs);
    w.end_object();
  }
  void operator()(const kv::txn_reply& t) const {
    w.begin_object();
    members(t);
    w.end_object();
  }
  void members(const kv::txn_reply& t) const {
    w.boolean("succeeded", t.succeeded).key("responses").begin_array();
    for (const auto& r : t.responses) std::visit(*this, r.what);
    w.end_array();
  }
  void list(std::string_view name, const kv::key_values& kvs) const {
    w.key(name).begin_array();
    for (const auto& v : kvs) append_json(w, shown_part::both, v);
    w.end_array();
  }
};

coro::task<int> txn(command_context* s, const parsed_txn* t, const invocation* in, const sending* sent) {
  kv::command command = t->what;
  const client::call_result answer = co_await send(s, std::move(command), sent);
  const auto* done = body_of<kv::reply>(answer);
  const auto* ran = reply_of<kv::txn_reply>(answer);
  if (ran == nullptr) co_return complain(failure_of(*s, answer));
  std::string out;
  if (s->json) {
    json_writer w(out);
    w.begin_object().number("revision", done->revision.value());
    json_printer{w}.members(*ran);
    w.end_object();
    out += '\n';
  } else {
    text_printer{out, in->has("hex")}(*ran);
  }
  const int code = print(out);
  co_return code == config::exit_code::ok && !ran->succeeded && in->has("check") ? config::exit_code::absent : code;
}

bool deletes_unspecific_range(const kv::operation& o) {
  const auto* const d = std::get_if<kv::delete_range>(&o.what);
  return d != nullptr && is_unspecific_range(d->key, d->range_end);
}

int run_txn(const invocation& in) {
  if (in.has("hex") && in.json())
    return complain(usage("txn: --hex only works with text output. JSON has other bytes in key_base64 and "
                          "value_base64"));
  const auto sent = sending_of(in);
  if (sent.has_error()) return complain(sent.error());
  if (::isatty(STDIN_FILENO) == 1)
    remark("type compares, an empty line, operations, an empty line, operations otherwise; end with Ctrl-D");
  const auto parsed = read_txn(read_input_piece);
  if (parsed.has_error())
    return complain(error(parsed.error().exit_code(), std::format("txn: {}", parsed.error().message())));
  const bool may_be_slip = std::ranges::any_of(parsed->what.success, deletes_unspecific_range) ||
                           std::ranges::any_of(parsed->what.failure, deletes_unspecific_range);
  if (may_be_slip && should_ask(in) &&
      declines("A 'del' names nothing in particular, and may delete every key. Run the transaction?"))
    return config::exit_code::absent;
  read_from_terminal(); // a password may still be needed
  return run_client(in, [&](command_context& s) { return txn(&s, &*parsed, &in, &*sent); });
}

} // namespace

command_spec txn_command() {
  return {
      .name = "txn",
      .summary = "run operations atomically if conditions hold",
      .options = with_receipt_options({{"hex", "", option_kind::flag, "print every byte of keys and values as \\xHH"},
                                       {"check", "", option_kind::flag, "exit with 1 after FAILURE"},
                                       retry_option(),
                                       yes_option()}),
      .details =
          "Reads etcdctl's text form from standard input: lines of compares, an empty line, the operations to\n"
          "run if all compares hold, an empty line, the operations to run otherwise.\n"
          "  compares:   mod(\"k\") > \"0\"   create(\"k\") = \"0\"   version(\"k\") != \"3\"   value(\"k\") = \"x\"\n"
          "  operations: put K V [--prev-kv]\n"
          "              get K [RANGE_END] [--prefix] [--limit N] [--rev R] [--keys-only] [--count-only]\n"
          "              del K [RANGE_END] [--prefix] [--prev-kv]\n"
          "\n"
          "A word with spaces needs quotes. Double quotes allow the escapes \\t \\n \\r \\\" \\\\ \\xHH, single "
          "quotes\n"
          "none. Quotes inside a word are ordinary characters.\n"
          "\n"
          "Prints SUCCESS or FAILURE, then the result of each operation. At a terminal, it asks before it\n"
          "deletes a range whose K is empty or has only slashes.",
      .examples = {"printf 'create(\"lock\") = \"0\"\\n\\nput lock me\\n\\nget lock\\n' | quorumd txn",
                   "quorumd txn --check < swap.txn || echo not swapped"},
      .run = run_txn};
}

} // namespace quorumd::cli
