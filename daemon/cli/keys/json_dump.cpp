#include "daemon/cli/keys/json_dump.hpp"

#include "consensus/types/base64.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"

#include <absl/strings/ascii.h>
#include <boost/json/basic_parser_impl.hpp>

#include <algorithm>
#include <array>
#include <deque>
#include <format>
#include <map>
#include <utility>

namespace quorumd::cli {
namespace {

constexpr const char* known_dumps =
    "expected the JSON of 'etcdctl get -w json', 'consul kv export' or 'quorumd get -w json'";

constexpr const char* dump_lacks_values =
    R"(no entry has a value, as after --keys-only. To store empty values, add "value":"" to the first entry)";
constexpr std::size_t held_bytes_max = std::size_t{64} * 1024 * 1024;

/// Decides which fields are base64. The text cannot, because a word such as `true` is valid base64.
enum class dump_source : std::uint8_t { unknown, etcd, consul, quorumd };

/// Makes pairs of the entries of a dump, and counts what gets lost.
class dump_entries {
 public:
  /// Takes a member of the current entry. Returns an objection, or an empty text.
  std::string add(const std::string& name, std::string text, bool is_string) {
    static constexpr std::array data{"key", "value", "key_base64", "value_base64"};
    static constexpr std::array others{"lease", "flags", "session", "namespace", "partition"};
    const bool is_data = std::ranges::count(data, name) != 0;
    if (!is_data && std::ranges::count(others, name) == 0) return {};
    if (is_data && !is_string) return std::format("the {} must be a string", name);
    return fields_.emplace(name, std::move(text)).second ? "" : std::format("the {} is given twice", name);
  }

  /// Ends the entry. Returns nothing if it is left out.
  result<std::optional<json_pair>> finish(dump_source from) {
    auto fields = std::exchange(fields_, {});
    const auto is_set = [&](const char* name) { return !fields[name].empty() && fields[name] != "0"; };
    if (from == dump_source::consul && !fields.contains("flags"))
      return usage(std::format("{}. For other pairs, put one object in each line and add --format jsonl", known_dumps));
    const std::string space = fields["partition"] + "/" + fields["namespace"];
    if (std::exchange(space_, space).value_or(space) != space)
      return usage("the keys are from several namespaces, and could overwrite each other. Export each by itself");
    has_values_ |= from != dump_source::etcd || fields.contains("value");
    if (from == dump_source::etcd) fields.try_emplace("value"); // etcdctl leaves an empty value out
    auto key = bytes_of(fields, "key", from == dump_source::etcd);
    if (!key) return key.error();
    auto value = bytes_of(fields, "value", from != dump_source::quorumd);
    if (!value) return value.error();
    if (is_set("lease") || is_set("session")) {
      if (leased_++ == 0) first_leased_ = shown(*key);
      return std::optional<json_pair>();
    }
    if (is_set("flags")) ++flagged_;
    return std::optional(json_pair{std::move(*key), std::move(*value)});
  }

  [[nodiscard]] std::vector<std::string> notes() const {
    std::vector<std::string> out;
    if (leased_ != 0)
      out.push_back(std::format("keys with a lease or a session were left out, because they would never end ({}, the "
                                "first is {}). To store them for good, remove that member from their entries",
                                counted(leased_, "key"), first_leased_));
    if (flagged_ != 0) out.push_back(std::format("Consul's flags were not stored ({})", counted(flagged_, "key")));
    return out;
  }

  /// Whether any entry so far had a value. Until then, the dump may be a mere list of keys.
  [[nodiscard]] bool has_values() const { return has_values_; }

 private:
  using field_map = std::map<std::string, std::string>;

  static result<std::string> bytes_of(const field_map& fields, const std::string& name, bool is_base64) {
    const auto found = fields.find(fields.contains(name) ? name : name + "_base64");
    if (found == fields.end()) return usage(std::format("the member \"{}\" is missing", name));
    if (!is_base64 && found->first == name) return found->second;
    auto bytes = from_canonical_base64(found->second);
    if (!bytes) return usage(std::format("the {} {} is not base64", name, shown(found->second)));
    return std::move(*bytes);
  }

  field_map fields_;
  std::optional<std::string> space_;
  std::string first_leased_;
  bool has_values_ = false;
  std::uint64_t leased_ = 0;
  std::uint64_t flagged_ = 0;
};

/// Finds the entries among the events of Boost's parser.
class dump_handler {
 public:
  using code = boost::json::error_code;
  using text = boost::json::string_view;
  static constexpr std::size_t max_object_size = SIZE_MAX;
  static constexpr std::size_t max_array_size = SIZE_MAX;
  static constexpr std::size_t max_key_size = 1024;
  static constexpr std::size_t max_string_size = std::size_t{16} * 1024 * 1024;

  bool on_document_begin(code&) {
    source_ = std::exchange(next_source_, dump_source::unknown);
    has_kvs_ = has_other_member_ = has_skipped_ = false;
    depth_ = list_depth_ = 0;
    part_.clear();
    number_before_ = number;
    return true;
  }
  /// If etcdctl finds no key, it writes only the header.
  bool on_document_end(code& ec) {
    if (source_ == dump_source::unknown && has_kvs_)
      return check(R"("kvs" needs "header" or "revision" beside it, to show whether the keys are base64)", ec);
    return (source_ != dump_source::unknown && (has_kvs_ || !has_other_member_)) || check(known_dumps, ec);
  }
  bool on_object_begin(code& ec) {
    if (in_list())
      ++number;
    else if (!take("", false, ec))
      return false;
    ++depth_;
    return true;
  }
  bool on_object_end(std::size_t, code& ec) {
    --depth_;
    if (!in_list()) return true;
    has_skipped_ |= source_ == dump_source::unknown;
    if (has_skipped_) return true;
    auto made = entries.finish(source_);
    if (!made) return check(made.error().message(), ec);
    if (!*made) return true;
    if (!entries.has_values()) held_bytes_ += sizeof(json_pair) + (*made)->key.size();
    pairs.push_back(std::move(**made));
    return held_bytes_ <= held_bytes_max || check(dump_lacks_values, ec);
  }
  bool on_array_begin(code& ec) {
    if (depth_ == 0) source_ = dump_source::consul;
    if (depth_ == 0 || (at_top() && name_ == "kvs"))
      list_depth_ = depth_ + 1;
    else if (at_top())
      return check(known_dumps, ec); // such as the members, or the events of a watch
    else if (!take("", false, ec))
      return false;
    ++depth_;
    return true;
  }
  bool on_array_end(std::size_t, code&) {
    if (in_list()) list_depth_ = 0;
    --depth_;
    return true;
  }
  bool on_key_part(text s, std::size_t n, code& ec) { return on_string_part(s, n, ec); }
  bool on_key(text s, std::size_t, code&) {
    name_ = absl::AsciiStrToLower(whole(s)); // Consul's HTTP API has capitals
    if (at_top() && name_ == "header") source_ = dump_source::etcd;
    if (at_top() && name_ == "revision") source_ = dump_source::quorumd;
    has_kvs_ |= at_top() && name_ == "kvs";
    has_other_member_ |= at_top() && name_ != "kvs" && name_ != "header";
    return true;
  }
  bool on_string_part(text s, std::size_t, code&) {
    part_.append(s.data(), s.size());
    return true;
  }
  bool on_string(text s, std::size_t, code& ec) { return take(whole(s), true, ec); }
  bool on_number_part(text, code&) { return true; }
  bool on_int64(std::int64_t n, text, code& ec) { return take(std::to_string(n), false, ec); }
  bool on_uint64(std::uint64_t n, text, code& ec) { return take(std::to_string(n), false, ec); }
  bool on_double(double n, text, code& ec) { return take(n == 0 ? "0" : std::to_string(n), false, ec); }
  bool on_bool(bool is_true, code& ec) {
    is_partial |= is_true && at_top() && name_ == "more";
    return take("", false, ec);
  }
  bool on_null(code& ec) { return take("", true, ec); }
  bool on_comment_part(text, code&) { return true; }
  bool on_comment(text, code&) { return true; }

  [[nodiscard]] bool knows_source() const { return source_ != dump_source::unknown; }
  /// Whether the document had entries before its source was known.
  [[nodiscard]] bool has_skipped() const { return has_skipped_; }
  /// The next document is the same one again.
  void rewind() {
    next_source_ = source_;
    number = number_before_;
  }

  dump_entries entries;
  std::deque<json_pair> pairs; ///< held back until an entry has a value
  std::uint64_t number = 0;    ///< counts the entries that have begun
  std::string objection;
  bool is_partial = false;

 private:
  [[nodiscard]] bool at_top() const { return list_depth_ == 0 && depth_ == 1; }
  [[nodiscard]] bool in_list() const { return list_depth_ != 0 && depth_ == list_depth_; }
  std::string whole(text last) { return std::exchange(part_, {}).append(last.data(), last.size()); }

  bool take(std::string value, bool is_string, code& ec) {
    if (in_list() || (at_top() && name_ == "kvs" && !is_string)) return check(known_dumps, ec);
    if (!knows_source() || has_skipped_) return true;
    return list_depth_ == 0 || depth_ != list_depth_ + 1 || check(entries.add(name_, std::move(value), is_string), ec);
  }
  bool check(std::string why_not, code& ec) {
    objection = std::move(why_not);
    if (!objection.empty()) ec = boost::json::error::syntax;
    return objection.empty();
  }

  dump_source source_ = dump_source::unknown;
  dump_source next_source_ = dump_source::unknown;
  std::uint64_t number_before_ = 0; ///< entries of earlier documents
  bool has_skipped_ = false;
  bool has_kvs_ = false;
  bool has_other_member_ = false; ///< besides the header
  std::size_t held_bytes_ = 0;
  std::size_t depth_ = 0;
  std::size_t list_depth_ = 0; ///< 0: outside the list of entries
  std::string name_;
  std::string part_;
};

} // namespace

struct json_dump::parser {
  boost::json::basic_parser<dump_handler> events{boost::json::parse_options{}};
};

json_dump::json_dump()
    : parser_(std::make_unique<parser>()) {}

json_dump::~json_dump() = default;

bool json_dump::begins_with(std::string_view line) {
  static constexpr std::array beginnings{"[{",       "[]",        "{\"header\"",  "{\"count\"",
                                         "{\"kvs\"", "{\"more\"", "{\"revision\""};
  if (line.contains('\t')) return false; // a pair, whatever its key is
  std::string front(line.substr(0, 64));
  std::erase_if(front, [](char c) { return c == ' ' || c == '\r'; });
  return front == "[" || front == "{" ||
         std::ranges::any_of(beginnings, [&](const char* b) { return front.starts_with(b); });
}

result<void> json_dump::parse_some(std::string_view& text) {
  auto& events = parser_->events;
  dump_handler& handler = events.handler();
  const std::string_view piece = text.substr(0, std::min(text.find('}'), text.size()) + 1);
  boost::json::error_code ec;
  const std::string_view taken = piece.substr(0, events.write_some(true, piece.data(), piece.size(), ec));
  line_ += static_cast<std::uint64_t>(std::ranges::count(taken, '\n'));
  text.remove_prefix(taken.size());
  // An error in this piece comes again after the replay. So the entries before it count, however the input is cut.
  const bool replays = handler.knows_source() && handler.has_skipped();
  if (ec && !replays)
    return usage(handler.objection.empty() ? std::format("this is not JSON: {}", ec.message()) : handler.objection);
  in_document_ = !events.done() && (in_document_ || taken.find_first_not_of(" \t\r\n") != std::string_view::npos);
  if (!handler.knows_source() || handler.has_skipped()) {
    if (const auto kept = held_.append(taken); !kept) return kept;
  } else if (!is_replaying_) {
    held_.clear();
  }
  if (replays) {
    handler.rewind();
    events.reset();
    line_ = document_line_;
    is_replaying_ = true;
  } else if (events.done()) {
    events.reset();
    document_line_ = line_;
  }
  return {};
}

result<std::optional<json_pair>> json_dump::next(std::string_view& input, bool is_last) {
  auto& events = parser_->events;
  auto& pairs = events.handler().pairs;
  const auto has_pair = [&] { return !pairs.empty() && events.handler().entries.has_values(); };
  while (!has_pair() && (is_replaying_ || !input.empty())) {
    if (is_replaying_ && unread_.empty()) {
      auto piece = held_.take();
      if (!piece) return piece.error();
      unread_ = replayed_ = std::move(*piece);
      is_replaying_ = !unread_.empty();
    } else if (const auto parsed = parse_some(is_replaying_ ? unread_ : input); !parsed) {
      return parsed.error();
    }
  }
  if (has_pair()) {
    std::optional first(std::move(pairs.front()));
    pairs.pop_front();
    return first;
  }
  if (is_last && in_document_) return usage("the file ends in the middle of its JSON");
  if (is_last && !pairs.empty()) return usage(dump_lacks_values);
  return std::optional<json_pair>();
}

std::string json_dump::place(std::uint64_t lines_before) const {
  const std::uint64_t entry = parser_->events.handler().number;
  return std::format("line {}{}", lines_before + line_, entry == 0 ? "" : std::format(", entry {}", entry));
}

std::vector<std::string> json_dump::notes() const {
  std::vector<std::string> out = parser_->events.handler().entries.notes();
  if (parser_->events.handler().is_partial) out.emplace_back("the file says that --limit left keys out");
  return out;
}

} // namespace quorumd::cli
