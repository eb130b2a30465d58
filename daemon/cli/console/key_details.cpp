#include "daemon/cli/console/key_details.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/time_text.hpp"
#include "daemon/client/key_versions.hpp"
#include "wire/uri/uri.hpp"

#include <utility>

namespace quorumd::cli {
namespace {

/// The versions in one answer.
constexpr std::size_t versions_max = 20;
constexpr std::size_t preview_bytes = 120;
constexpr std::string_view zero_key("\0", 1); // as a key the lowest one, as a range_end the end of all keys

coro::task<client::call_result> read_one(command_context* s, std::string key, revision at, bool stale) {
  client::client_body body = client::range_read{.request = {.key = key, .revision = at}, .serializable = stale};
  client::call_result answer = co_await s->call(std::move(body));
  co_return answer;
}

void append_version(json_writer& w, const kv::key_value_view& v) {
  w.number("created", v.create_revision.value()).number("modified", v.mod_revision.value());
  w.number("version", v.version).number("bytes", v.value.size());
}

/// Asks the leader how long the lease lasts. Without a leader, only the id is known.
coro::task<void> append_lease(command_context* s, json_writer* w, lease_id id) {
  w->key("lease");
  if (!id) {
    w->null();
    co_return;
  }
  w->begin_object().text("id", hex64(id.value()));
  client::client_body body = kv::command(kv::lease_question{.what = kv::lease_question::kind::time, .id = id});
  const client::call_result answer = co_await s->call(std::move(body), client::client::repeat::idempotent);
  const auto* a = reply_of<kv::lease_answer>(answer);
  if (a != nullptr && a->ttl_s >= 0)
    w->number("left_s", static_cast<std::uint64_t>(a->ttl_s))
        .number("granted_s", static_cast<std::uint64_t>(a->granted_ttl_s));
  w->end_object();
}

} // namespace

void append_key(json_writer& w, std::string_view key, std::string_view shown_part) {
  w.text("name", escaped_text(shown_part)).text("id", uri::encoded(key));
}

coro::task<json_result> describe_key(command_context* s, std::string key, revision at, bool stale) {
  const client::call_result answer = co_await read_one(s, key, at, stale);
  const auto* found = body_of<kv::range_reply>(answer);
  if (found == nullptr) co_return failure_of(*s, answer);
  json_writer w;
  w.begin_object();
  append_key(w, key, key);
  w.number("revision", found->revision.value()).boolean("stale", stale);
  w.boolean("found", !found->kvs.empty());
  if (!found->kvs.empty()) {
    const kv::key_value_view& v = found->kvs.front();
    append_version(w, v);
    w.bytes("value", v.value);
    if (at) // the remaining time has no history
      w.key("lease").null();
    else
      co_await append_lease(s, &w, v.lease);
  }
  co_return w.end_object().take();
}

coro::task<json_result> describe_history(command_context* s, std::string key, revision before, bool stale) {
  json_writer w;
  w.begin_object().key("versions").begin_array();
  std::string_view ended = before == revision(1) ? "created" : "";
  for (std::size_t n = 0; n < versions_max && ended.empty();) {
    const client::call_result answer =
        co_await client::read_versions(s, key, before ? before.prev() : revision(), versions_max - n, stale);
    if (answer.has_error()) co_return answer.error();
    const kv::range_reply& page = *body_of<kv::range_reply>(answer);
    for (const kv::key_value_view& v : page.kvs) {
      w.begin_object();
      append_version(w, v);
      w.text_or_null("time", span_text(page.history->times.of(v.mod_revision)));
      w.text("preview", escaped_text(v.value.text().substr(0, preview_bytes)))
          .boolean("cut", v.value.size() > preview_bytes)
          .end_object();
      before = v.mod_revision;
    }
    n += page.kvs.size();
    if (page.kvs.empty())
      ended = page.history->compacted ? "compacted" : "created";
    else if (!page.more)
      ended = page.kvs.back().version == 1 ? "created" : "compacted";
  }
  w.end_array().key("next");
  if (ended.empty())
    w.number(before.value()).key("end").null();
  else
    w.null().text("end", ended);
  co_return w.end_object().take();
}

coro::task<json_result> describe_watchers(fleet* f, std::string key) {
  auto answers = co_await f->ask_each(client::watchers_request{key});
  if (answers.has_error()) co_return answers.error();
  json_writer w;
  w.begin_object().key("members").begin_array();
  for (const member_answer& m : *answers) {
    w.begin_object().text("member", m.name);
    const auto* found = body_of<client::watchers_reply>(m.answer);
    if (found == nullptr) {
      w.text("error", m.answer.has_error() ? m.answer.error().message() : "it answered another question");
      w.end_object();
      continue;
    }
    w.key("watches").begin_array();
    for (const kv::watched_range& r : found->ranges) {
      const bool all = r.key == zero_key && r.range_end == zero_key;
      const bool prefix = !r.range_end.empty() && kv::prefix_end(r.key) == r.range_end;
      const std::string end = escaped_text(r.range_end);
      w.begin_object();
      append_key(w, r.key, r.key);
      w.text("kind", r.range_end.empty() ? "key" : all ? "all" : prefix ? "prefix" : "range").text("end", end);
      w.number("count", r.watches).key("clients").begin_array();
      for (const std::string_view client : r.clients) w.text(client);
      w.end_array().end_object();
    }
    w.end_array().boolean("more", found->more).end_object();
  }
  co_return w.end_array().end_object().take();
}

} // namespace quorumd::cli
