#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/measuring/latency_table.hpp"

#include <unistd.h>

#include <format>
#include <utility>

namespace quorumd::cli {
namespace {

struct latency_options {
  std::string node;
  bool watch = false;
  std::chrono::milliseconds interval{0}; ///< 0: since the nodes' start
};

std::string as_text(const std::vector<node_sight>& now, const std::vector<node_sight>& earlier) {
  std::string out;
  for (const node_sight& n : now) out += latency_table(n, same_node(earlier, n));
  return out;
}

/// Returns 0 if at least one node sent metrics. Otherwise prints the reasons and returns the exit code.
int code_for(const std::vector<node_sight>& now) {
  std::string why;
  for (const node_sight& n : now) {
    if (n.metrics) return config::exit_code::ok;
    why += std::format("{}{}: {}", why.empty() ? "" : "; ", n.row.name, n.error);
  }
  return complain(error(config::exit_code::unavailable, std::format("no node sent metrics: {}", why)));
}

/// Compares each sight with the one before, until nobody reads the output any more.
coro::task<int> watch(command_context* s, latency_options o, fleet* f) {
  std::vector<node_sight> earlier;
  bool lost = false;
  for (bool first = true;; first = false) {
    auto now = co_await f->look();
    if (now.has_error()) {
      if (first || !o.watch || !now.error().is_transient()) co_return complain(now.error());
      if (!std::exchange(lost, true))
        remark(std::format("{}. The tables continue when a member answers", now.error().message()));
      co_await s->loop.timers().sleep_for(o.interval);
      continue;
    }
    lost = false;
    if (!first || o.interval.count() == 0) {
      std::string text = s->json ? latency_json(*now, earlier) : as_text(*now, earlier);
      if (o.watch && !s->json && ::isatty(STDOUT_FILENO) == 1) text.insert(0, "\033[H\033[2J");
      int code = 0;
      if (!print_part(text, code)) co_return code;
      if (!o.watch) co_return code_for(*now);
    }
    earlier = std::move(*now);
    co_await s->loop.timers().sleep_for(o.interval);
  }
}

coro::task<int> latency(command_context* s, latency_options o) {
  fleet f(*s, o.node);
  const int code = co_await watch(s, std::move(o), &f);
  co_await f.stop();
  co_return code;
}

int run_latency(const invocation& in) {
  latency_options o{.node = in.text("node"),
                    .watch = in.has("watch"),
                    .interval = in.duration("interval", std::chrono::milliseconds(in.has("watch") ? 2000 : 0))};
  return run_client(in, [&](command_context& s) { return latency(&s, o); });
}

} // namespace

command_spec latency_command() {
  return {
      .name = "latency",
      .summary = "show where the time of puts and reads goes, on every node",
      .options = {{.name = "node",
                   .value = "NAME",
                   .kind = option_kind::text,
                   .help = "ask only this member",
                   .names = name_kind::member},
                  {"interval", "5s", option_kind::duration, "measure for this time, instead of since the nodes' start"},
                  {"watch", "", option_kind::flag, "print a table for each interval (default 2s)"}},
      .details =
          "Prints for each node how often puts and reads passed each stage, with p50, p99, maximum and mean\n"
          "time. Bars show the stage's place in the whole, by mean times. The stages of a put follow each\n"
          "other. Indented ones run at the same time: the commit waits for a majority of the disks. Values are\n"
          "at most 3% too high.\n"
          "\n"
          "docs/operating/latency.md explains the stages and what to do about each. Exits with 2 if no node sends\n"
          "metrics, unless --watch is set.",
      .examples = {"quorumd latency", "quorumd latency --node n1 --interval 10s", "quorumd latency --watch",
                   "quorumd latency --interval 5s --output json"},
      .run = run_latency};
}

} // namespace quorumd::cli
