#include "daemon/cli/framework/link_rows.hpp"

#include "daemon/cli/framework/command_context.hpp"
#include "daemon/cli/framework/json_output.hpp"

#include <algorithm>
#include <tuple>
#include <vector>

namespace quorumd::cli {

client::links_reply merged(std::span<const client::links_reply> all) {
  const auto knowledge = [](const client::links_reply& l) {
    const auto is_linked = [](const client::link_row& r) { return r.mode != client::link_mode::cut_off; };
    return std::tuple(l.runs, l.rows.size(), std::ranges::count_if(l.rows, is_linked));
  };
  client::links_reply out = *std::ranges::max_element(all, {}, knowledge);
  for (client::link_row& row : out.rows) {
    for (const client::links_reply& other : all) {
      const auto its = std::ranges::lower_bound(other.rows, row.prefix, {}, &client::link_row::prefix);
      if (its == other.rows.end() || its->prefix != row.prefix || !its->age || its->by_calendar) continue;
      if (!row.age || row.by_calendar || *its->age < *row.age) row.age = its->age;
      row.by_calendar = false;
    }
  }
  return out;
}

coro::task<boost::system::result<client::links_reply, client::call_error>> ask_links(fleet* f) {
  const auto answers = co_await f->ask_each(client::links_request{});
  if (answers.has_error()) co_return answers.error();
  std::vector<client::links_reply> all;
  client::call_error failure(wire::request_errc::invalid, "", "no member answered about its links");
  for (const member_answer& m : *answers) {
    if (m.answer.has_error() && m.answer.error().code() != wire::request_errc::none) failure = m.answer.error();
    if (const auto* l = body_of<client::links_reply>(m.answer)) all.push_back(*l);
  }
  if (all.empty()) co_return failure;
  co_return merged(all);
}

std::string links_json(const client::links_reply& l) {
  json_writer w;
  w.begin_object().boolean("more", l.more).key("links").begin_array();
  for (const client::link_row& r : l.rows) {
    w.begin_object().bytes("prefix", r.prefix).text("here", r.is_copy ? "copy" : "home").text("other", r.other);
    w.text("mode", client::name_of(r.mode)).boolean("whole", r.whole).number("revision", r.revision.value());
    w.key("age_ms");
    (r.age ? w.number(static_cast<std::uint64_t>(r.age->count())) : w.null()).boolean("by_calendar", r.by_calendar);
    w.number("bytes", r.bytes).text("note", r.note).end_object();
  }
  return w.end_array().end_object().take();
}

} // namespace quorumd::cli
