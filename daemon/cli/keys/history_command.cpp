
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/terminal/time_text.hpp"
#include "daemon/client/key_versions.hpp"

#include <format>

namespace quorumd::cli {

namespace {

std::string history_line(const kv::key_value_view& v, const kv::time_span& when, bool json) {
  const std::string time = span_text(when);
  if (!json)
    return std::format("{}\t{}{}", v.mod_revision.value(), time.empty() ? "unknown" : time,
                       v.version == 0 ? "\tDELETE\n" : "\tPUT\t" + escaped_text(v.value) + '\n');
  json_writer w;
  w.begin_object()
      .number("revision", v.mod_revision.value())
      .text_or_null("time", time)
      .boolean("deleted", v.version == 0);
  if (v.version != 0) w.number("version", v.version).bytes("value", v.value);
  return w.end_object().line();
}

coro::task<int> list_history(command_context* s, std::string key, std::uint64_t left, bool stale) {
  int code = config::exit_code::ok;
  for (revision last; left != 0;) {
    const client::call_result answer = co_await client::read_versions(s, key, last, left, stale);
    if (!answer) co_return complain(answer.error());
    const kv::range_reply& page = *body_of<kv::range_reply>(answer);
    std::string out;
    for (const kv::key_value_view& v : page.kvs) {
      out += history_line(v, page.history->times.of(v.mod_revision), s->json);
      last = v.mod_revision.prev();
    }
    if (!print_part(out, code)) break;
    left -= std::min<std::uint64_t>(left, page.kvs.size());
    if (page.more && !page.kvs.empty()) continue;
    if (page.history->compacted && (page.kvs.empty() || page.kvs.back().version != 1))
      remark(std::format("the history before revision {} is compacted", page.history->compacted.value()));
    co_return last ? code : config::exit_code::absent;
  }
  co_return code;
}

int run_history(const invocation& in) {
  if (in.argument(0).empty()) return complain(usage("history: the key is empty"));
  return run_client(in, [&](command_context& s) {
    return list_history(&s, in.argument(0), in.count("limit", UINT64_MAX), in.has("stale"));
  });
}

} // namespace

command_spec history_command() {
  return {.name = "history",
          .summary = "list the versions of a key with their times",
          .arguments = {{.name = "KEY", .names = name_kind::key}},
          .options = {{"limit", "N", option_kind::positive, "list only the newest N"},
                      {"stale", "", option_kind::flag, "read the asked node's own state, which may lag"}},
          .details = "Prints a line for each version, newest first: revision, time in UTC, PUT or DELETE, and value.\n"
                     "The key may be deleted. Older times become spans. Exits with 1 if no version is left.",
          .examples = {"quorumd history greeting", "quorumd history /config/mode --limit 5"},
          .run = run_history};
}

} // namespace quorumd::cli
