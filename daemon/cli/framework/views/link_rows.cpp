#include "daemon/cli/framework/views/link_rows.hpp"

#include "coro/utc.hpp"
#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/marks/copy_report.hpp"

#include <optional>
#include <vector>

namespace quorumd::cli {

namespace {

void write_age(json_writer& w, const char* name, std::optional<std::chrono::milliseconds> age) {
  w.key(name);
  age ? w.number(static_cast<std::uint64_t>(age->count())) : w.null();
}

void write_site(json_writer& w, const client::site_row& s) {
  w.begin_object().text("name", s.name).text("version", s.version).text("mode", mode_text(s)).boolean("reads", s.reads);
  write_age(w, "report_age_ms", s.report_age);
  write_age(w, "read_age_ms", s.read_age);
  write_age(w.text("error", s.error), "error_age_ms", s.error.empty() ? std::nullopt : std::optional(s.error_age));
  w.key("certificate_expires");
  (s.certificate_expiry_s != 0 ? w.text(coro::utc_text(s.certificate_expiry_s * 1000)) : w.null()).end_object();
}

} // namespace

const char* mode_text(const client::site_row& s) {
  return s.version.empty() ? "unknown" : client::name_of(s.mode);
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
  co_return link::merged(all);
}

std::string links_json(const client::links_reply& l) {
  json_writer w;
  w.begin_object().boolean("more", l.more).key("links").begin_array();
  for (const client::link_row& r : l.rows) {
    w.begin_object().bytes("prefix", r.prefix).text("here", r.is_copy ? "copy" : "home").text("other", r.other);
    w.text("mode", client::name_of(r.mode)).boolean("whole", r.whole).number("revision", r.revision.value());
    write_age(w, "age_ms", r.age);
    w.boolean("by_calendar", r.by_calendar).number("bytes", r.bytes).text("note", r.note);
    w.number("size_bytes", r.size_bytes).key("limit_bytes");
    (r.limit_bytes ? w.number(*r.limit_bytes) : w.null()).end_object();
  }
  w.end_array().key("sites").begin_array();
  for (const client::site_row& s : l.sites) write_site(w, s);
  return w.end_array().end_object().take();
}

} // namespace quorumd::cli
