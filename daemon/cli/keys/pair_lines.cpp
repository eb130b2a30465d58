#include "daemon/cli/keys/pair_lines.hpp"

#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/kv/command.hpp"

#include <absl/strings/match.h>

#include <algorithm>
#include <format>
#include <ranges>
#include <utility>

namespace quorumd::cli {
namespace {

result<key_value> checked(key_value pair) {
  const std::size_t size = pair.key.size() + pair.value.size();
  if (pair.key.empty()) return usage("the key is empty");
  if (size > kv::request_bytes_max)
    return usage(
        std::format("key and value have {} bytes, and the limit is {}", grouped(size), grouped(kv::request_bytes_max)));
  return pair;
}

std::string without_spaces(std::string_view s) {
  s.remove_prefix(std::min(s.find_first_not_of(' '), s.size()));
  return std::string(s.substr(0, s.find_last_not_of(' ') + 1));
}

/// Which of the two columns has the keys, if the row names them; nothing for another row.
std::optional<std::size_t> key_column(const std::vector<std::string>& row) {
  const auto is = [&](std::size_t column, const char* name) {
    return absl::EqualsIgnoreCase(without_spaces(row[column]), name);
  };
  if (row.size() != 2) return std::nullopt;
  if (is(0, "key") && is(1, "value")) return 0;
  if (is(0, "value") && is(1, "key")) return 1;
  return std::nullopt;
}

/// The format of a file with this first line, whose name suggests `named`. A file from export may have any name.
pair_format format_with(std::string_view line, pair_format named) {
  if (!line.contains('\t') && parse_json_pair(line)) return pair_format::jsonl;
  if (named != pair_format::lines && (line.starts_with("{\"key") || parse_json_pair(line))) return pair_format::jsonl;
  return !line.contains('\t') ? named : pair_format::lines;
}

bool has_separator(std::string_view text) {
  return text.find_first_of(",;\t") != std::string_view::npos;
}

constexpr const char* cr_advice = "some lines seem to end with CR alone, and others with LF. Use one kind of line end";

std::string_view without_last(std::string_view text, char c) {
  return text.substr(0, text.find_last_not_of(c) + 1);
}

/// A key may consist of spaces, so a space before a tab makes a pair.
bool is_blank_line(std::string_view line) {
  return line.find_first_not_of(line.starts_with('\t') ? " \t" : " ") == std::string_view::npos;
}

/// Whether each part between two CRs could be a line of its own.
bool are_lines_between_crs(std::string_view text) {
  return std::ranges::all_of(std::views::split(text, '\r'), [](const auto& part) {
    const std::string_view line(part.begin(), part.end());
    return is_blank_line(line) || line.contains('\t') || line.starts_with('{');
  });
}

bool is_blank_field(const std::string& field) {
  return field.find_first_not_of(" \t") == std::string::npos;
}

bool is_blank_row(const std::vector<std::string>& row) {
  if (row.size() == 1) return row[0].find_first_not_of(" \t,;") == std::string::npos;
  return row[0].empty() && std::ranges::all_of(row, is_blank_field);
}

std::string format_advice(std::string_view line) {
  if (line.starts_with('{')) return ". For JSON objects, add --format jsonl";
  const std::string etcd = ". For the output of 'etcdctl get', give that command -w json";
  return line.find_first_of(",;") == std::string_view::npos
             ? etcd
             : std::format("{}. For a spreadsheet, add --format csv", etcd);
}

} // namespace

pair_format format_of_name(std::string_view path) {
  const auto ends = [&](const char* extension) {
    return absl::EndsWithIgnoreCase({path.data(), path.size()}, extension);
  };
  return ends(".csv") ? pair_format::csv : ends(".jsonl") || ends(".ndjson") ? pair_format::jsonl : pair_format::lines;
}

void append_pair(std::string& out, pair_format format, std::string_view key, std::string_view value) {
  if (format == pair_format::jsonl) {
    json_writer(out).begin_object().bytes("key", key).bytes("value", value).end_object();
  } else {
    // At the start of a file, import would take these bytes for a byte order mark.
    if (key.starts_with("\xef\xbb\xbf")) {
      out += R"(\xef\xbb\xbf)";
      key.remove_prefix(3);
    }
    append_escaped(out, key);
    out += '\t';
    append_escaped(out, value);
  }
  out += '\n';
}

result<key_value> parse_pair(pair_format format, std::string_view line) {
  key_value out;
  if (format == pair_format::jsonl) {
    auto pair = parse_json_pair(line);
    if (pair.has_error()) return pair.error();
    out = {std::move(pair->key), std::move(pair->value)};
  } else {
    const std::size_t tab = line.find('\t');
    if (tab == std::string_view::npos) return usage(std::format("no tab between key and value in {}", shown(line)));
    const std::string_view written = without_last(line.substr(tab + 1), '\t'); // empty columns may follow
    if (line.rfind('\t') != tab && has_lone_cr(line)) return usage(cr_advice);
    if (written.contains('\t'))
      return usage(std::format("expected two columns, a key and a value, and got {}. Remove the others, or write a tab "
                               "inside a field as \\t",
                               std::ranges::count(written, '\t') + 2));
    if (auto key = append_unescaped(out.key, line.substr(0, tab)); key.has_error())
      return usage(std::format("key, {}", key.error().message()));
    if (auto value = append_unescaped(out.value, written); value.has_error())
      return usage(std::format("value, {}", value.error().message()));
  }
  return checked(std::move(out));
}

void pair_lines::feed(std::string_view piece) {
  if (begin_ != 0) {
    buffer_.erase(0, begin_);
    searched_ -= begin_;
    begin_ = 0;
  }
  text_.feed(buffer_, piece);
}

void pair_lines::finish() {
  text_.finish(buffer_);
  finished_ = !text_.error(); // the error may have cut off the last line
}

/// A CR in a line that is one pair is data. If the line ends are mixed, LF counts, and parse_pair() refuses the line.
std::optional<bool> pair_lines::detect_cr_line_ends() const {
  const std::size_t lf = buffer_.find('\n', searched_);
  const bool has_lf = lf <= line_bytes_max;
  if (!has_lf && !finished_ && buffer_.size() <= line_bytes_max) return std::nullopt;
  const std::string_view front = without_last(std::string_view(buffer_).substr(0, std::min(lf, line_bytes_max)), '\r');
  if (!front.contains('\r')) return false;
  if (parse_json_pair(front) && front.substr(front.find('{')).contains('\r')) return false; // JSON's white space
  if (!has_lf) {
    const bool is_table = title_comes_ || (without_tab_ == pair_format::csv && buffer_.ends_with('\r'));
    return is_table || std::ranges::count(front, '\t') != 1 || are_lines_between_crs(front);
  }
  // An editor may have added one last LF.
  if (lf + 1 == buffer_.size() && !finished_) return std::nullopt;
  return lf + 1 == buffer_.size() && std::ranges::count(without_last(front, '\t'), '\t') != 1 &&
         are_lines_between_crs(front);
}

std::size_t pair_lines::find_line_end() {
  if (!cr_ends_lines_) {
    cr_ends_lines_ = detect_cr_line_ends();
    if (!cr_ends_lines_) return std::string::npos;
    searched_ = 0;
  }
  if (!*cr_ends_lines_) return buffer_.find('\n', searched_);
  if (begin_ != buffer_.size() && std::exchange(after_cr_, false) && buffer_[begin_] == '\n') {
    searched_ = ++begin_;
    ++taken_bytes_;
  }
  const std::size_t end = buffer_.find_first_of("\r\n", searched_);
  if (end != std::string::npos) after_cr_ = buffer_[end] == '\r';
  return end;
}

result<std::optional<std::string_view>> pair_lines::next_line() {
  std::size_t end = find_line_end();
  std::size_t after = end + 1;
  if (end == std::string::npos) {
    searched_ = buffer_.size() - (buffer_.ends_with('\n') && !cr_ends_lines_ ? 1 : 0); // that LF is judged again
    if (searched_ - begin_ > line_bytes_max)
      return usage(std::format("line {}: longer than {} bytes", line_number_ + 1, grouped(line_bytes_max)));
    if (!finished_ || begin_ == buffer_.size()) return std::optional<std::string_view>();
    end = after = buffer_.size();
  }
  const std::string_view line = std::string_view(buffer_).substr(begin_, end - begin_);
  ++line_number_;
  taken_bytes_ += after - begin_;
  begin_ = searched_ = after;
  return std::optional(without_last(line, '\r')); // export writes \x0d if it belongs to the value
}

result<std::optional<std::vector<std::string>>> pair_lines::next_record() {
  if (record_ends_) {
    const std::optional<bool> are_cr = record_ends_->are_cr(std::string_view(buffer_).substr(begin_), finished_);
    if (!are_cr) return std::optional<std::vector<std::string>>();
    if (*are_cr) records_.end_records_at_cr();
    record_ends_.reset();
  }
  bool complete = false;
  while (!complete && begin_ != buffer_.size()) {
    const char c = buffer_[begin_++];
    ++taken_bytes_;
    if (records_.size() == 0) line_number_ = line_ends_ + records_.line_ends() + 1;
    complete = records_.take(c);
    if (records_.columns() > csv_columns_max)
      return usage(std::format("line {}: more than {} columns", line_number_, grouped(csv_columns_max)));
  }
  searched_ = begin_;
  if (!complete && finished_ && records_.in_quotes())
    return usage(std::format("line {}: a quote is opened and never closed", line_number_));
  if (records_.size() > line_bytes_max)
    return usage(std::format("line {}: longer than {} bytes", line_number_, grouped(line_bytes_max)));
  if (!complete && !(finished_ && records_.finish())) return std::optional<std::vector<std::string>>();
  return std::optional(records_.take_fields());
}

result<std::optional<key_value>> pair_lines::pair_of(std::uint64_t line, std::vector<std::string> row) {
  const auto wrong = [&](const std::string& what) { return usage(std::format("line {}: {}", line, what)); };
  if (row.size() != 2 && std::ranges::any_of(row, has_lone_cr)) return wrong(cr_advice);
  if (row.size() != 2) return wrong(std::format("expected two columns, a key and a value, and got {}", row.size()));
  if (!is_utf8(row[0]) || !is_utf8(row[1])) return wrong("this is not UTF-8: save the table as 'CSV UTF-8'");
  if (value_first_) std::swap(row[0], row[1]);
  auto pair = checked({std::move(row[0]), std::move(row[1])});
  if (pair.has_error()) return wrong(pair.error().message());
  doubts_.look_at_pair(line, pair->key, pair->value);
  return std::optional(std::move(*pair));
}

result<std::optional<key_value>> pair_lines::next_row() {
  constexpr std::size_t above_titles_max = 5;
  while (!table_begun_ || rows_.empty()) {
    auto record = next_record();
    if (record.has_error()) return record.error();
    if (!*record && !finished_) return std::optional<key_value>();
    if (!*record) {
      table_begun_ = true;
      break;
    }
    std::vector<std::string>& row = **record;
    // Columns that are no longer in use. After a CR, an empty one may be the value of another pair.
    while (row.size() > 2 && is_blank_field(row.back()) && !records_.had_text_after_cr()) row.pop_back();
    if (is_blank_row(row)) {
      if (!table_begun_ && row.size() > 1 && std::exchange(title_comes_, false)) doubts_.note_empty_title(line_number_);
      continue;
    }
    if (row.size() > 1 && !row[1].empty()) records_.keep_spaces_by_default();
    if (!table_begun_) {
      if (row[0] == "sep=" && std::ranges::all_of(row | std::views::drop(1), is_blank_field)) {
        separator_named_ = true; // Excel names it in a first line, sep=;
        continue;
      }
      if (const auto keys = key_column(row)) {
        table_begun_ = true;
        value_first_ = *keys == 1;
        for (const auto& above : std::exchange(rows_, {})) doubts_.note_row_above_titles(above.first);
        continue;
      }
      if (title_comes_ && std::ranges::any_of(row, has_lone_cr)) return usage(cr_advice);
      if (title_comes_ && !separator_named_ && std::ranges::any_of(row, has_separator))
        return usage(
            "the title leaves open what separates the columns. Delete it, or put a line such as sep=; above it");
      // A single cell may be the name of the table, above the titles of its columns.
      table_begun_ = (row.size() > 1 && !row[1].empty()) || rows_.size() == above_titles_max;
      if (std::exchange(title_comes_, false)) continue;
    }
    if (row.size() == 2 && notes_spaces_ && records_.had_spaces()) doubts_.note_spaces(line_number_, records_.trims());
    rows_.emplace_back(line_number_, std::move(row));
  }
  if (rows_.empty()) return std::optional<key_value>();
  auto [line, row] = std::move(rows_.front());
  rows_.pop_front();
  return pair_of(line, std::move(row));
}

bool pair_lines::begins_dump(std::string_view line) const {
  return !table_begun_ && !title_comes_ && format_ == pair_format::lines && without_tab_ != pair_format::csv &&
         json_dump::begins_with(line);
}

result<std::optional<key_value>> pair_lines::next_entry() {
  if (title_comes_) return usage("--title is for tables, and JSON objects have none");
  std::string_view rest = std::string_view(buffer_).substr(begin_);
  auto entry = dump_.next(rest, finished_);
  searched_ = buffer_.size() - rest.size();
  taken_bytes_ += searched_ - std::exchange(begin_, searched_);
  if (entry && !*entry) return std::optional<key_value>();
  auto pair = entry ? checked({std::move((*entry)->key), std::move((*entry)->value)}) : entry.error();
  if (!pair) return usage(std::format("{}: {}", dump_.place(line_ends_), pair.error().message()));
  return std::optional(std::move(*pair));
}

result<std::optional<key_value>> pair_lines::next() {
  auto pair = next_in_buffer();
  if (pair && !*pair && text_.error())
    return usage(std::format("line {}: this is not text: {}", text_.error_line(), text_.error().message()));
  return pair;
}

result<std::optional<key_value>> pair_lines::next_in_buffer() {
  if (format_ == pair_format::json) return next_entry();
  if (format_ == pair_format::csv) return next_row();
  for (;;) {
    const std::size_t line_begin = begin_;
    const auto line = next_line();
    // etcdctl writes one line, which may be longer than any other.
    if (begins_dump(line ? line->value_or("") : std::string_view(buffer_).substr(line_begin))) {
      format_ = pair_format::json;
      taken_bytes_ -= std::exchange(begin_, line_begin) - line_begin;
      line_ends_ = line ? line_number_ - 1 : line_number_;
      return next_entry();
    }
    if (line.has_error()) return line.error();
    if (!*line) return std::optional<key_value>();
    if (is_blank_line(**line)) {
      if ((*line)->contains('\t') && std::exchange(title_comes_, false)) doubts_.note_empty_title(line_number_);
      continue;
    }
    const bool decides = !table_begun_ && format_ == pair_format::lines;
    if (decides) format_ = format_with(**line, without_tab_);
    if (decides && format_ == pair_format::lines && without_tab_ != format_) doubts_.note_other_name();
    const bool lacks_first_tab = decides && (*line)->find('\t') == std::string_view::npos;
    if (format_ == pair_format::csv) { // the line is read again, as a record
      taken_bytes_ -= std::exchange(begin_, line_begin) - line_begin;
      line_ends_ = line_number_ - 1;
      return next_row();
    }
    table_begun_ = true;
    if (title_comes_ && parse_json_pair(**line)) return usage("--title is for tables, and JSON objects have none");
    if (title_comes_ && has_lone_cr(**line)) return usage(cr_advice);
    if (std::exchange(title_comes_, false)) continue;
    auto pair = parse_pair(format_, **line);
    if (pair.has_error())
      return usage(std::format("line {}: {}{}", line_number_, pair.error().message(),
                               lacks_first_tab && format_ == pair_format::lines ? format_advice(**line) : ""));
    if (format_ == pair_format::lines) doubts_.look(line_number_, **line);
    return std::optional<key_value>(std::move(*pair));
  }
}

} // namespace quorumd::cli
