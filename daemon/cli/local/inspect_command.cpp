#include "config/phrases/plain_line.hpp"
#include "consensus/storage/inspect.hpp"
#include "consensus/storage/posix_files.hpp"
#include "daemon/cli/framework/access/encryption.hpp"
#include "daemon/cli/framework/access/streams.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/etcd_files/bolt_reader.hpp"
#include "daemon/etcd_files/etcd_import.hpp"

#include <format>

namespace quorumd::cli {
namespace {

const char* name_of(storage::inspected_kind kind) {
  switch (kind) {
  case storage::inspected_kind::segment:
    return "segment";
  case storage::inspected_kind::batch:
    return "batch";
  case storage::inspected_kind::record:
    return "record";
  case storage::inspected_kind::snapshot:
    return "snapshot";
  case storage::inspected_kind::block:
    return "block";
  case storage::inspected_kind::end:
    return "end";
  case storage::inspected_kind::damage:
    return "damage";
  default:
    return "problem";
  }
}

/// Prints each finding at once, because a file can be large.
class finding_printer {
 public:
  explicit finding_printer(bool json)
      : json_(json) {}

  void take(const storage::inspected& found) {
    ++found_;
    if (found.kind == storage::inspected_kind::problem) ++problems_;
    if (json_)
      take_json(found);
    else
      take_text(found);
    constexpr std::size_t enough = std::size_t{64} * 1024;
    if (out_.size() >= enough) flush();
  }

  /// Returns the exit code.
  int finish() {
    if (json_) out_ += found_ == 0 ? "[]\n" : "\n]\n";
    flush();
    if (problems_ != 0) {
      complain(std::format("{} would prevent a start", counted(problems_, "problem")));
      return config::exit_code::corruption;
    }
    return code_;
  }

 private:
  void take_json(const storage::inspected& found) {
    out_ += found_ == 1 ? "[\n" : ",\n";
    json_writer w(out_);
    w.begin_object().text("path", found.path).number("offset", found.offset).number("bytes", found.bytes);
    w.text("kind", name_of(found.kind)).text("text", found.text).end_object();
  }

  void take_text(const storage::inspected& found) {
    if (found.path != path_) {
      path_ = found.path;
      out_ += path_ + "\n";
    }
    out_ += std::format("{:12} {:9}  {:8}  {}\n", found.offset, found.bytes, name_of(found.kind),
                        phrases::plain_line(found.text));
  }

  void flush() {
    if (!closed_) closed_ = !print_part(out_, code_);
    out_.clear();
  }

  bool json_;
  std::string out_;
  std::string path_;
  std::uint64_t found_ = 0;
  std::uint64_t problems_ = 0;
  bool closed_ = false;
  int code_ = config::exit_code::ok;
};

/// A file in etcd's format has no blocks, so it gets one line.
storage::result<void> inspect_any_snapshot(storage::file_system& files, const std::string& path,
                                           const storage::inspection_sink& sink) {
  const auto file = files.open(path, storage::file_system::mode::read);
  if (!file || !etcd_files::is_bolt(**file)) return storage::inspect_snapshot(files, path, sink);
  const auto read = etcd_files::read_etcd_snapshot(**file, {});
  if (!read && read.error().code == storage::error_code::io) return read.error();
  storage::inspected found{};
  found.path = path;
  found.kind = read ? storage::inspected_kind::snapshot : storage::inspected_kind::problem;
  found.bytes = read ? read->summary.bytes : 0;
  found.text = read ? std::format("etcd's format, {}", counted(read->summary.pairs, "record")) : read.error().message();
  sink(found);
  return {};
}

int run_inspect(const invocation& in) {
  const std::string& what = in.argument(0);
  if (what != "wal" && what != "snapshot")
    return complain(usage(std::format("inspect: expected wal or snapshot, and got {}", shown(what))));
  storage::posix_files files;
  const auto input = open_snapshot_input(files, in.argument(1), in);
  if (!input) return complain(input.error());
  finding_printer printer(in.json());
  const storage::inspection_sink sink = [&](const storage::inspected& found) { printer.take(found); };
  const auto read = what == "wal" ? storage::inspect_wal(**input, (*input)->path(), sink)
                                  : inspect_any_snapshot(**input, (*input)->path(), sink);
  const int code = printer.finish();
  if (!read.has_error()) return code;
  complain(read.error().message());
  return read.error().code == storage::error_code::not_found ? config::exit_code::usage : config::exit_code::disk;
}

} // namespace

command_spec inspect_command() {
  return {.name = "inspect",
          .summary = "read a log or a snapshot offline",
          .arguments = {{"wal|snapshot"}, {"PATH"}},
          .options = {identity_option()},
          .details =
              "PATH is a snapshot file, a segment of the log, the directory of the segments, or a data directory.\n"
              "The command writes nothing and takes no lock. So it also reads the files of a running node, but what\n"
              "the node writes meanwhile may look damaged.\n"
              "\n"
              "Prints a line for each record: offset, size, type and content. Exits with 71 if something would\n"
              "prevent a start.",
          .examples = {"quorumd inspect wal /var/lib/quorumd/wal",
                       "quorumd inspect snapshot /var/lib/quorumd/snapshots/1-42.snap --output json"},
          .run = run_inspect,
          .common = {.endpoints = false, .timeout = false}};
}

} // namespace quorumd::cli
