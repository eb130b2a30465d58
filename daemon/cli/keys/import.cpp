#include "coro/event.hpp"
#include "coro/task_group.hpp"
#include "coro/worker.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/terminal/progress_bar.hpp"
#include "daemon/cli/keys/pair_lines.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <format>
#include <optional>
#include <set>
#include <utility>

namespace quorumd::cli {
namespace {

constexpr std::size_t window_puts = 1024;
constexpr std::size_t window_bytes = std::size_t{8} * 1024 * 1024;
constexpr std::size_t piece_bytes = std::size_t{256} * 1024;
constexpr coro::duration short_pause = std::chrono::milliseconds(20);

/// The file to import. Closed at the end, unless it is standard input.
class input_file {
 public:
  explicit input_file(const std::string& path)
      : name_(path == "-" ? "standard input" : path)
      , fd_(path == "-" ? STDIN_FILENO : ::open(path.c_str(), O_RDONLY | O_CLOEXEC)) {
    struct stat about{};
    if (fd_ >= 0 && ::fstat(fd_, &about) == 0 && S_ISREG(about.st_mode))
      bytes_ = static_cast<std::uint64_t>(about.st_size);
  }
  input_file(const input_file&) = delete;
  input_file& operator=(const input_file&) = delete;
  ~input_file() {
    if (fd_ > STDIN_FILENO) ::close(fd_);
  }

  [[nodiscard]] bool open() const { return fd_ >= 0; }
  [[nodiscard]] const std::string& name() const { return name_; }
  /// The file's size; 0 if unknown.
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

  /// Reads the next piece, which is empty at the end. Blocks.
  [[nodiscard]] result<std::string> read() const {
    std::string out(piece_bytes, '\0');
    for (;;) {
      const ssize_t n = ::read(fd_, out.data(), out.size());
      if (n < 0 && errno == EINTR) continue;
      if (n < 0) return usage(std::format("{}: {}", name_, std::strerror(errno)));
      out.resize(static_cast<std::size_t>(n));
      return out;
    }
  }

 private:
  std::string name_;
  int fd_;
  std::uint64_t bytes_ = 0;
};

/// One import. A feeder cuts the input into pairs and starts a put for each, within a window and in one session.
class importer {
 public:
  importer(command_context& s, const input_file& in, pair_options options)
      : session_(s)
      , cluster_session_(s.client, s.entropy)
      , input_(in)
      , lines_(options)
      , reader_("import")
      , puts_(s.loop)
      , room_(s.loop)
      , bar_("imported", s.loop.now())
      , progress_at_(s.loop.now()) {}

  coro::task<int> run() {
    co_await begin();
    co_await feed();
    co_await puts_.join();
    if (failure_.empty()) co_await cluster_session_.close(session_.loop.now() + session_close_max);
    co_return report();
  }

 private:
  coro::task<void> begin() {
    const auto opened = co_await cluster_session_.open(session_.deadline(), session_idle_max);
    if (!opened.has_error()) co_return session_.client.remember_owner();
    const auto code = opened.error().code();
    if (code != wire::request_errc::refused && code != wire::request_errc::invalid)
      fail(opened.error().message());
    else
      remark(std::format("the cluster refuses a session, so the import pauses for --timeout after each put "
                         "without an answer ({})",
                         opened.error().message()));
  }

  /// Starts a put for every pair, until the input ends or an error occurs.
  coro::task<void> feed() {
    bool ended = false;
    while (failure_.empty() && !bad_input_ && !ended) {
      const input_file* const in = &input_;
      auto job = [in] { return in->read(); };
      const result<std::string> piece = co_await coro::run_on(reader_, session_.loop, job);
      if (piece.has_error()) {
        bad_input_ = piece.error();
        co_return;
      }
      ended = piece->empty();
      if (ended) lines_.finish();
      lines_.feed(*piece);
      co_await hand_out();
    }
  }

  coro::task<void> hand_out() {
    while (failure_.empty()) {
      auto pair = lines_.next();
      if (pair.has_error()) {
        bad_input_ = usage(std::format("{}: {}", input_.name(), pair.error().message()));
        co_return;
      }
      if (!*pair) co_return;
      if ((*pair)->key.starts_with(link_keys)) { // a mark would lock its keys before they are imported
        if (!std::exchange(told_of_links_, true))
          remark("the keys under quorumd-link/ describe one cluster, and are left out");
        continue;
      }
      // A later put of the same key must not overtake an earlier one.
      while (!has_room((*pair)->key)) co_await room_.wait();
      while (failure_.empty() && session_.loop.now() < held_until_) co_await wait_for_lost_puts();
      if (!failure_.empty()) co_return;
      keys_.insert((*pair)->key);
      bytes_ += (*pair)->key.size() + (*pair)->value.size();
      auto turn = cluster_session_.is_open() ? cluster_session_.begin() : client::client_session::turn();
      puts_.spawn(put(std::move((*pair)->key), std::move((*pair)->value), std::move(turn)));
      show();
    }
  }

  /// Without a session, a member may still apply an earlier attempt after a later line's put. It keeps no request
  /// longer than the call's timeout.
  coro::task<void> wait_for_lost_puts() {
    co_await session_.loop.timers().sleep_until(held_until_);
    progress_at_ = session_.loop.now(); // no answer could arrive during the pause
  }

  [[nodiscard]] bool has_room(const std::string& key) const {
    if (!failure_.empty()) return true; // the import has failed, so the next put is not sent
    return keys_.size() < window_puts && bytes_ < window_bytes && cluster_session_.has_room() && !keys_.contains(key);
  }

  coro::task<void> put(std::string key, std::string value, client::client_session::turn turn) {
    const auto repeat =
        cluster_session_.is_open() ? client::client::repeat::idempotent : client::client::repeat::certain;
    while (failure_.empty()) {
      client::client_body body = kv::command(kv::put{.key = key, .value = value});
      const client::call_result answer =
          co_await session_.client.call(std::move(body), session_.deadline(), repeat, turn.call());
      if (answer.has_value()) {
        ++acknowledged_;
        progress_at_ = session_.loop.now();
        break;
      }
      if (!may_repeat(answer.error())) {
        fail(answer.error().message());
        break;
      }
      if (answer.error().code() == wire::request_errc::unknown) {
        ++repeated_;
        if (!cluster_session_.is_open()) held_until_ = session_.loop.now() + session_.timeout;
      }
      co_await session_.loop.timers().sleep_for(short_pause);
    }
    {
      const auto ended = std::move(turn);
    } // so that the next put of the session may begin
    keys_.erase(key);
    bytes_ -= key.size() + value.size();
    show();
    room_.set();
  }

  [[nodiscard]] bool may_repeat(const client::call_error& e) const {
    return e.is_transient() && session_.loop.now() - progress_at_ < session_.timeout;
  }

  /// Ends the import after a put that cannot succeed: sends nothing further and repeats nothing.
  void fail(const std::string& message) {
    if (failure_.empty()) failure_ = message;
    room_.set();
  }

  void show() {
    const double share = input_.bytes() == 0
                             ? -1
                             : static_cast<double>(lines_.taken_bytes() - std::min(lines_.taken_bytes(), bytes_)) /
                                   static_cast<double>(input_.bytes());
    bar_.update(share, acknowledged_, session_.loop.now());
  }

  int report() {
    bar_.clear();
    if (bad_input_) complain(bad_input_->message());
    if (!failure_.empty()) complain(failure_);
    for (const std::string& note : lines_.notes()) remark(note);
    repeated_ += session_.client.counters().repeats;
    if (repeated_ != 0)
      remark(std::format("{} without an answer {} sent again; each takes effect once", counted(repeated_, "put"),
                         repeated_ == 1 ? "was" : "were"));
    std::string out;
    if (session_.json)
      json_writer(out).begin_object().number("acknowledged", acknowledged_).number("repeated", repeated_).end_object();
    else
      out = std::format("acknowledged {}", acknowledged_);
    const int printed = print(out + "\n");
    if (!failure_.empty()) return config::exit_code::unavailable;
    return bad_input_ ? bad_input_->exit_code() : printed;
  }

  command_context& session_;
  client::client_session cluster_session_;
  const input_file& input_;
  pair_lines lines_;
  coro::thread_worker reader_;
  coro::task_group puts_;
  coro::event room_;
  progress_bar bar_;
  std::set<std::string, std::less<>> keys_; ///< keys in flight
  std::size_t bytes_ = 0;                   ///< size of the pairs in flight
  std::uint64_t acknowledged_ = 0;
  std::uint64_t repeated_ = 0;
  coro::time_point progress_at_;
  coro::time_point held_until_;    ///< no put before this time
  std::optional<error> bad_input_; ///< why reading stopped; pairs from before are still put
  bool told_of_links_ = false;
  std::string failure_; ///< why all puts stopped
};

coro::task<int> import(command_context* s, const input_file* in, pair_options options) {
  importer i(*s, *in, options);
  const int code = co_await i.run();
  co_return code;
}

int run_import(const invocation& in) {
  const input_file file(in.argument(0));
  if (!file.open()) return complain(usage(std::format("{}: {}", in.argument(0), std::strerror(errno))));
  const std::string name = in.text("format");
  const auto format = name == "jsonl"  ? pair_format::jsonl
                      : name == "json" ? pair_format::json
                      : name == "csv"  ? pair_format::csv
                                       : pair_format::lines;
  const pair_options options{.format = format,
                             .without_tab = in.has("format") ? format : format_of_name(in.argument(0)),
                             .has_title = in.has("title"),
                             .spaces = !in.has("spaces")             ? csv_spaces::detect
                                       : in.text("spaces") == "trim" ? csv_spaces::trim
                                                                     : csv_spaces::keep};
  if (in.has("spaces") && options.without_tab != pair_format::csv)
    return complain(usage("import: --spaces is for --format csv. In the other formats, spaces are always data"));
  constexpr bool patient = true;
  return run_client(in, [&](command_context& s) { return import(&s, &file, options); }, patient);
}

} // namespace

command_spec import_command() {
  return {
      .name = "import",
      .summary = "put every line of a file",
      .arguments = {{"FILE"}},
      .options = {{"format", "lines|jsonl|csv|json", option_kind::choice,
                   "key<TAB>value, JSON lines, a spreadsheet, or a dump"},
                  {"title", "", option_kind::flag, "leave out the first line, which names the columns"},
                  {"spaces", "keep|trim", option_kind::choice, "csv: keep or trim the spaces around a field"}},
      .details =
          "FILE '-' is standard input. 'export' writes the first two formats.\n"
          "  lines  key<TAB>value, with the escapes \\t \\n \\\\ \\xHH\n"
          "  jsonl  {\"key\": …, \"value\": …} in each line, or key_base64 and value_base64\n"
          "  csv    two columns of a spreadsheet, separated by comma, semicolon or tab\n"
          "  json   the output of 'etcdctl get -w json', 'consul kv export' or 'quorumd get -w json'. It needs\n"
          "         no --format. Entries that name a lease are left out, with a note\n"
          "Without --format, a file named *.csv, *.jsonl or *.ndjson has that format, unless its first line has\n"
          "a tab. In csv, the titles 'key' and 'value' need no --title.\n"
          "\n"
          "In csv, the title or else the first pair decides about spaces outside quotes: after 'key, value'\n"
          "they are trimmed, and after 'key,value' they are kept. A note says so.\n"
          "\n"
          "Files may have CR LF or CR line ends, blank lines, empty columns at the end, and a byte order mark,\n"
          "which UTF-16 needs. The members of JSON may have any order; a large dump may then need space in TMPDIR.\n"
          "\n"
          "If the leader changes or an endpoint is silent, the import repeats the puts without an answer. Each\n"
          "takes effect once. A note says how many were repeated. Lines for the same key keep their order.\n"
          "\n"
          "The import stops at a line that it cannot read, with exit code 64 and the line's number. All lines\n"
          "before it are stored, and none after it. It fails with exit code 2 if a put fails, or if nothing is\n"
          "acknowledged for --timeout. The last line printed is the number of acknowledged puts.",
      .examples = {"quorumd import words.tsv", "quorumd export | quorumd import - --endpoint 10.0.0.9:2379",
                   "quorumd import settings.csv --title"},
      .run = run_import,
      .bulk = true};
}

} // namespace quorumd::cli
