#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/keys/conditional_put.hpp"
#include "daemon/cli/keys/kv_output.hpp"
#include "daemon/cli/keys/lease_name.hpp"
#include "daemon/cli/keys/receipt_option.hpp"

#include <unistd.h>

#include <chrono>
#include <format>
#include <optional>
#include <utility>

namespace quorumd::cli {
namespace {

struct put_options {
  std::string key;
  std::string value;
  bool prev_kv = false;
  spelling how = spelling::escaped;
  sending sent;
  lease_id lease{};
  std::chrono::seconds ttl{0};        ///< 0: no limit
  std::optional<revision> expected{}; ///< see conditional_put()
};

/// Grants a lease for this key alone. Returns the exit code if that fails.
coro::task<std::optional<int>> grant_own(command_context* s, put_options* o) {
  const client::call_result answer = co_await send(s, kv::grant_lease{.id = {}, .ttl_s = o->ttl.count()}, again::no);
  const auto* lease = reply_of<kv::grant_lease_reply>(answer);
  if (lease == nullptr) co_return complain(failure_of(*s, answer));
  o->lease = lease->id;
  s->client.remember_owner();
  co_return std::nullopt;
}

/// Ends a lease, unless keys use it. If this fails, the lease expires by itself.
coro::task<void> end_unused(command_context* s, lease_id old) {
  client::client_body body =
      kv::command(kv::lease_question{.what = kv::lease_question::kind::time, .id = old, .keys = true});
  const client::call_result answer = co_await s->call(std::move(body), client::client::repeat::idempotent);
  const auto* lease = reply_of<kv::lease_answer>(answer);
  if (lease == nullptr || lease->ttl_s < 0 || !lease->keys.empty()) co_return;
  const client::call_result revoked = co_await send(s, kv::revoke_lease{old}, again::no);
}

int complain_of_condition(const command_context& s, const put_options& o, revision now, revision found) {
  if (!s.json) return complain(error(config::exit_code::absent, unmet_condition(o.key, *o.expected, found)));
  json_writer w;
  w.begin_object().number("revision", now.value()).boolean("succeeded", false).number("mod_revision", found.value());
  const int code = print(w.end_object().line());
  return code == config::exit_code::ok ? config::exit_code::absent : code;
}

coro::task<int> put(command_context* s, put_options* o) {
  const bool own_lease = o->ttl.count() != 0;
  if (own_lease)
    if (const auto failed = co_await grant_own(s, o)) co_return *failed;
  const kv::put plain{.key = o->key, .value = o->value, .lease = o->lease, .prev_kv = o->prev_kv || own_lease};
  kv::command command = o->expected ? conditional_put(plain, *o->expected) : kv::command(plain);
  const client::call_result answer = co_await send(s, std::move(command), &o->sent);
  const auto* done = body_of<kv::reply>(answer);
  if (const std::optional<revision> found = revision_in_conflict(answer)) {
    if (own_lease) co_await end_unused(s, o->lease);
    co_return complain_of_condition(*s, *o, done->revision, *found);
  }
  const kv::put_reply* const was = put_reply_in(answer);
  if (was == nullptr) co_return complain(failure_of(*s, answer));
  if (own_lease && was->prev && was->prev->lease) co_await end_unused(s, was->prev->lease);
  std::string out;
  if (s->json) {
    json_writer w(out);
    w.begin_object().number("revision", done->revision.value());
    if (o->expected) w.boolean("succeeded", true);
    if (was->prev && o->prev_kv) append_json(w.key("prev_kv"), shown_part::both, *was->prev);
    w.end_object();
    out += '\n';
  } else {
    out = "OK\n";
    if (was->prev && o->prev_kv) append_line(out, o->how, shown_part::both, *was->prev);
  }
  co_return print(out);
}

/// Stops at a size that no cluster accepts, with the exit code of a cluster's refusal.
result<std::string> read_value() {
  std::string value;
  while (value.size() <= kv::widest_limits.bytes) {
    const auto piece = read_input_piece();
    if (piece.has_error()) return piece.error();
    if (piece->empty()) {
      read_from_terminal(); // a password may still be needed
      return value;
    }
    value += *piece;
  }
  return error(config::exit_code::unavailable,
               std::format("put: the value is too large: no request may have more than {} bytes. Nothing was changed",
                           grouped(kv::widest_limits.bytes)));
}

/// VALUE, or standard input. As in etcdctl, a missing VALUE is no empty one, because an unset variable causes it too.
result<std::string> value_to_put(const invocation& in) {
  if (in.argument_count() == 2) return in.argument(1) == "-" ? read_value() : in.argument(1);
  result<std::string> piped = ::isatty(STDIN_FILENO) == 1 ? std::string() : read_value();
  if (piped.has_error() || !piped->empty()) return piped;
  return usage("put: VALUE is missing. Give it as an argument or through a pipe (see 'quorumd help put')");
}

int run_put(const invocation& in) {
  const auto sent = sending_of(in);
  if (sent.has_error()) return complain(sent.error());
  put_options o{in.argument(0), {}, in.has("prev-kv"), in.has("hex") ? spelling::hex : spelling::escaped, *sent};
  if (o.key.empty()) return complain(usage("put: the key is empty"));
  if (in.has("ttl") && in.has("lease"))
    return complain(usage("put: --ttl creates its own lease. Use either --ttl or --lease"));
  if (in.has("ttl")) o.ttl = std::chrono::ceil<std::chrono::seconds>(in.duration("ttl", {}));
  if (in.has("lease")) {
    const auto lease = lease_named(in.text("lease"));
    if (lease.has_error()) return complain(lease.error());
    o.lease = *lease;
  }
  if (in.has("hex") && (!o.prev_kv || in.json()))
    return complain(usage("put: --hex only works with --prev-kv and text output"));
  if (in.has("if-absent") && in.has("if-revision"))
    return complain(usage("put: use either --if-absent or --if-revision"));
  if (in.has("if-absent") || in.has("if-revision")) o.expected = revision(in.count("if-revision"));
  if (in.count("if-revision") > INT64_MAX) return complain(usage("put: --if-revision is larger than any revision"));
  auto value = value_to_put(in);
  if (value.has_error()) return complain(value.error());
  o.value = std::move(*value);
  return run_client(in, [&](command_context& s) { return put(&s, &o); });
}

} // namespace

command_spec put_command() {
  return {
      .name = "put",
      .summary = "set a key",
      .arguments = {{.name = "KEY", .names = name_kind::key}, {.name = "VALUE", .optional = true}},
      .options = with_receipt_options(
          {{"prev-kv", "", option_kind::flag, "also print the replaced pair as key<TAB>value"},
           {"hex", "", option_kind::flag, "print every byte of it as \\xHH"},
           {"ttl", "30s", option_kind::duration, "delete the key after this time, unless it is put again"},
           {"lease", "ID", option_kind::text, "delete the key when this lease ends"},
           {"if-absent", "", option_kind::flag, "put only if the key does not exist"},
           {"if-revision", "R", option_kind::count, "put only if the key was last changed at R; 0: if it is absent"},
           retry_option()}),
      .details =
          "Prints OK when the put is durable on a majority of members, or its revision as JSON. Without VALUE,\n"
          "or with '-', it reads the value from standard input, byte for byte. Only '-' accepts empty input.\n"
          "\n"
          "If the condition of --if-absent or --if-revision does not hold, nothing changes, and the exit code is\n"
          "1. R is the mod_revision that 'get KEY -w json' prints, or the revision of the last put.",
      .examples = {"quorumd put greeting hello", "quorumd put logo < logo.png", "quorumd put owner ann --if-absent",
                   "quorumd put owner bob --if-revision 42", "quorumd put -- -dashed-key -5",
                   "quorumd put worker/7 busy --ttl 30s", "quorumd put greeting hi --prev-kv",
                   "quorumd put ticket 7 --retry --timeout 30s"},
      .run = run_put};
}

} // namespace quorumd::cli
