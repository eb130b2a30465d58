#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/keys/kv_output.hpp"
#include "daemon/cli/keys/lease_name.hpp"
#include "daemon/cli/keys/receipt_option.hpp"

#include <chrono>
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
  std::chrono::seconds ttl{0}; ///< 0: no limit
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

/// Ends the lease of the key's previous version, unless other keys use it. If this fails, the lease expires by itself.
coro::task<void> end_replaced(command_context* s, lease_id old) {
  client::client_body body =
      kv::command(kv::lease_question{.what = kv::lease_question::kind::time, .id = old, .keys = true});
  const client::call_result answer = co_await s->call(std::move(body), client::client::repeat::idempotent);
  const auto* lease = reply_of<kv::lease_answer>(answer);
  if (lease == nullptr || lease->ttl_s < 0 || !lease->keys.empty()) co_return;
  const client::call_result revoked = co_await send(s, kv::revoke_lease{old}, again::no);
}

coro::task<int> put(command_context* s, put_options* o) {
  const bool own_lease = o->ttl.count() != 0;
  if (own_lease)
    if (const auto failed = co_await grant_own(s, o)) co_return *failed;
  kv::command command =
      kv::put{.key = o->key, .value = o->value, .lease = o->lease, .prev_kv = o->prev_kv || own_lease};
  const client::call_result answer = co_await send(s, std::move(command), &o->sent);
  const auto* done = body_of<kv::reply>(answer);
  const auto* was = reply_of<kv::put_reply>(answer);
  if (was == nullptr) co_return complain(failure_of(*s, answer));
  if (own_lease && was->prev && was->prev->lease) co_await end_replaced(s, was->prev->lease);
  std::string out;
  if (s->json) {
    json_writer w(out);
    w.begin_object().number("revision", done->revision.value());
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
    if (piece->empty()) return value;
    value += *piece;
  }
  return error(config::exit_code::unavailable, "put: the value is too large: no request may have more than " +
                                                   grouped(kv::widest_limits.bytes) + " bytes. Nothing was changed");
}

int run_put(const invocation& in) {
  const auto sent = sending_of(in);
  if (sent.has_error()) return complain(sent.error());
  put_options o{in.argument(0), in.argument(1), in.has("prev-kv"), in.has("hex") ? spelling::hex : spelling::escaped,
                *sent};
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
  if (o.value == "-") {
    auto input = read_value();
    if (input.has_error()) return complain(input.error());
    o.value = std::move(*input);
  }
  return run_client(in, [&](command_context& s) { return put(&s, &o); });
}

} // namespace

command_spec put_command() {
  return {.name = "put",
          .summary = "set a key",
          .arguments = {{"KEY"}, {"VALUE"}},
          .options = with_receipt_options(
              {{"prev-kv", "", option_kind::flag, "also print the replaced pair as key<TAB>value"},
               {"hex", "", option_kind::flag, "print every byte of it as \\xHH"},
               {"ttl", "30s", option_kind::duration, "delete the key after this time, unless it is put again"},
               {"lease", "ID", option_kind::text, "delete the key when this lease ends"},
               retry_option()}),
          .details =
              "Prints OK when the put is durable on a majority of members, or its revision as JSON. With '-' as\n"
              "VALUE, it reads the value from standard input, byte for byte.",
          .examples = {"quorumd put greeting hello", "quorumd put logo - < logo.png", "quorumd put -- -dashed-key -5",
                       "quorumd put worker/7 busy --ttl 30s", "quorumd put greeting hi --prev-kv",
                       "quorumd put ticket 7 --retry --timeout 30s"},
          .run = run_put};
}

} // namespace quorumd::cli
