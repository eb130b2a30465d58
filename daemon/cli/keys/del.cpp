#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/terminal/confirmation.hpp"
#include "daemon/cli/keys/key_range.hpp"
#include "daemon/cli/keys/kv_output.hpp"
#include "daemon/cli/keys/receipt_option.hpp"

#include <format>
#include <optional>
#include <utility>

namespace quorumd::cli {
namespace {

struct del_options {
  client::key_range range;
  bool prev_kv = false;
  spelling how = spelling::escaped;
  sending sent;
  bool asks = false;
};

/// Counts the keys that `del` would delete now.
coro::task<client::call_result> ask_count(command_context* s, const del_options* o) {
  client::client_body body = client::range_read{
      .request = {.key = o->range.key, .range_end = o->range.range_end, .count_only = true}, .serializable = false};
  co_return co_await s->call(std::move(body));
}

coro::task<int> count(command_context* s, const del_options* o) {
  const client::call_result answer = co_await ask_count(s, o);
  const auto* found = body_of<kv::range_reply>(answer);
  if (found == nullptr) co_return complain(failure_of(*s, answer));
  std::string out;
  if (s->json)
    json_writer(out)
        .begin_object()
        .number("revision", found->revision.value())
        .number("would_delete", found->count)
        .end_object();
  else
    out = std::to_string(found->count);
  const int code = print(out + "\n");
  const bool absent = o->range.single() && found->count == 0;
  co_return code == config::exit_code::ok&& absent ? config::exit_code::absent : code;
}

/// Returns the exit code if nothing is to be deleted.
coro::task<std::optional<int>> confirm_deletion(command_context* s, const del_options* o) {
  const client::call_result answer = co_await ask_count(s, o);
  const auto* found = body_of<kv::range_reply>(answer);
  if (found != nullptr && found->count == 0) co_return std::nullopt;
  // A user may have the right to delete keys, but not to count them.
  const std::string keys = found != nullptr ? counted(found->count, "key") : "all these keys";
  if (declines(std::format("KEY names nothing in particular, as after an empty variable. Delete {}?", keys)))
    co_return config::exit_code::absent;
  co_return std::nullopt;
}

coro::task<int> del(command_context* s, const del_options* o) {
  if (o->asks) {
    const std::optional<int> declined = co_await confirm_deletion(s, o);
    if (declined) co_return *declined;
  }
  kv::command command = kv::delete_range{.key = o->range.key, .range_end = o->range.range_end, .prev_kv = o->prev_kv};
  const client::call_result answer = co_await send(s, std::move(command), &o->sent);
  const auto* done = body_of<kv::reply>(answer);
  const auto* gone = reply_of<kv::delete_range_reply>(answer);
  if (gone == nullptr) co_return complain(failure_of(*s, answer));
  std::string out;
  if (s->json) {
    json_writer w(out);
    w.begin_object().number("revision", done->revision.value()).number("deleted", gone->deleted);
    if (o->prev_kv) {
      w.key("prev_kvs").begin_array();
      for (const auto& v : gone->prev) append_json(w, shown_part::both, v);
      w.end_array();
    }
    w.end_object();
    out += '\n';
  } else {
    out = std::format("{}\n", gone->deleted);
    for (const auto& v : gone->prev) append_line(out, o->how, shown_part::both, v);
  }
  const int code = print(out);
  const bool absent = o->range.single() && gone->deleted == 0;
  co_return code == config::exit_code::ok&& absent ? config::exit_code::absent : code;
}

int run_del(const invocation& in) {
  auto range = key_range_of(in);
  if (range.has_error()) return complain(range.error());
  const auto sent = sending_of(in);
  if (sent.has_error()) return complain(sent.error());
  const bool may_be_slip = is_unspecific_range(range->key, range->range_end);
  const del_options o{std::move(*range), in.has("prev-kv"), in.has("hex") ? spelling::hex : spelling::escaped, *sent,
                      may_be_slip && should_ask(in)};
  if (in.has("hex") && (!o.prev_kv || in.json()))
    return complain(usage("del: --hex only works with --prev-kv and text output"));
  if (in.has("dry-run") && (o.prev_kv || in.has("retry")))
    return complain(usage("del: --dry-run deletes nothing, and takes neither --prev-kv nor --retry"));
  return run_client(in, [&, dry = in.has("dry-run")](command_context& s) { return dry ? count(&s, &o) : del(&s, &o); });
}

} // namespace

command_spec del_command() {
  return {.name = "del",
          .summary = "delete a key or a range of keys",
          .arguments = {{.name = "KEY", .names = name_kind::key}},
          .options = with_range_options(with_receipt_options(
              {{"prev-kv", "", option_kind::flag, "also print the deleted pairs as key<TAB>value lines"},
               {"hex", "", option_kind::flag, "print every byte of them as \\xHH"},
               retry_option(),
               yes_option(),
               {"dry-run", "", option_kind::flag, "print how many keys it would delete, but delete none"}})),
          .details = "Prints the number of deleted keys. Exits with 1 if a single key did not exist. At a\n"
                     "terminal, it asks before it deletes a range whose KEY is empty or has only slashes.",
          .examples = {"quorumd del greeting", "quorumd del /users/ --prefix --dry-run", "quorumd del /users/ --prefix",
                       "quorumd del a --range-end n --prev-kv"},
          .run = run_del};
}

} // namespace quorumd::cli
