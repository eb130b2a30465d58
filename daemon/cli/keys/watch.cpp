#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/keys/key_range.hpp"
#include "daemon/cli/keys/kv_output.hpp"
#include "daemon/client/guard/guarded_command.hpp"
#include "daemon/client/restore_detector.hpp"

#include <algorithm>
#include <chrono>
#include <format>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::cli {
namespace {

/// How long a member waits for a change before it answers that there was none. Shorter than the time after which a
/// client leaves a silent member.
constexpr std::chrono::milliseconds asks_every{1000};
constexpr std::chrono::milliseconds tries_every{500};
/// See client::revision_probe().
constexpr std::chrono::seconds probes_every{5};

struct watch_wanted {
  client::key_range range;
  revision start;
  bool no_put = false;
  bool no_delete = false;
  bool prev_kv = false;
  spelling how = spelling::escaped;
  std::chrono::milliseconds progress{0}; ///< 0: no progress lines
  bool follow_restore = false;           ///< continue when a restored cluster replaces this one
  std::vector<std::string> command;      ///< runs for each change; empty: print the changes
};

std::string_view kind_of(const kv::event& e) {
  return e.deletion() ? "delete" : "put";
}

void append_text(std::string& out, const watch_wanted& w, const kv::event& e) {
  out += std::format("{}\t", e.kv.mod_revision.value());
  out += kind_of(e);
  out += '\t';
  append_spelled(out, w.how, e.kv.key);
  if (!e.deletion() || w.prev_kv) out += '\t';
  append_spelled(out, w.how, e.kv.value);
  if (w.prev_kv) {
    out += '\t';
    if (e.prev) append_spelled(out, w.how, e.prev->value);
  }
  out += '\n';
}

void append_object(std::string& out, const kv::event& e) {
  json_writer w(out);
  w.begin_object().number("revision", e.kv.mod_revision.value()).text("type", kind_of(e));
  if (e.deletion()) {
    w.bytes("key", e.kv.key);
  } else {
    w.key("kv");
    append_json(w, shown_part::both, e.kv);
  }
  if (e.prev) {
    w.key("prev_kv");
    append_json(w, shown_part::both, *e.prev);
  }
  w.end_object();
  out += '\n';
}

/// Prints the changes, or runs the command for each.
class watch_output {
 public:
  watch_output(const watch_wanted& w, bool json)
      : wanted_(w)
      , json_(json) {}

  /// Returns false if the watch must end.
  bool take(const kv::event& e) {
    if (!wanted_.command.empty()) return run(e);
    if (json_)
      append_object(out_, e);
    else
      append_text(out_, wanted_, e);
    return true;
  }
  void progress(revision through) {
    if (json_) {
      json_writer(out_).begin_object().number("revision", through.value()).text("type", "progress").end_object();
      out_ += '\n';
    } else {
      out_ += std::format("{}\tprogress\n", through.value());
    }
  }
  bool flush() {
    const bool goes_on = out_.empty() || print_part(out_, code_);
    out_.clear();
    return goes_on;
  }
  [[nodiscard]] int code() const { return code_; }

 private:
  bool run(const kv::event& e) {
    client::guarded_command command(wanted_.command,
                                    {{"QUORUMD_WATCH_REVISION", std::to_string(e.kv.mod_revision.value())},
                                     {"QUORUMD_WATCH_EVENT", std::string(kind_of(e))},
                                     {"QUORUMD_WATCH_KEY", std::string(e.kv.key)},
                                     {"QUORUMD_WATCH_VALUE", std::string(e.kv.value)},
                                     {"QUORUMD_WATCH_PREV", std::string(e.prev ? e.prev->value : "")}});
    command.wait();
    const auto ended = command.outcome();
    if (ended.has_error()) {
      code_ = complain(usage(std::format("{}: {}", wanted_.command.front(), ended.error().message())));
      return false;
    }
    code_ = *ended;
    return code_ == config::exit_code::ok;
  }

  const watch_wanted& wanted_;
  const bool json_;
  std::string out_;
  int code_ = config::exit_code::ok;
};

bool is_compacted(const client::call_error& e) {
  return e.code() == wire::request_errc::store && e.store().code() == kv::errc::compacted;
}

int complain_of_end(const client::call_error& e, const watch_wanted& w) {
  if (!is_compacted(e)) return complain(e);
  const std::string floor = std::to_string(e.store().bound().value());
  return complain(error(
      config::exit_code::unavailable,
      std::format("the changes from revision {} on were compacted. Read the keys, then continue with --revision {}",
                  w.start.value(), floor)));
}

coro::task<int> watch(command_context* s, watch_wanted* w) {
  watch_output output(*w, s->json);
  client::restore_detector history;
  coro::time_point probed_at = s->loop.now();
  std::uint64_t probed_connection = 1;
  kv::change_place next{w->start};
  coro::time_point told = s->loop.now();
  bool begun = false;
  bool lost = false;
  for (;;) {
    client::client_body body = client::watch_request{.key = w->range.key,
                                                     .range_end = w->range.range_end,
                                                     .start = next,
                                                     .no_put = w->no_put,
                                                     .no_delete = w->no_delete,
                                                     .prev_kv = w->prev_kv,
                                                     .wait = std::min(asks_every, s->timeout / 2)};
    const coro::time_point deadline = s->deadline();
    const std::uint64_t restores = history.restores();
    const client::call_result answer = co_await history.call(&s->client, std::move(body), deadline);
    const auto* found = body_of<client::watch_reply>(answer);
    const bool is_due =
        s->client.counters().connections != probed_connection || s->loop.now() - probed_at >= probes_every;
    if (found != nullptr && found->events.empty() && is_due) {
      client::client_body probe = client::revision_probe(w->range.key, w->range.range_end);
      const coro::time_point by = s->loop.now() + std::min(s->timeout, default_timeout);
      const client::call_result ignored = co_await history.call(&s->client, std::move(probe), by);
      probed_connection = s->client.counters().connections;
      probed_at = s->loop.now();
    }
    if (history.restores() != restores) {
      const std::string what = client::restored_text;
      if (!w->follow_restore)
        co_return complain(
            error(config::exit_code::unavailable,
                  std::format("{}. Read the keys and start a new watch, or use --follow-restore", what)));
      remark(std::format("{}. The watch continues from now", what));
      next = {};
      continue;
    }
    if (answer.has_error()) {
      w->start = next.at;
      if (!begun || !answer.error().is_transient()) co_return complain_of_end(answer.error(), *w);
      if (!std::exchange(lost, true))
        remark(std::format("{}. The watch continues when a member answers", answer.error().message()));
      co_await s->loop.timers().sleep_for(tries_every);
      continue;
    }
    if (found == nullptr) co_return complain(unexpected_answer(s->client));
    begun = true;
    lost = false;
    for (const kv::event& e : found->events) {
      if (!output.take(e)) co_return output.code();
      told = s->loop.now();
    }
    next = found->next;
    if (w->progress.count() != 0 && s->loop.now() - told >= w->progress) {
      output.progress(next.at.prev());
      told = s->loop.now();
    }
    if (!output.flush()) co_return output.code();
  }
}

int run_watch(const invocation& in) {
  auto range = key_range_of(in);
  if (range.has_error()) return complain(range.error());
  watch_wanted w{.range = std::move(*range),
                 .start = revision(in.count("revision")),
                 .no_put = in.text("only") == "delete",
                 .no_delete = in.text("only") == "put",
                 .prev_kv = in.has("prev-kv"),
                 .how = in.has("hex") ? spelling::hex : spelling::escaped,
                 .progress = in.duration("progress", {}),
                 .follow_restore = in.has("follow-restore"),
                 .command = {}};
  for (std::size_t i = 1; i < in.argument_count(); ++i) w.command.push_back(in.argument(i));
  if (in.has("hex") && (in.json() || !w.command.empty()))
    return complain(usage("watch: --hex only works with text output"));
  if (in.has("progress") && !w.command.empty())
    return complain(usage("watch: --progress only works without a command"));
  return run_client(in, [&](command_context& s) { return watch(&s, &w); });
}

} // namespace

command_spec watch_command() {
  return {
      .name = "watch",
      .summary = "print the changes of a key or range as they happen",
      .arguments = {{.name = "KEY", .names = name_kind::key}, {"COMMAND", true, true}},
      .options = with_range_options(
          {{.name = "revision",
            .value = "R",
            .kind = option_kind::count,
            .help = "start at this revision instead of now",
            .also = "rev"},
           {"prev-kv", "", option_kind::flag, "also print the version before each change"},
           {"only", "put|delete", option_kind::choice, "print only these changes"},
           {"progress", "10s", option_kind::duration, "print the revision reached after this time without a change"},
           {"follow-restore", "", option_kind::flag, "continue if a restored cluster replaces this one"},
           {"hex", "", option_kind::flag, "print every byte of keys and values as \\xHH"}}),
      .details = "Prints each change once and in order, as a line REVISION<TAB>put<TAB>KEY<TAB>VALUE or\n"
                 "REVISION<TAB>delete<TAB>KEY. If a member fails, the watch continues on another one.\n"
                 "\n"
                 "A COMMAND after -- runs once for each change instead. Its environment has QUORUMD_WATCH_EVENT (put\n"
                 "or delete), QUORUMD_WATCH_KEY, _VALUE, _PREV and _REVISION. If it fails, the watch ends with its\n"
                 "exit code. If the watch is ended, so are a running command and its processes.\n"
                 "\n"
                 "The watch runs until it is interrupted. It ends with exit code 2 if the changes that it needs were\n"
                 "compacted, or if a restored or recovered cluster replaces this one (unless --follow-restore is set).",
      .examples = {"quorumd watch config", "quorumd watch /jobs/ --prefix --revision 42 --prev-kv",
                   "quorumd watch /jobs/ --prefix --only delete --progress 10s",
                   "quorumd watch config -- systemctl reload myservice"},
      .run = run_watch,
      .lasting = true};
}

} // namespace quorumd::cli
