#include "daemon/cli/framework/access/node_settings.hpp"
#include "daemon/cli/framework/access/streams.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/measuring/latency_table.hpp"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <format>
#include <utility>

namespace quorumd::cli {
namespace {

struct profile_options {
  std::string what; ///< cpu, heap or mailbox
  std::chrono::seconds length{10};
  std::string file;
};

int write_file(const std::string& path, std::string_view bytes) {
  if (path == "-") {
    const auto out = output_stream::open(path);
    if (!out) return complain(out.error());
    const auto sent = (*out)->write(bytes);
    return sent ? config::exit_code::ok : complain(sent.error());
  }
  std::FILE* const f = std::fopen(path.c_str(), "we");
  const bool written = f != nullptr && std::fwrite(bytes.data(), 1, bytes.size(), f) == bytes.size();
  const bool closed = f != nullptr && std::fclose(f) == 0;
  if (written && closed) return config::exit_code::ok;
  complain(std::format("cannot write {}: {}", shown(path), std::strerror(errno)));
  return config::exit_code::unavailable;
}

coro::task<int> take_profile(command_context* s, profile_options o) {
  client::client_body body = client::profile_request{
      .kind = o.what == "cpu" ? client::profile_kind::cpu : client::profile_kind::heap, .length = o.length};
  const coro::time_point deadline = s->deadline() + o.length;
  const client::call_result answer = co_await s->client.call(std::move(body), deadline);
  const auto* p = body_of<client::profile_reply>(answer);
  if (p == nullptr) co_return complain(failure_of(*s, answer));
  const std::string file = o.file.empty() ? "quorumd." + o.what + ".prof" : o.file;
  const int code = write_file(file, p->bytes);
  if (code != config::exit_code::ok) co_return code;
  remark(std::format("{}: {}. Read it with: google-pprof --text quorumd {}", file, p->note,
                     is_stream(file) ? "FILE" : file));
  co_return config::exit_code::ok;
}

/// Prints the work of this node's mailboxes and loops during this time. They are always measured, so nothing must be
/// switched on.
coro::task<int> watch_mailboxes(command_context* s, profile_options o) {
  std::vector<node_sight> looks(2);
  for (node_sight& look : looks) {
    if (&look != &looks.front()) co_await s->loop.timers().sleep_for(o.length);
    client::client_body body = client::metrics_request{};
    client::call_result answer = co_await s->call(std::move(body));
    const auto* m = body_of<client::metrics_reply>(answer);
    if (m == nullptr) co_return complain(failure_of(*s, answer));
    look.metrics = *m;
    look.row.name = m->node;
  }
  const client::metrics_reply* before = same_node({looks[0]}, looks[1]) == nullptr ? nullptr : &*looks[0].metrics;
  const std::string text = s->json ? mailbox_json(looks[1], before) : mailbox_table(looks[1], before);
  co_return o.file.empty() || o.file == "-" ? print(text) : write_file(o.file, text);
}

coro::task<int> refuse_endpoint() {
  co_return complain(
      usage("profile: this only works through the admin socket of a node on this machine. Use --socket PATH"));
}

int run_profile(const invocation& in) {
  profile_options o{
      .what = in.argument(0), .length = std::chrono::seconds(in.count("seconds", 10)), .file = in.text("out")};
  if (o.what != "cpu" && o.what != "heap" && o.what != "mailbox")
    return complain(usage(std::format("profile: expected cpu, heap or mailbox, and got {}", shown(o.what))));
  if (o.length > std::chrono::seconds(300)) return complain(usage("profile: --seconds is at most 300"));
  return run_client(in, [&](command_context& s) {
    if (s.options.endpoints.front().socket_path.empty()) return refuse_endpoint();
    return o.what == "mailbox" ? watch_mailboxes(&s, o) : take_profile(&s, o);
  });
}

} // namespace

command_spec profile_command() {
  return {.name = "profile",
          .summary = "show what a node on this machine spends CPU, memory or waiting time on",
          .arguments = {{"cpu|heap|mailbox"}},
          .options = {{"seconds", "N", option_kind::positive, "length in seconds, at most 300 (default 10)"},
                      {"out", "FILE", option_kind::text,
                       "output file or '-' (default quorumd.cpu.prof, quorumd.heap.prof)", false, 'o'}},
          .details =
              "  cpu      samples of the running code, 100 per second\n"
              "  heap     all allocations during this time, and those that still exist. Slows allocations down\n"
              "  mailbox  how long batches waited in the mailboxes between loops and for their locks, and how late\n"
              "           the loops' timers ran\n"
              "\n"
              "Works only through the node's admin socket, one profile at a time, and ends with this command.\n"
              "Without a profile, the node runs at full speed.\n"
              "\n"
              "cpu and heap write files for google-pprof (package google-perftools): google-pprof --text\n"
              "/usr/bin/quorumd FILE. To sample the whole heap instead, start the node with\n"
              "TCMALLOC_SAMPLE_PARAMETER=524288 in its environment (systemctl edit quorumd).",
          .examples = {"quorumd profile cpu --seconds 10 --socket /run/quorumd/admin.sock -o cpu.prof",
                       "quorumd profile heap --seconds 30", "quorumd profile mailbox --seconds 5"},
          .run = run_profile};
}

} // namespace quorumd::cli
