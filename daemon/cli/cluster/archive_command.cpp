
#include "coro/utc.hpp"
#include "daemon/cli/cluster/archive_restore.hpp"
#include "daemon/cli/cluster/backup_download.hpp"
#include "daemon/cli/framework/access/encryption.hpp"
#include "daemon/cli/framework/access/streams.hpp"
#include "daemon/cli/framework/command.hpp"

#include <algorithm>
#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <filesystem>
#include <format>
#include <unistd.h>

namespace quorumd::cli {

namespace {

/// A kill does no harm to the archive. So a last round that hangs is cut short.
coro::task<void> stop_on_signal(coro::loop* loop, archive::archiver* running) {
  boost::asio::signal_set signals(loop->get_executor(), SIGINT, SIGTERM);
  co_await signals.async_wait(coro::use_task);
  running->stop();
  // Docker kills a container after 10 s.
  co_await loop->timers().sleep_for(std::chrono::seconds(8));
  complain("the last writes could not be archived in time");
  ::_exit(config::exit_code::unavailable);
}

coro::task<int> keep_archiving(command_context* s, const invocation* in, archive::archiver_options o) {
  const auto place = archive_place::open(s->loop, *in, in->text("to"));
  if (!place) co_return complain(place.error());
  o.timeout = s->timeout;
  archive::archiver one({s->loop, s->entropy, s->client, (*place)->store(),
                         [s](archive::archiver::backup_sink to) { return download_for_archive(s, std::move(to)); },
                         [](const std::string& text) { remark(text); }},
                        std::move(o));
  coro::task_group signals(s->loop);
  signals.spawn(stop_on_signal(&s->loop, &one));
  const archive::result<> last = co_await one.run();
  signals.cancel();
  co_await signals.join();
  if (last) co_return config::exit_code::ok;
  const bool is_slip = last.error().is == archive::failure::kind::policy;
  co_return complain(is_slip ? error_of(last.error()) : error(config::exit_code::unavailable, last.error().text));
}

int run_archiver(const invocation& in) {
  archive::archiver_options o;
  o.interval = in.duration("interval", o.interval);
  if (in.has("keep")) o.keep = in.duration("keep", {});
  if (in.has("keep-all")) o.keep = archive::for_ever;
  o.shortens_retention = in.has("shorten-retention");
  o.drops_recipients = in.has("drop-recipients");
  if (in.has("snapshot-every")) o.snapshot_every = in.duration("snapshot-every", {});
  if (in.has("keep") && in.has("keep-all"))
    return complain(usage("archive run: --keep and --keep-all exclude each other"));
  // `snapshot save --keep 14` counts backups, and so do other programs.
  if (const std::string keep = in.text("keep");
      in.has("keep") && is_bare_number(keep) && o.keep < std::chrono::hours(1))
    return complain(usage(
        std::format("archive run: --keep takes a time, and no number of backups. Add a unit, as in --keep {}d", keep)));
  if (o.shortens_retention && !in.has("keep")) return complain(usage("archive run: --shorten-retention needs --keep"));
  if (o.interval < std::chrono::milliseconds(100) || o.interval > std::chrono::minutes(2))
    return complain(usage("archive run: --interval must be from 100ms to 2m"));
  auto recipients = archive::read_recipients(in.all("encrypt-to"));
  if (!recipients) return complain(error_of(recipients.error()));
  o.recipients = std::move(*recipients);
  return run_client(in, [&](command_context& s) { return keep_archiving(&s, &in, o); });
}

void append_policy(json_writer& w, const archive::policy& p) {
  std::vector<std::string> keys(p.recipients.size());
  std::ranges::transform(p.recipients, keys.begin(), archive::recipient_text);
  w.text("cluster", p.cluster_name).texts("recipients", keys);
  if (p.keep == archive::for_ever)
    w.key("keep_ms").null();
  else
    w.number("keep_ms", static_cast<std::uint64_t>(p.keep.count()));
}

int print_archive(const std::vector<archive_place::history>& all, bool json) {
  std::vector<std::vector<std::string>> cells{{"HISTORY", "FROM", "UNTIL", "AGE", "CLUSTER", "KEPT"}};
  json_writer w;
  w.begin_object().key("histories").begin_array();
  for (const auto& [folder, chains, policy, is_ahead, has_damaged_policy] : all) {
    if (is_ahead) remark(std::format("history {} ends in the future, so a clock is or was wrong", folder.name()));
    w.begin_object()
        .text("history", folder.name())
        .number("snapshots", chains.bases().size())
        .number("pieces", chains.pieces());
    if (policy) append_policy(w, *policy);
    w.key("ranges").begin_array();
    for (const archive::time_range& r : chains.ranges()) {
      cells.push_back({folder.name(), coro::utc_text(r.from_ms), coro::utc_text(r.until_ms),
                       time_since(r.until_ms, coro::steady_clock().calendar_ms()), policy ? policy->cluster_name : "-",
                       policy ? archive::retention_text(policy->keep) : "-"});
      w.begin_object().text("from", cells.back()[1]).text("until", cells.back()[2]).end_object();
    }
    w.end_array().end_object();
  }
  const int code = print(json ? w.end_array().end_object().line() : in_columns(cells));
  if (all.back().chains.chain_to(archive::latest)) return code;
  return complain(error(
      config::exit_code::unavailable,
      std::format("the writes up to {} cannot be restored: an object is missing, or their snapshot is not complete yet",
                  coro::utc_text(all.back().chains.end_ms()))));
}

coro::task<int> read_archive(coro::loop* loop, const invocation* in) {
  const auto place = archive_place::open(*loop, *in, in->text("from"));
  if (!place) co_return complain(place.error());
  auto all = co_await (*place)->histories(in->text("history"));
  if (!all) co_return complain(all.error());
  if (in->argument(0) == "status") co_return print_archive(*all, in->json());
  co_return co_await restore_archive(in, std::move(*all));
}

result<void> check_archive_options(const invocation& in, const std::string& action) {
  const auto misuse = [&action](std::string_view what) { return usage(std::format("archive {}: {}", action, what)); };
  const std::string place = action == "run" ? "to" : "from";
  if (!in.has(place))
    return misuse(std::format("name the archive with --{0} DIRECTORY or --{0} s3://BUCKET/PREFIX", place));
  const std::pair<std::string, std::vector<std::string>> options_of[] = {
      {"run",
       {"to", "interval", "snapshot-every", "keep", "keep-all", "shorten-retention", "encrypt-to", "drop-recipients"}},
      {"status|verify|restore", {"from", "history"}},
      {"verify|restore", {"to-time", "identity"}},
      {"restore", {"keyspace", "format", "force"}}};
  for (const auto& [actions, options] : options_of)
    for (const std::string& option : options)
      if (in.has(option) && !actions.contains(action))
        return misuse(std::format("--{} only works with archive {}", option, actions));
  std::error_code absent;
  if (action == "run" &&
      std::filesystem::is_regular_file(std::filesystem::path(in.text("to")) / archive::head_name, absent))
    return misuse(std::format("{} is one history of an archive. Name the folder above it", shown(in.text("to"))));
  if (action != "restore")
    return in.argument_count() == 1 ? result<void>() : misuse("only 'archive restore' takes a file");
  if (in.argument_count() == 1 || is_stream(in.argument(1))) return misuse("name a file for the snapshot");
  for (const std::string& identity : in.all("identity"))
    if (std::filesystem::equivalent(identity, in.argument(1), absent))
      return misuse(std::format("{} holds the secret key. Name another file for the snapshot", shown(in.argument(1))));
  if (in.has("force") || ::access(in.argument(1).c_str(), F_OK) != 0) return {};
  return misuse(std::format("{} exists already. Choose another name, or use --force", shown(in.argument(1))));
}

int run_archive(const invocation& in) {
  const std::string& action = in.argument(0);
  if (action != "run" && action != "status" && action != "verify" && action != "restore")
    return complain(no_such_action(in.command(), action));
  if (const auto valid = check_archive_options(in, action); !valid) return complain(valid.error());
  if (action == "run") return run_archiver(in);
  const coro::steady_clock clock;
  coro::loop loop("archive", clock);
  return run_on_loop(loop, [&] { return read_archive(&loop, &in); });
}

} // namespace

command_spec archive_command() {
  return {
      .name = "archive",
      .summary = "keep a continuous backup, and restore any second of it",
      .arguments = {{"run|status|verify|restore"}, {"FILE", true}},
      .options = {{"to", "PLACE", option_kind::text, "run: a directory, or s3://BUCKET/PREFIX"},
                  {"interval", "DURATION", option_kind::duration, "run: store the new writes so often; default 5s"},
                  {"snapshot-every", "DURATION", option_kind::duration, "run: default 6h, or 10m for HotStuff"},
                  {"keep", "DURATION", option_kind::duration,
                   "run: remove what no restore within this time needs; default: as before, or 7d"},
                  {"keep-all", "", option_kind::flag, "run: remove nothing"},
                  {"shorten-retention", "", option_kind::flag, "run: --keep may be shorter than before"},
                  encrypt_option(),
                  {"drop-recipients", "", option_kind::flag, "run: --encrypt-to may lack earlier keys, or be missing"},
                  {"from", "PLACE", option_kind::text, "the archive to read"},
                  {"to-time", "TIME", option_kind::text,
                   "a time with its zone, or an age such as 10m; default: the end"},
                  {"history", "ID", option_kind::text, "choose among the histories that 'status' lists"},
                  identity_option(),
                  {"format", "quorumd|etcd", option_kind::choice,
                   "restore: with etcd, write a file that etcd can restore too"},
                  {"force", "", option_kind::flag, "restore: replace FILE if it exists"},
                  {"s3-endpoint", "URL", option_kind::text, "another store than AWS; default: AWS_ENDPOINT_URL"},
                  {"s3-region", "NAME", option_kind::text, "default: AWS_REGION, or us-east-1"},
                  {"s3-style", "path|virtual", option_kind::choice,
                   "the bucket's place in a URL; default: virtual only for AWS"},
                  {"s3-cacert", "FILE", option_kind::text, "the store's CA; default: AWS_CA_BUNDLE, or the system's"}},
      .details = "  run            store snapshots, and the log of all groups in between, until a signal ends it\n"
                 "  status         list the times that can be restored\n"
                 "  verify         restore in memory and compare hashes; without --to-time, also read every object,\n"
                 "                 and name the gaps between the times that can be restored\n"
                 "  restore FILE   write a snapshot of the cluster, or with --keyspace of one keyspace\n"
                 "\n"
                 "Only 'run' needs the cluster. Credentials for S3 come from AWS_ACCESS_KEY_ID and\n"
                 "AWS_SECRET_ACCESS_KEY, from ~/.aws, or from a role (docs/operating/s3.md). A HotStuff cluster gets\n"
                 "only snapshots.",
      .examples = {"quorumd archive run --to s3://backups/quorumd", "quorumd archive status --from /mnt/archive",
                   "quorumd archive restore old.snap --from s3://backups/quorumd --to-time 10m"},
      .run = run_archive,
      .lasting = true};
}

} // namespace quorumd::cli
