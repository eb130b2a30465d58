#include "daemon/cli/console/console_service.hpp"

#include "consensus/types/number.hpp"
#include "daemon/cli/console/key_details.hpp"
#include "daemon/cli/console/key_tree_view.hpp"
#include "daemon/cli/console/list_views.hpp"
#include "daemon/cli/console/page_files.hpp"
#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/cli/framework/views/link_rows.hpp"
#include "wire/uri/uri.hpp"

#include <algorithm>
#include <format>
#include <optional>
#include <utility>

namespace quorumd::cli {
namespace {

http_response plain(unsigned status, std::string_view text) {
  return {.status = status, .type = "text/plain; charset=utf-8", .body = std::string(text) + "\n"};
}

http_response as_json(std::string body, unsigned status = 200) {
  return {.status = status, .body = std::move(body)};
}

http_response refusal(unsigned status, std::string_view why) {
  return as_json(json_writer().begin_object().text("error", why).end_object().take(), status);
}

/// The error as the command line prints it.
http_response failure(const client::call_error& e) {
  const bool unknown = e.code() == wire::request_errc::unknown;
  return refusal(502, unknown ? std::format("{}. The change may have taken effect: look at the key", e.message())
                              : e.message());
}

http_response from(json_result r) {
  return r.has_error() ? failure(r.error()) : as_json(std::move(*r));
}

std::string_view last_part(std::string_view key, std::string_view prefix) {
  return key.substr(std::min(prefix.size(), key.size()));
}

/// The answer about leases or users; nothing for another path.
std::optional<coro::task<json_result>> ask_about_lists(command_context* s, const std::string& path,
                                                       const url_query& q) {
  using kind = kv::auth_question::kind;
  const std::string digits = q.text(path == "lease" ? "id" : "after").value_or("");
  const std::uint64_t id = parse_number(digits, 16).value_or(0); // no lease has the id 0
  if (path == "leases") return describe_leases(s, lease_id(id));
  if (path == "lease") return describe_lease(s, lease_id(id));
  if (path == "accounts") return describe_accounts(s);
  if (path != "user" && path != "role") return std::nullopt;
  return describe_account(s, path == "user" ? kind::user : kind::role, q.text("name").value_or(""));
}

/// Holds if the key is unchanged since the page read it. Revision 0 stands for an absent key.
kv::compare unchanged(std::string_view key, revision seen) {
  return {.key = key,
          .range_end = {},
          .target = kv::compare_target::mod,
          .relation = kv::compare_relation::equal,
          .number = static_cast<std::int64_t>(seen.value()),
          .value = {}};
}

/// The answer to a transaction with the condition unchanged().
http_response outcome_of(const client::call_result& answer, const command_context& s) {
  const auto* done = body_of<kv::reply>(answer);
  const auto* t = reply_of<kv::txn_reply>(answer);
  if (t == nullptr) return failure(failure_of(s, answer));
  if (!t->succeeded)
    return refusal(409, "The key was changed meanwhile, so nothing was written. Look at its value and try again");
  return as_json(json_writer().begin_object().number("revision", done->revision.value()).end_object().take());
}

} // namespace

console_service::console_service(command_context& s, command_context& bulk, fleet& f, const cluster_view& v,
                                 const gate& g, bool may_write)
    : session_(s)
    , bulk_(bulk)
    , fleet_(f)
    , view_(v)
    , gate_(g)
    , may_write_(may_write) {}

coro::task<http_response> console_service::answer(http_request r) {
  const gate::verdict v = gate_.judge(r);
  if (v.status == 308) {
    http_response moved = plain(v.status, v.why);
    moved.location = gate_.page_path();
    co_return moved;
  }
  if (v.status != 200) co_return plain(v.status, v.why);
  std::string path(v.path);
  const url_query query(v.query); // a view of `r`, which lives until the end
  if (path.starts_with("api/")) {
    path.erase(0, 4);
    if (r.method != "GET" && r.method != "POST") co_return plain(405, "only GET and POST are answered here");
    auto asked = r.method == "GET" ? read(std::move(path), query) : change(std::move(path), query, std::move(r.body));
    http_response answered = co_await std::move(asked);
    co_return answered;
  }
  if (path.empty()) path = "index.html";
  const auto files = page_files();
  const auto file = std::find_if(files.begin(), files.end(), [&](const page_file& f) { return f.name == path; });
  if (file == files.end()) co_return plain(404, "there is nothing here");
  if (r.method != "GET") co_return plain(405, "only GET is answered here");
  co_return http_response{.type = file->type, .body = std::string(file->text)};
}

coro::task<http_response> console_service::read(std::string path, url_query q) {
  const bool stale = !view_.has_leader();
  if (path == "cluster") {
    std::string out = view_.json(q.number("after").value_or(0));
    out.pop_back();
    co_return as_json(std::move(out) + ",\"write\":" + (may_write_ ? "true" : "false") + "}");
  }
  if (path == "tree") {
    http_response page = co_await read_tree(q.text("prefix").value_or(""), q.text("from").value_or(""));
    co_return page;
  }
  if (path == "search") {
    const std::string text = q.text("text").value_or("");
    if (text.empty()) co_return refusal(400, "a search needs a text");
    http_response page = co_await search(text, q.text("from").value_or(""));
    co_return page;
  }
  if (path == "links") {
    const auto links = co_await ask_links(&fleet_);
    co_return links.has_error() ? failure(links.error()) : as_json(links_json(*links));
  }
  if (path == "busiest") {
    busiest_ = co_await look_at_busiest(&fleet_, busiest_);
    co_return as_json(clients_json(busiest_));
  }
  if (path == "keyspaces") {
    const keyspace_sight seen = co_await look_at_keyspaces(&session_, keyspaces_refused_);
    if (seen.refused) keyspaces_refused_ = true;
    co_return as_json(describe_keyspaces(seen));
  }
  if (auto asking = ask_about_lists(&session_, path, q)) {
    json_result r = co_await std::move(*asking);
    co_return from(std::move(r));
  }
  const bool of_a_key = path == "key" || path == "history" || path == "watchers";
  if (!of_a_key) co_return refusal(404, "there is no such request");
  std::string key = q.text("key").value_or("");
  if (key.empty()) co_return refusal(400, "which key?");
  const revision at(q.number("revision").value_or(0));
  auto asked = path == "key"       ? describe_key(&session_, std::move(key), at, stale)
               : path == "history" ? describe_history(&session_, std::move(key), at, stale)
                                   : describe_watchers(&fleet_, std::move(key));
  json_result r = co_await std::move(asked);
  co_return from(std::move(r));
}

coro::task<http_response> console_service::read_tree(std::string prefix, std::string from) {
  const auto page = co_await read_tree_page(&session_, prefix, std::move(from), !view_.has_leader());
  if (page.has_error()) co_return failure(page.error());
  json_writer w;
  w.begin_object()
      .number("total", page->total)
      .boolean("stale", page->stale)
      .text_or_null("next", uri::encoded(page->next));
  w.key("entries").begin_array();
  for (const tree_entry& e : page->entries) {
    w.begin_object();
    append_key(w, e.key, last_part(e.key, prefix));
    w.boolean("folder", e.folder);
    if (e.folder) w.number("count", e.count);
    w.end_object();
  }
  w.end_array().end_object();
  co_return as_json(w.take());
}

coro::task<http_response> console_service::search(std::string text, std::string from) {
  const auto page = co_await search_keys(&bulk_, std::move(text), std::move(from), !view_.has_leader());
  if (page.has_error()) co_return failure(page.error());
  json_writer w;
  w.begin_object().number("searched", page->searched).text_or_null("next", uri::encoded(page->next));
  w.key("keys").begin_array();
  for (const std::string& key : page->keys) {
    w.begin_object();
    append_key(w, key, key);
    w.end_object();
  }
  w.end_array().end_object();
  co_return as_json(w.take());
}

coro::task<http_response> console_service::change(std::string path, url_query q, std::string body) {
  if (!may_write_) co_return refusal(403, "This console only reads. Start it with --write to change things");
  if (path == "transfer") {
    http_response done = co_await transfer(q.text("to").value_or(""));
    co_return done;
  }
  std::string key = q.text("key").value_or("");
  const auto seen = q.number("seen");
  if (path != "put" && path != "delete") co_return refusal(404, "there is no such change");
  if (key.empty()) co_return refusal(400, "which key?");
  if (!seen) co_return refusal(400, "a change names the revision that it replaces");
  auto changing =
      path == "put" ? put(std::move(key), revision(*seen), std::move(body)) : remove(std::move(key), revision(*seen));
  http_response done = co_await std::move(changing);
  co_return done;
}

/// The key keeps its lease.
coro::task<http_response> console_service::put(std::string key, revision seen, std::string value) {
  kv::txn t;
  t.compares.push_back(unchanged(key, seen));
  t.success.push_back({kv::put{.key = key, .value = value, .ignore_lease = static_cast<bool>(seen)}});
  const client::call_result answer = co_await send(&session_, std::move(t), again::yes);
  co_return outcome_of(answer, session_);
}

coro::task<http_response> console_service::remove(std::string key, revision seen) {
  kv::txn t;
  t.compares.push_back(unchanged(key, seen));
  t.success.push_back({kv::delete_range{.key = key, .range_end = {}}});
  const client::call_result answer = co_await send(&session_, std::move(t), again::yes);
  co_return outcome_of(answer, session_);
}

coro::task<http_response> console_service::transfer(std::string to) {
  client::client_body body = client::leader_transfer{std::move(to)};
  const client::call_result answer = co_await session_.call(std::move(body));
  if (answer.has_error()) co_return failure(answer.error());
  co_return as_json("{}");
}

} // namespace quorumd::cli
