#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/measuring/screen.hpp"
#include "daemon/cli/measuring/top_frame.hpp"

#include <unistd.h>

#include <ctime>
#include <format>
#include <utility>

namespace quorumd::cli {
namespace {

constexpr std::chrono::milliseconds look_at_keys{100};

std::string head_line(std::chrono::milliseconds interval) {
  const std::time_t now = std::time(nullptr);
  std::tm parts{};
  ::localtime_r(&now, &parts); // the time zones of std::chrono ignore TZ
  return std::format("quorumd top  {:02}:{:02}:{:02}  every {:.1f} s  (q quits)", parts.tm_hour, parts.tm_min,
                     parts.tm_sec, static_cast<double>(interval.count()) / 1000);
}

/// Prints one frame as text, from two sights.
coro::task<int> show_once(command_context* s, fleet* f, std::chrono::milliseconds interval) {
  auto first = co_await f->look();
  if (first.has_error()) co_return complain(first.error());
  const keyspace_sight before = co_await look_at_keyspaces(s, false);
  co_await s->loop.timers().sleep_for(interval);
  auto second = co_await f->look();
  if (second.has_error()) co_return complain(second.error());
  const keyspace_sight after = co_await look_at_keyspaces(s, before.refused);
  const std::size_t width = output_columns().value_or(SIZE_MAX);
  std::string out;
  for (const std::string& line : top_frame(*second, *first, width)) out += line + "\n";
  for (const std::string& line : keyspace_frame(after, before, width)) out += line + "\n";
  const client_sight busiest = co_await look_at_busiest(f, {});
  for (const std::string& line : busiest_frame(busiest, width)) out += line + "\n";
  co_return print(out);
}

/// Redraws until a key quits. Shows and retries a cluster that cannot be reached.
coro::task<int> show(command_context* s, fleet* f, std::chrono::milliseconds interval) {
  screen view;
  std::vector<node_sight> earlier;
  keyspace_sight keyspaces;
  client_sight busiest;
  std::vector<std::string> lines;
  for (;;) {
    auto now = co_await f->look();
    lines = {head_line(interval)};
    if (now.has_error()) {
      lines.push_back(now.error().message());
    } else {
      for (std::string& line : top_frame(*now, earlier, view.measure().columns)) lines.push_back(std::move(line));
      earlier = std::move(*now);
      keyspace_sight latest = co_await look_at_keyspaces(s, keyspaces.refused);
      for (std::string& line : keyspace_frame(latest, keyspaces, view.measure().columns))
        lines.push_back(std::move(line));
      keyspaces = std::move(latest);
      busiest = co_await look_at_busiest(f, busiest);
      std::ranges::move(busiest_frame(busiest, view.measure().columns), std::back_inserter(lines));
    }
    if (!view.draw(lines)) co_return config::exit_code::ok;
    for (const coro::time_point until = s->loop.now() + interval; s->loop.now() < until;) {
      for (char key = view.key(); key != 0; key = view.key())
        if (key == 'q' || key == 'Q' || key == '\x03' || key == '\x04') co_return config::exit_code::ok;
      if (view.stale() && !view.draw(lines)) co_return config::exit_code::ok;
      co_await s->loop.timers().sleep_for(look_at_keys);
    }
  }
}

coro::task<int> top(command_context* s, std::chrono::milliseconds interval, bool once) {
  fleet f(*s, {});
  auto shown = once ? show_once(s, &f, interval) : show(s, &f, interval);
  const int code = co_await std::move(shown);
  co_await f.stop();
  co_return code;
}

int run_top(const invocation& in) {
  const bool once = in.has("once") || ::isatty(STDOUT_FILENO) != 1;
  const auto interval = in.duration("interval", std::chrono::milliseconds(once ? 1000 : 2000));
  return run_client(in, [&](command_context& s) { return top(&s, interval, once); });
}

} // namespace

command_spec top_command() {
  return {
      .name = "top",
      .summary = "watch the cluster live: roles, throughput, latency, queues, memory",
      .options = {{"interval", "2s", option_kind::duration, "time between two frames (with --once, the default is 1s)"},
                  {"once", "", option_kind::flag, "print one frame as text. This is the default without a terminal"}},
      .details = "Columns: puts and reads per second, with their p50 and p99 latency from arrival to answer; BATCH,\n"
                 "puts at a time; SYNC99, p99 of the log's syncs; LAG99, p99 of the loops' lag; QUEUED, requests in\n"
                 "queues; BEHIND, committed entries that are not applied yet; CONN, client connections; CPU, in\n"
                 "percent of one core; MEMORY, resident; DISK, size of the log; KEYS.\n"
                 "\n"
                 "A follower's puts are those that it forwarded to the leader. The admin socket and root also see the\n"
                 "busiest and the largest keyspaces, if the cluster has any. The last tables are the first rows of\n"
                 "'quorumd clients busiest', while clients use keys. Press q to quit.",
      .examples = {"quorumd top", "quorumd top --once --endpoint 10.0.0.1:2379,10.0.0.2:2379"},
      .run = run_top,
      .common = {.output = false}};
}

} // namespace quorumd::cli
