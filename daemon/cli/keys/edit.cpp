#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/terminal/end_signals.hpp"
#include "daemon/cli/keys/conditional_put.hpp"
#include "daemon/cli/keys/draft.hpp"
#include "daemon/client/guard/guarded_command.hpp"

#include <chrono>
#include <format>
#include <string>
#include <utility>

namespace quorumd::cli {
namespace {

/// The version of a key that the user edits.
struct edited_key {
  std::string key;
  std::string value{};
  revision changed_at{}; ///< 0: it does not exist
};

/// Returns the editor's exit code. The loop runs meanwhile, so that the client sees a lost stream.
coro::task<result<int>> run_editor(coro::loop* l, const draft* d) {
  heed_signals(ctrl_c::is_for_child);
  client::guarded_command editor(d->editor(), {});
  while (!editor.has_ended()) {
    if (asked_to_end()) editor.terminate(client::orphan_grace);
    co_await l->timers().sleep_for(std::chrono::milliseconds(10)); // signals and the guard's reports wake no loop
  }
  const auto code = editor.outcome();
  if (!code) co_return usage(std::format("the editor did not start: {}", code.error().message()));
  if (asked_to_end()) co_return usage("a signal ended the editor");
  co_return *code;
}

void keep_draft(draft& d) {
  remark(std::format("your text is kept in {}", d.keep()));
}

coro::task<int> write_edit(command_context* s, const edited_key* was, std::string value, draft* d) {
  const kv::put p{.key = was->key, .value = value, .lease = {}, .ignore_lease = bool(was->changed_at)};
  kv::command command = conditional_put(p, was->changed_at);
  const client::call_result answer = co_await send(s, std::move(command), again::yes);
  if (put_reply_in(answer) != nullptr) co_return print("OK\n");
  const auto found = revision_in_conflict(answer);
  const int code = found
                       ? complain(error(config::exit_code::absent, unmet_condition(was->key, was->changed_at, *found)))
                       : complain(failure_of(*s, answer));
  keep_draft(*d);
  co_return code;
}

coro::task<int> edit_key(command_context* s, edited_key was) {
  client::client_body body = client::range_read{.request = {.key = was.key}};
  const client::call_result answer = co_await s->call(std::move(body));
  const auto* const found = body_of<kv::range_reply>(answer);
  if (found == nullptr) co_return complain(failure_of(*s, answer));
  if (!found->kvs.empty()) {
    was.value = std::string_view(found->kvs.front().value);
    was.changed_at = found->kvs.front().mod_revision;
  }
  draft d;
  if (const auto made = d.create(was.key, was.value); !made) co_return complain(made.error());
  const result<int> ended = co_await run_editor(&s->loop, &d);
  const std::string failure = !ended        ? ended.error().message()
                              : *ended == 0 ? ""
                                            : std::format("the editor exited with {}", *ended);
  const result<std::string> value = d.read();
  const bool is_changed = !value || *value != was.value;
  if (!failure.empty() || !value) {
    complain(std::format("{}. Nothing was changed", failure.empty() ? value.error().message() : failure));
    if (is_changed) keep_draft(d);
    co_return ended&& was_ended_by_ctrl_c(*ended) ? *ended : config::exit_code::absent;
  }
  if (!is_changed) {
    remark("the text is unchanged, so nothing was written");
    co_return config::exit_code::ok;
  }
  if (value->empty())
    co_return complain(error(config::exit_code::absent,
                             "the file is empty, so nothing was changed. Use 'del' to delete "
                             "the key, or 'put' for an empty value"));
  co_return co_await write_edit(s, &was, *value, &d);
}

int run_edit(const invocation& in) {
  if (in.argument(0).empty()) return complain(usage("edit: the key is empty"));
  return end_like_child(run_client(in, [&in](command_context& s) { return edit_key(&s, {in.argument(0)}); }));
}

} // namespace

command_spec edit_command() {
  return {.name = "edit",
          .summary = "change a value in your editor",
          .arguments = {{.name = "KEY", .names = name_kind::key}},
          .details =
              "Opens the value in VISUAL, EDITOR or vi. It writes the result only if nobody has changed the key\n"
              "meanwhile. Otherwise it exits with 1, and keeps your text in a file. A key keeps its lease, and a\n"
              "missing key is created.\n"
              "\n"
              "A text without a final line end does not get the editor's. An empty file cancels the edit.",
          .examples = {"quorumd edit app/config.yaml", "EDITOR='code --wait' quorumd edit app/config.yaml"},
          .run = run_edit,
          .common = {.output = false}};
}

} // namespace quorumd::cli
