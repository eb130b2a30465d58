#include "daemon/cli/framework/views/client_rows.hpp"

#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/json_output.hpp"

#include <absl/strings/str_cat.h>
#include <algorithm>

namespace quorumd::cli {

namespace {

std::string client_id_text(std::uint64_t id) {
  return id == 0 ? "" : absl::StrCat(absl::Hex(id, absl::kZeroPad12));
}

/// The member with the most requests for a prefix names its busiest client.
std::vector<client::prefix_row> summed_prefixes(std::vector<client::prefix_row> parts) {
  const auto rate = [](const client::prefix_row& p) { return p.reads + p.writes; };
  std::ranges::stable_sort(parts, std::greater(), rate);
  std::vector<client::prefix_row> sums;
  for (const client::prefix_row& p : parts) {
    const auto same =
        std::ranges::find_if(sums, [&](const auto& s) { return s.keyspace == p.keyspace && s.prefix == p.prefix; });
    if (same == sums.end()) {
      sums.push_back(p);
      continue;
    }
    same->reads += p.reads;
    same->writes += p.writes;
    same->bytes += p.bytes;
  }
  std::ranges::stable_sort(sums, std::greater(), rate);
  return sums;
}

coro::task<void> take_client_pages(fleet* f, member_answer m, client_sight* into) {
  while (const auto* const page = body_of<client::clients_reply>(m.answer)) {
    into->is_answered = true;
    for (const client::client_row& c : page->clients) into->clients.push_back({c, m.name});
    into->prefixes.insert(into->prefixes.end(), page->prefixes.begin(), page->prefixes.end());
    if (!page->more || page->clients.empty()) co_return;
    const client::clients_request next{.id = page->clients.back().id};
    co_await f->ask_one(&m.row, next, &m);
  }
  into->failures.emplace_back(m.name, m.answer ? client::call_error(wire::request_errc::none, "", "it lists no clients")
                                               : m.answer.error());
}

} // namespace

bool client_sight::is_refused() const {
  return !is_answered &&
         std::ranges::any_of(failures, [](const auto& f) { return f.second.code() == wire::request_errc::store; });
}

void client_sight::limit(std::size_t rows) {
  clients.resize(std::min(clients.size(), rows));
  prefixes.resize(std::min(prefixes.size(), rows));
}

coro::task<client_sight> ask_clients(fleet* f, client::clients_request r) {
  client_sight s;
  auto answers = co_await f->ask_each(r);
  if (!answers) {
    s.failures.emplace_back("", answers.error());
    co_return s;
  }
  for (member_answer& m : *answers) co_await take_client_pages(f, std::move(m), &s);
  std::ranges::stable_sort(s.clients, std::greater(), &client::client_row::requests);
  s.prefixes = summed_prefixes(std::move(s.prefixes));
  co_return s;
}

coro::task<client_sight> look_at_busiest(fleet* f, client_sight earlier) {
  if (earlier.is_refused()) co_return earlier;
  client_sight now = co_await ask_clients(f, {client::clients_action::busiest});
  now.limit(5);
  co_return now;
}

std::string clients_tables(const client_sight& s, client::clients_action of) {
  const auto cell = [](std::string_view text) { return text.empty() ? "-" : escaped_text(text); };
  std::vector<std::vector<std::string>> cells{
      {"ID", "MEMBER", "ADDRESS", "USER", "KEYSPACE", "REQUESTS/S", "IN/S", "OUT/S", "WATCHES", "QUEUED", "AGENT"}};
  for (const client_sight::row& c : s.clients)
    cells.push_back({cell(client_id_text(c.id)), cell(c.member), cell(c.address), cell(c.user), cell(c.keyspace),
                     short_number(c.requests), size_text(c.received_bytes), size_text(c.sent_bytes),
                     std::to_string(c.watches), size_text(static_cast<double>(c.queued_bytes)), cell(c.agent)});
  if (of == client::clients_action::busiest) // samples know neither watches nor queues
    for (auto& line : cells) line.erase(line.end() - 3, line.end() - 1);
  std::string out = in_columns(cells);
  if (s.prefixes.empty()) return out;
  cells = {{"WRITES/S", "READS/S", "BYTES/S", "MOSTLY FROM", "KEYSPACE", "PREFIX"}};
  for (const client::prefix_row& p : s.prefixes)
    cells.push_back({short_number(p.writes), short_number(p.reads), size_text(p.bytes), cell(p.client),
                     cell(p.keyspace), p.prefix.empty() ? "(other keys)" : escaped_text(p.prefix)});
  return out + '\n' + in_columns(cells);
}

std::string clients_json(const client_sight& s) {
  json_writer w;
  w.begin_object().key("clients").begin_array();
  for (const client_sight::row& c : s.clients) {
    w.begin_object().text_or_null("id", client_id_text(c.id)).text("member", c.member).text("address", c.address);
    w.text_or_null("user", escaped_text(c.user))
        .text("keyspace", c.keyspace)
        .text_or_null("agent", escaped_text(c.agent));
    w.number("requests_per_second", c.requests, 1).number("received_bytes_per_second", c.received_bytes, 0);
    w.number("sent_bytes_per_second", c.sent_bytes, 0);
    w.number("watches", c.watches).number("queued_bytes", c.queued_bytes).end_object();
  }
  w.end_array().key("prefixes").begin_array();
  for (const client::prefix_row& p : s.prefixes) {
    w.begin_object().text("keyspace", p.keyspace).text("prefix", escaped_text(p.prefix)).text("client", p.client);
    w.number("writes_per_second", p.writes, 1).number("reads_per_second", p.reads, 1);
    w.number("bytes_per_second", p.bytes, 0).end_object();
  }
  w.end_array().key("missing").begin_array();
  for (const auto& [member, why] : s.failures) w.text(member);
  return w.end_array().end_object().line();
}

} // namespace quorumd::cli
