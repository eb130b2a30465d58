#include "config/values.hpp"
#include "consensus/types/number.hpp"
#include "daemon/cli/cluster/member_order.hpp"
#include "daemon/cli/framework/command.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <format>
#include <optional>

namespace quorumd::cli {
namespace {

/// A setting of the cluster, with its name in the configuration file.
struct setting {
  std::string_view name;
  std::optional<std::uint64_t> kv::configure::* given;
  std::uint64_t kv::settings::* value;
  enum class unit : std::uint8_t { count, bytes, milliseconds } of;
};
using unit = setting::unit;
constexpr std::string_view timetable_prefix = "priority_at.";
constexpr std::array settings_known{
    setting{"history.keep_revisions", &kv::configure::keep_revisions, &kv::settings::keep_revisions, unit::count},
    setting{"history.bytes_max", &kv::configure::history_bytes_max, &kv::settings::history_bytes_max, unit::bytes},
    setting{"history.keep_for", &kv::configure::keep_for_ms, &kv::settings::keep_for_ms, unit::milliseconds},
    setting{"storage.quota_bytes", &kv::configure::quota_bytes, &kv::settings::quota_bytes, unit::bytes},
};

std::optional<std::uint64_t> parse(unit of, std::string_view text) {
  if (of == unit::bytes) return config::parse_size(text);
  if (of == unit::count) return parse_number(text);
  const auto time = config::parse_duration(text);
  return time ? std::optional(static_cast<std::uint64_t>(time->count())) : std::nullopt;
}

std::string hint_for(unit of, std::string_view text) {
  if (of == unit::bytes) return config::size_hint(text);
  return of == unit::count ? config::count_hint(text) : config::duration_hint(text);
}

std::string text_of(unit of, std::uint64_t value) {
  if (of == unit::bytes) return config::format_size(value);
  return of == unit::count ? std::to_string(value) : config::format_duration(std::chrono::milliseconds(value));
}

std::string_view example_of(unit of) {
  if (of == unit::bytes) return "a size like 256MiB";
  return of == unit::count ? "a whole number" : "a duration like 24h";
}

result<void> take(std::string_view word, kv::configure& to) {
  const std::size_t equals = word.find('=');
  const std::string_view name = word.substr(0, equals);
  const auto found =
      std::find_if(settings_known.begin(), settings_known.end(), [&](const setting& s) { return s.name == name; });
  if (found == settings_known.end()) {
    std::array<std::string_view, settings_known.size()> names;
    std::transform(settings_known.begin(), settings_known.end(), names.begin(),
                   [](const setting& s) { return s.name; });
    return usage(std::format("settings: {} is not a setting of the cluster{}", shown(name), suggestion(name, names)));
  }
  if (equals == std::string_view::npos)
    return usage(std::format("settings: expected {}=VALUE. 'quorumd settings' prints all values", name));
  const std::string_view text = word.substr(equals + 1);
  to.*found->given = parse(found->of, text);
  if (to.*found->given) return {};
  const std::string why = hint_for(found->of, text);
  return usage(std::format("settings: {} is {}, not {}{}", name, example_of(found->of), shown(text),
                           why.empty() ? "" : ": " + why));
}

/// The changes of one command. Timetables belong to the members, so they are a change of their own.
struct settings_order {
  std::optional<kv::configure> store;
  client::member_change timetables{.action = client::member_action::update, .members = {}, .promote = false};
};

result<void> take_timetable(std::string_view word, client::member_change& to) {
  const std::size_t equals = word.find('=');
  const std::string name(word.substr(0, equals).substr(timetable_prefix.size()));
  if (equals == std::string_view::npos)
    return usage(
        std::format("settings: expected priority_at.MEMBER='07:00-19:00 Europe/Berlin=80', and got {}", shown(word)));
  const std::string_view text = word.substr(equals + 1);
  for (const result<void>& valid : {check_member(name), check_timetable(text)})
    if (!valid) return usage(std::format("settings: {}: {}", shown(word.substr(0, equals)), valid.error().message()));
  to.members.push_back({.name = name, .address = {}, .new_name = {}, .priority = {}, .timetable = std::string(text)});
  return {};
}

int show(const command_context& s, const kv::settings& now, const client::members_reply& members) {
  std::string out;
  if (s.json) {
    json_writer w(out);
    w.begin_object();
    for (const setting& each : settings_known) {
      w.key(each.name);
      if (each.of == unit::milliseconds)
        w.text(text_of(each.of, now.*each.value));
      else
        w.number(now.*each.value);
    }
    for (const client::member_row& r : members.rows)
      if (!r.timetable.empty()) w.key(std::string(timetable_prefix) + r.name).text(r.timetable);
    w.end_object();
    return print(out + "\n");
  }
  for (const setting& each : settings_known) {
    out += std::format("{}={}\n", each.name, text_of(each.of, now.*each.value));
  }
  for (const client::member_row& r : members.rows) {
    if (r.timetable.empty()) continue;
    append_escaped(out, std::format("{}{}={}", timetable_prefix, r.name, r.timetable));
    out += "\n";
  }
  return print(out);
}

coro::task<int> change(command_context* s, const kv::configure* c, client::members_reply members) {
  client::client_body body = kv::command(*c);
  const client::call_result answer = co_await s->call(std::move(body));
  const auto* now = reply_of<kv::configure_reply>(answer);
  if (now == nullptr) co_return complain(failure_of(*s, answer));
  co_return show(*s, now->now, members);
}

coro::task<int> ask(command_context* s, client::members_reply members) {
  const auto rows = co_await ask_members(s);
  if (rows.has_error()) co_return complain(rows.error());
  // The member that has applied most has the newest settings.
  const client::status_row* newest = nullptr;
  for (const client::status_row& r : *rows)
    if (r.settings && (newest == nullptr || r.applied > newest->applied)) newest = &r;
  if (newest == nullptr)
    co_return complain(error(2, "the cluster has no settings yet. It gets them when it has a leader"));
  co_return show(*s, *newest->settings, members);
}

/// Sets or reads the timetables, and then the other settings.
coro::task<int> carry_out_settings(command_context* s, const settings_order* o) {
  const bool sets = !o->timetables.members.empty();
  client::client_body body = client::members_request{};
  if (sets) body = o->timetables;
  const coro::time_point deadline = s->deadline();
  const client::call_result answer = co_await s->client.call(std::move(body), deadline);
  // A node of the first version cannot list its members, and has no timetables.
  if (answer.has_error() && (sets || s->loop.now() >= deadline)) co_return complain(answer.error());
  const auto* const listed_members = body_of<client::members_reply>(answer);
  client::members_reply members = listed_members != nullptr ? *listed_members : client::members_reply();
  coro::task<int> rest = o->store ? change(s, &*o->store, std::move(members)) : ask(s, std::move(members));
  co_return co_await std::move(rest);
}

int run_settings(const invocation& in) {
  settings_order o;
  for (std::size_t i = 0; i < in.argument_count(); ++i) {
    const std::string& word = in.argument(i);
    const bool is_timetable = word.starts_with(timetable_prefix);
    if (!is_timetable && !o.store) o.store.emplace();
    const result<void> taken = is_timetable ? take_timetable(word, o.timetables) : take(word, *o.store);
    if (taken.has_error()) return complain(taken.error());
  }
  return run_client(in, [&](command_context& s) { return carry_out_settings(&s, &o); });
}

} // namespace

command_spec settings_command() {
  return {.name = "settings",
          .summary = "print or change the settings that all members share",
          .arguments = {{"NAME=VALUE", true, true}},
          .details =
              "  history.keep_revisions  maximum number of old revisions. 0: no limit\n"
              "  history.bytes_max       maximum memory for old revisions\n"
              "  history.keep_for        maximum age of old revisions. 0s: no limit\n"
              "  storage.quota_bytes     maximum memory for the store. Above it, puts are refused. 0B: no limit\n"
              "  priority_at.MEMBER      its priorities by the clock, as --priority-at of 'quorumd member'\n"
              "\n"
              "The first leader takes the initial values from its configuration. After that, only this command\n"
              "changes them, on all members at once. Prints all settings after the change.",
          .examples = {"quorumd settings", "quorumd settings history.keep_revisions=10000",
                       "quorumd settings history.keep_for=24h history.keep_revisions=0",
                       "quorumd settings history.bytes_max=1GiB storage.quota_bytes=16GiB",
                       "quorumd settings priority_at.n1='07:00-19:00 Europe/Berlin=80'"},
          .run = run_settings};
}

} // namespace quorumd::cli
