
#include "consensus/storage/posix_files.hpp"
#include "consensus/types/hex.hpp"
#include "consensus/types/number.hpp"
#include "coro/utc.hpp"
#include "daemon/cli/framework/access/encryption.hpp"
#include "daemon/cli/framework/access/node_settings.hpp"
#include "daemon/cli/framework/access/streams.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/terminal/progress_bar.hpp"
#include "daemon/cli/framework/terminal/time_text.hpp"
#include "daemon/client/key_versions.hpp"
#include "daemon/node/state/recovery/saved_keyspace.hpp"
#include "daemon/server/options.hpp"
#include "daemon/undo/undo_goal.hpp"
#include "daemon/undo/undo_preview.hpp"
#include "daemon/undo/undo_writer.hpp"

#include <sys/stat.h>

#include <format>

namespace quorumd::cli {

namespace {

/// The revision that --to names.
result<revision> undo_revision(const std::string& text, const kv::history_facts& history, revision current,
                               std::uint64_t now_ms) {
  const auto number = parse_number(text);
  const result<std::uint64_t> then_ms = number ? 0 : parse_past_time(text, now_ms);
  if (!then_ms) return then_ms.error();
  const std::string then = coro::utc_text(*then_ms);
  if (*then_ms > now_ms)
    return usage(std::format("undo: {} is in the future; the cluster's time is {}", then, coro::utc_text(now_ms)));
  const client::undo_goal goal =
      number ? client::goal_at_revision(revision(*number), history, current)
             : client::goal_at_time(static_cast<kv::unix_seconds>(*then_ms / 1000), history, current);
  switch (goal.why) {
    using enum client::undo_goal::obstacle;
  case none:
    return goal.at;
  case no_such_revision:
    return usage(std::format("undo: there is no revision {}; the newest is {}", text, current.value()));
  case time_unknown:
    return error(config::exit_code::unavailable,
                 std::format("the cluster does not know its revision at {}, because the members' clocks disagreed, or "
                             "because etcd, HotStuff and earlier versions record no times. Find the mistake with "
                             "'quorumd history KEY', and give --to the revision before it",
                             then));
  case time_ambiguous:
    return usage("undo: the cluster's clock went back, so that time is ambiguous. Give --to a revision: see 'quorumd "
                 "history KEY'");
  case store_was_empty:
    return usage(
        std::format("undo: the store was empty at {}. Choose a later time, or --to 1 to delete the prefix", then));
  case compacted:
    break;
  }
  const std::string when = span_text(history.times.of(history.compacted));
  return error(config::exit_code::unavailable,
               std::format("that state is compacted. The oldest is --to {}{}. For an earlier one, use --from with a "
                           "backup, or with a file of 'quorumd archive restore'",
                           history.compacted.value(), when.empty() ? "" : std::format(", of {}", when)));
}

std::string preview_text(const client::undo_summary& s, const std::string& goal, bool json) {
  if (json) {
    json_writer w;
    w.begin_object().text("goal", goal).number("restore", s.restores).number("revert", s.reverts);
    w.number("delete", s.deletes).number("leased", s.leased).number("copies", s.copies).key("changes").begin_array();
    for (const auto& [action, key] : s.examples) w.begin_object().text("action", action).bytes("key", key).end_object();
    return w.end_array().end_object().line();
  }
  std::string out;
  for (const auto& [action, key] : s.examples) out += std::format("{}\t{}\n", action, escaped_text(key));
  if (const std::uint64_t more = s.steps() + s.leased + s.copies - s.examples.size(); more != 0)
    out += std::format("and {} more; --dry-run lists all\n", grouped(more));
  out += std::format("back to {}: restore {}, revert {}, delete {}\n", goal, counted(s.restores, "deleted key"),
                     counted(s.reverts, "changed key"), counted(s.deletes, "new key"));
  if (s.leased != 0) out += std::format("left out: {}\n", counted(s.leased, "leased key"));
  if (s.copies != 0) out += std::format("left out: {} of copies and their checkpoints\n", counted(s.copies, "key"));
  return out;
}

std::string report_text(client::undo_report r, bool json) {
  for (std::string& key : r.some_newer) key = escaped_text(key);
  if (json) {
    json_writer w;
    w.begin_object().number("written", r.written).number("newer", r.newer).texts("some_newer", r.some_newer);
    return w.number("copies", r.copies).end_object().line();
  }
  std::string out;
  for (const std::string& key : r.some_newer) out += std::format("newer\t{}\n", key);
  out += std::format("wrote {}\n", counted(r.written, "key"));
  if (r.newer != 0) out += std::format("left alone: {} that changed after the preview\n", counted(r.newer, "key"));
  if (r.copies != 0) out += std::format("left out: {} of copies\n", counted(r.copies, "key"));
  return out;
}

class undo_display final : public client::undo_observer {
 public:
  undo_display(coro::loop& l, const char* verb)
      : loop_(l)
      , bar_(verb, l.now()) {}

  void progress(double share, std::uint64_t keys) override { bar_.update(share, keys, loop_.now()); }
  void deletions_missed() override {
    remark("changes since the preview are compacted, so a key that was created and deleted meanwhile may return");
  }
  void too_large(std::string_view key, const client::call_error& e) override {
    remark(std::format("cannot write {}: {}", shown(key), e.message()));
  }
  void clear() { bar_.clear(); }

 private:
  coro::loop& loop_;
  progress_bar bar_;
};

/// Without --from-keyspace, a file with several keyspaces must not be guessed at: a port or a certificate may have
/// selected a tenant.
result<std::unique_ptr<kv::store>> undo_source(const invocation& in, storage::file_system& files) {
  const auto input = open_snapshot_input(files, in.text("from"), in);
  if (!input) return input.error();
  auto read =
      node::read_keyspace(**input, (*input)->path(), {.name = in.text("from-keyspace", client::default_keyspace)});
  if (!read) return error(daemon::exit_code_of(read.error()), read.error().message());
  const std::string has = std::format("undo: {} has ", (*input)->path());
  if (read->names.size() > 1 && !in.has("from-keyspace"))
    return usage(has + "several keyspaces. Choose one with --from-keyspace NAME");
  if (read->store) return std::move(read->store);
  return usage(has + (read->names.size() == 1 ? "only one keyspace. Leave out --from-keyspace"
                                              : std::format("no keyspace {}", shown(in.text("from-keyspace")))));
}

/// Leads through an undo: the preview, the question, and the writes.
class undo_dialogue {
 public:
  undo_dialogue(command_context& s, const invocation& in)
      : session_(s)
      , in_(in) {
    client::set_prefix(keys_.key, keys_.range_end, in.text("prefix"));
  }

  coro::task<int> run() {
    const client::call_result greeted = co_await locate({});
    if (!greeted) co_return complain(greeted.error());
    if (const auto found = find_plan(); !found) co_return complain(found.error());
    auto plan = client::undo_plan::open(files_, path_);
    int code = config::exit_code::ok;
    is_new_ = !plan;
    if (plan && in_.has("dry-run") && plan->origin().source == own_source()) co_return list_rest(*plan);
    if (in_.has("dry-run")) co_return co_await preview();
    if (plan) {
      code = confirm_again(plan->origin());
    } else if (plan.error().code == storage::error_code::not_found) {
      code = co_await preview();
      plan = client::undo_plan::open(files_, path_);
      if (!plan && plan.error().code == storage::error_code::not_found) co_return code;
    }
    if (code != config::exit_code::ok) co_return code;
    if (!plan) co_return complain(plan.error());
    co_return co_await carry_out(&*plan);
  }

 private:
  /// The answer has the current revision, and says whether the point is in the cluster's past.
  coro::task<client::call_result> locate(kv::history_point point) {
    client::client_body body = client::range_read{
        .request = {.key = keys_.key, .range_end = keys_.range_end, .count_only = true, .trace = point}};
    client::call_result answer = co_await session_.call(std::move(body));
    co_return body_of<kv::range_reply>(answer) != nullptr ? answer : failure_of(session_, answer);
  }

  [[nodiscard]] std::string own_source() const {
    std::string words = "undo";
    for (const std::string option : {"prefix", "to", "from", "from-keyspace"})
      if (in_.has(option)) words += std::format(" --{} {}", option, shell_word(in_.text(option)));
    return std::format("'{}{}' in cluster {}", words, in_.has("only-deleted") ? " --only-deleted" : "",
                       hex64(session_.client.server().cluster.value()));
  }

  result<void> find_plan() {
    path_ = in_.text("plan");
    if (!path_.empty()) return {};
    const char* const state = std::getenv("XDG_STATE_HOME");
    const char* const home = std::getenv("HOME");
    const std::string folder =
        (state != nullptr && *state != '\0' ? state : std::string(home != nullptr ? home : ".") + "/.local/state") +
        "/quorumd";
    if (const auto made = in_.has("dry-run") ? storage::result<void>() : files_.make_directory(folder); !made)
      return error(config::exit_code::disk,
                   std::format("{}. Name a file for the old values with --plan", made.error().message()));
    path_ =
        storage::join(folder, "undo-" + hex64(session_.client.server().cluster.value() ^ kv::hash_of_text(keys_.key)));
    return {};
  }

  [[nodiscard]] int confirm() const {
    if (in_.has("yes")) return config::exit_code::ok;
    if (!can_ask()) return complain(usage("undo: nothing was changed. Add --yes to write without a question"));
    return says_yes("Write these changes?") ? config::exit_code::ok : complain(usage("undo: nothing was changed"));
  }

  [[nodiscard]] int confirm_again(const client::undo_origin& o) const {
    const std::string what =
        std::format("{} was interrupted after its preview of {}", o.source, coro::utc_text(o.unix_ms));
    const std::string give_up =
        std::format(". To give it up, remove {}, which may have the last copy of the old values", path_);
    if (o.source != own_source()) return complain(usage(std::format("{}. Run it again to finish it{}", what, give_up)));
    remark(std::format("{}. This command continues it{}", what, give_up));
    return confirm();
  }

  [[nodiscard]] int list_rest(client::undo_plan& plan) const {
    remark(std::format("these steps remain of the interrupted undo in {}", path_));
    for (int code = config::exit_code::ok;;) {
      const auto steps = plan.next();
      if (!steps) return complain(steps.error());
      std::string out;
      for (const client::undo_step& s : *steps)
        out += session_.json
                   ? json_writer().begin_object().text("action", s.action()).bytes("key", s.key).end_object().line()
                   : s.action() + ('\t' + escaped_text(s.key)) + '\n';
      if (out.empty() || !print_part(out, code)) return code;
    }
  }

  /// Publishes the plan if the user wants it.
  coro::task<int> preview() {
    const auto saved = in_.has("from") ? undo_source(in_, files_) : std::unique_ptr<kv::store>();
    if (!saved) co_return complain(saved.error());
    const client::call_result health = co_await session_.call(client::health_request{});
    const auto* const told = body_of<client::health_reply>(health);
    const std::uint64_t now_ms =
        told != nullptr && told->unix_ms != 0 ? told->unix_ms : coro::steady_clock().calendar_ms();
    const client::call_result versions = co_await client::read_versions(&session_, keys_.key, {}, 1, false);
    const client::call_result present = co_await locate({});
    if (!versions || !present) co_return complain((versions ? present : versions).error());
    const kv::range_reply& past = *body_of<kv::range_reply>(versions);
    const kv::range_reply& here = *body_of<kv::range_reply>(present);
    const auto goal =
        *saved ? (*saved)->current() : undo_revision(in_.text("to"), *past.history, past.revision, now_ms);
    if (!goal) co_return complain(goal.error());

    auto file =
        storage::new_file::create(files_, in_.has("dry-run") ? temporary_directory() : storage::parent_of(path_));
    if (!file) co_return complain(file.error());
    client::undo_draft draft(std::move(*file),
                             {own_source(), {here.ancestry.value_or(kv::ancestry()).present, here.revision}, now_ms});
    undo_display display(session_.loop, "compared");
    client::undo_preview changes(session_, draft, display, in_.has("only-deleted"), in_.has("dry-run") ? SIZE_MAX : 10);
    client::state_walk old(session_, keys_, *goal, saved->get());
    client::state_walk now(session_, keys_, here.revision);
    const client::undo_failure failed = co_await changes.compare(&old, &now);
    display.clear();
    if (const auto* e = std::get_if<client::call_error>(&failed)) co_return complain(*e);
    if (const auto* e = std::get_if<storage::error>(&failed)) co_return complain(*e);

    const std::string when = span_text((*saved ? (*saved)->times() : past.history->times).of(*goal));
    const std::string named =
        std::format("revision {}{}", goal->value(), when.empty() ? "" : std::format(" of {}", when));
    int code = print(preview_text(changes.summary(), named, session_.json));
    if (code != config::exit_code::ok || changes.summary().steps() == 0 || in_.has("dry-run")) co_return code;
    if (code = confirm(); code != config::exit_code::ok) co_return code;
    const auto published = draft.publish(path_);
    co_return published ? code : complain(published.error());
  }

  coro::task<int> carry_out(client::undo_plan* plan) {
    const kv::history_point preview = plan->origin().preview;
    const client::call_result present = co_await locate(preview);
    if (!present) co_return interrupted(present.error());
    const kv::range_reply& here = *body_of<kv::range_reply>(present);
    if (here.revision < preview.at || (here.ancestry && here.ancestry->is > kv::ancestry::verdict::own))
      co_return complain(usage(std::format(
          "undo: this is not the cluster of the preview, or it was restored since. Choose another --plan than {}",
          path_)));
    undo_display display(session_.loop, "written");
    client::undo_writer writer(session_, keys_, *plan, display);
    const client::undo_failure stopped = co_await writer.run(here.revision);
    display.clear();
    if (const auto* e = std::get_if<storage::error>(&stopped)) co_return complain(*e);
    std::optional<client::call_error> failed;
    if (const auto* e = std::get_if<client::call_error>(&stopped)) failed = *e;
    const int code = print(report_text(writer.report(), session_.json));
    const bool is_denied =
        failed && is_new_ && writer.report().written == 0 &&
        (failed->store().code() == kv::errc::permission_denied || failed->code() == wire::request_errc::denied);
    if (plan->has_postponed() && !failed)
      failed.emplace(wire::request_errc::too_large, "", "raise the members' limits.request_bytes_max for the rest");
    if (failed && !is_denied) co_return interrupted(*failed);
    if (const auto removed = files_.remove(path_); !removed && removed.error().code != storage::error_code::not_found)
      co_return complain(removed.error());
    if (failed) co_return complain(*failed);
    co_return writer.report().newer == 0 ? code : config::exit_code::absent;
  }

  [[nodiscard]] int interrupted(const client::call_error& e) const {
    const int code = complain(e);
    remark(std::format("the undo is not complete. The same command continues it from {}", path_));
    return code;
  }

  command_context& session_;
  const invocation& in_;
  storage::posix_files files_;
  client::key_range keys_;
  std::string path_;   ///< the plan's
  bool is_new_ = true; ///< this process has made the plan
};

coro::task<int> undo(command_context* s, const invocation* in) {
  undo_dialogue one(*s, *in);
  co_return co_await one.run();
}

int run_undo(const invocation& in) {
  if (!in.has("prefix")) return complain(usage("undo: name the keys with --prefix P, or all with --prefix ''"));
  if (in.has("to") == in.has("from")) return complain(usage("undo: name the old state with either --to or --from"));
  if (in.has("to") && (in.has("from-keyspace") || in.has("identity")))
    return complain(usage("undo: --from-keyspace and --identity need --from"));
  ::umask(0077); // the plan has values
  return run_client(in, [&](command_context& s) { return undo(&s, &in); });
}

} // namespace

command_spec undo_command() {
  return {
      .name = "undo",
      .summary = "take a prefix back to an earlier state, while the cluster runs",
      .arguments = {},
      .options = {{.name = "prefix",
                   .value = "P",
                   .kind = option_kind::text,
                   .help = "the keys that begin with P; '' means all",
                   .names = name_kind::key},
                  {"to", "WHEN", option_kind::text, "an age such as 10m, a time with its zone, or a revision"},
                  {"from", "FILE", option_kind::text, "take the old state from this snapshot of quorumd or etcd"},
                  {"from-keyspace", "NAME", option_kind::text, "the keyspace in that file, if it has several"},
                  identity_option(),
                  {"only-deleted", "", option_kind::flag, "restore deleted keys, and leave changed and new ones alone"},
                  {"dry-run", "", option_kind::flag, "list every change, and write nothing"},
                  {"yes", "", option_kind::flag, "do not ask"},
                  {"plan", "FILE", option_kind::text,
                   "keep the old values there meanwhile; default: in ~/.local/state"}},
      .details =
          "Shows the changes, asks, and writes the old values as new revisions, so watchers follow. Keys that\n"
          "were created since are deleted. Leased keys and copies are left out. A key that changes after the\n"
          "preview is left alone, and the exit code is then 1. After an interruption, run the same command again.",
      .examples = {"quorumd undo --prefix /config/ --to 10m",
                   "quorumd undo --prefix /registry/ --to 4711 --only-deleted",
                   "quorumd undo --prefix /config/ --from backup.snap"},
      .run = run_undo,
      .bulk = true};
}

} // namespace quorumd::cli
