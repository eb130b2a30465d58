#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/terminal/progress_bar.hpp"
#include "daemon/cli/keys/pair_lines.hpp"
#include "daemon/client/range_pages.hpp"

#include <unistd.h>

#include <format>

namespace quorumd::cli {
namespace {

/// Counts the keys for the progress bar. Also returns the revision, so that the count fits the export.
coro::task<client::call_result> count_keys(command_context* s, const client::range_pages::what* w) {
  kv::range_request r;
  r.key = w->key;
  r.range_end = w->range_end;
  r.revision = w->revision;
  r.count_only = true;
  client::client_body body = client::range_read{
      .request = r, .serializable = w->serializable, .max_age = {}, .keep = std::chrono::seconds(30)};
  client::call_result answer = co_await s->call(std::move(body));
  co_return answer;
}

std::string lost_revision(revision at) {
  return std::format("revision {} was compacted during the export. The node keeps it until its history has grown by "
                     "history.pinned_bytes_max, or until the node restarts. Export faster, or raise "
                     "history.pinned_bytes_max or history.keep_revisions",
                     at.value());
}

coro::task<int> export_pairs(command_context* s, client::range_pages::what w, pair_format format, bool with_bar,
                             bool skips_leased) {
  progress_bar bar("exported", s->loop.now());
  std::uint64_t total = 0;
  if (with_bar) {
    const client::call_result counted = co_await count_keys(s, &w);
    if (counted.has_error()) co_return complain(counted.error());
    const auto* found = body_of<kv::range_reply>(counted);
    if (found == nullptr) co_return complain(unexpected_answer(s->client));
    total = found->count;
    if (!w.revision) w.revision = found->revision;
  }
  w.keep = true;
  client::range_pages pages(*s, std::move(w));
  std::uint64_t exported = 0;
  std::uint64_t leased = 0;
  std::string out;
  int code = config::exit_code::ok;
  while (!pages.done()) {
    const client::call_result answer = co_await pages.next();
    if (answer.has_error()) {
      bar.clear();
      const int failed = complain(answer.error());
      if (answer.error().store().code() == kv::errc::compacted) remark(lost_revision(pages.revision()));
      co_return failed;
    }
    const auto* page = body_of<kv::range_reply>(answer);
    if (page == nullptr) co_return complain(unexpected_answer(s->client));
    out.clear();
    for (const auto& v : page->kvs) {
      if (v.lease && skips_leased) continue;
      if (v.lease && !v.key.starts_with(link_keys)) ++leased; // import leaves the keys of links out
      append_pair(out, format, v.key, v.value);
    }
    if (!print_part(out, code)) co_return code;
    exported += page->kvs.size();
    const double share = total == 0 ? -1 : static_cast<double>(exported) / static_cast<double>(total);
    bar.update(share, exported, s->loop.now());
  }
  bar.clear();
  if (leased != 0)
    remark(std::format("the export has {} with a lease, but no leases. After an import such keys never expire, and "
                       "their locks block for ever. Add --skip-leased, or use 'quorumd snapshot save'",
                       counted(leased, "key")));
  co_return code;
}

int run_export(const invocation& in) {
  client::range_pages::what w;
  client::set_prefix(w.key, w.range_end, in.text("prefix"));
  w.revision = revision(in.count("revision"));
  w.serializable = in.has("stale");
  const auto format = in.text("format") == "jsonl" ? pair_format::jsonl : pair_format::lines;
  // Only the progress bar needs the count. It would disturb lines that are printed to the same terminal.
  const bool with_bar = ::isatty(STDERR_FILENO) == 1 && ::isatty(STDOUT_FILENO) != 1;
  return run_client(in,
                    [&](command_context& s) { return export_pairs(&s, w, format, with_bar, in.has("skip-leased")); });
}

} // namespace

command_spec export_command() {
  return {
      .name = "export",
      .summary = "print all keys and values at one revision",
      .options = {{.name = "prefix",
                   .value = "P",
                   .kind = option_kind::text,
                   .help = "export only keys that begin with P",
                   .names = name_kind::key},
                  {"revision", "R", option_kind::count, "export this revision instead of the current one"},
                  {"stale", "", option_kind::flag, "read the asked node's own state, which may lag"},
                  {"skip-leased", "", option_kind::flag, "leave out keys that have a lease, such as locks"},
                  {"format", "lines|jsonl", option_kind::choice,
                   "key<TAB>value lines, or one JSON object in each line"}},
      .details =
          "Prints keys in order, all at one revision, even if it takes long. 'import' reads the output. Lines\n"
          "have the escapes \\t \\n \\\\ \\xHH. With --format jsonl, bytes that are not UTF-8 are in key_base64 and\n"
          "value_base64.\n"
          "\n"
          "If an endpoint is silent, the export continues at the next one. It fails if nothing arrives for\n"
          "--timeout.",
      .examples = {"quorumd export > backup.tsv", "quorumd export --prefix /users/ --format jsonl",
                   "quorumd export --stale --revision 4711 --endpoint 10.0.0.2:2379"},
      .run = run_export,
      .common = {.output = false},
      .bulk = true};
}

} // namespace quorumd::cli
