#include "daemon/cli/keys/txn_text.hpp"

#include "config/exit_codes.hpp"
#include "consensus/types/number.hpp"
#include "coro/text_file.hpp"
#include "daemon/cli/framework/grammar/args.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"

#include <boost/system/result.hpp>

#include <algorithm>
#include <format>
#include <optional>
#include <utility>
#include <vector>

namespace quorumd::cli {
namespace {

/// An error and its column, in characters from 1.
struct misread {
  misread() = default;
  misread(std::size_t c, std::string w)
      : column(c)
      , what(std::move(w)) {}
  std::size_t column = 1;
  std::string what;
};
template <class T>
using reading = boost::system::result<T, misread>;

/// The value of the flag with this name, if the word is `NAME`, `NAME=true` or `NAME=false`.
std::optional<bool> flag_in(const std::string& word, const std::string& name) {
  if (word == name) return true;
  return word.starts_with(name + "=") ? truth_in(word.substr(name.size() + 1)) : std::nullopt;
}

/// Reads a line from left to right.
class line_reader {
 public:
  explicit line_reader(std::string_view line)
      : whole_(line)
      , line_(line) {}

  void skip_space() {
    while (!line_.empty() && (line_.front() == ' ' || line_.front() == '\t')) line_.remove_prefix(1);
  }
  [[nodiscard]] bool at_end() const { return line_.empty(); }
  [[nodiscard]] bool at_quote() const { return line_.starts_with('"') || line_.starts_with('\''); }
  /// The column of the next character, in characters from 1.
  [[nodiscard]] std::size_t column() const {
    const std::string_view taken = whole_.substr(0, whole_.size() - line_.size());
    return 1 + static_cast<std::size_t>(std::count_if(
                   taken.begin(), taken.end(), [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; }));
  }
  [[nodiscard]] misread wrong(std::string what) const { return {column(), std::move(what)}; }
  bool take(std::string_view token) {
    if (!line_.starts_with(token)) return false;
    line_.remove_prefix(token.size());
    return true;
  }
  /// Takes everything up to a blank or one of `stops`.
  std::string_view word(std::string_view stops) {
    std::size_t n = 0;
    while (n < line_.size() && line_[n] != ' ' && line_[n] != '\t' && !stops.contains(line_[n])) ++n;
    const std::string_view out = line_.substr(0, n);
    line_.remove_prefix(n);
    return out;
  }

  /// Takes a quoted text, which begins here. Single quotes allow no escapes, as in etcdctl.
  reading<std::string> quoted_text() {
    const misread unended = wrong("the closing quote is missing");
    const char quote = line_.front();
    std::string inner;
    line_.remove_prefix(1);
    while (!line_.empty() && line_.front() != quote) {
      if (quote == '\'' || line_.front() != '\\') {
        inner += line_.front();
        line_.remove_prefix(1);
        continue;
      }
      if (auto taken = escape(inner); taken.has_error()) return taken.error();
    }
    if (line_.empty()) return unended;
    line_.remove_prefix(1);
    return inner;
  }

 private:
  reading<void> escape(std::string& out) {
    const char kind = line_.size() > 1 ? line_[1] : '\0';
    if (kind == '"' || kind == 'r') {
      out += kind == '"' ? '"' : '\r';
      line_.remove_prefix(2);
      return {};
    }
    const std::size_t length = std::min<std::size_t>(kind == 'x' ? 4 : 2, line_.size());
    if (append_unescaped(out, line_.substr(0, length)).has_error())
      return wrong("expected one of the escapes \\t \\n \\r \\\" \\\\ \\xHH");
    line_.remove_prefix(length);
    return {};
  }

  std::string_view whole_;
  std::string_view line_;
};

/// A word of an operation, and its column.
struct placed {
  std::string text;
  std::size_t column = 1;
  bool quoted = false;
  [[nodiscard]] misread wrong(std::string what) const { return {column, std::move(what)}; }
};

/// Word processors and chats replace straight quotes by these.
bool has_curly_quotes(std::string_view line) {
  for (const std::string_view quote : {"\xe2\x80\x9c", "\xe2\x80\x9d", "\xe2\x80\x98", "\xe2\x80\x99"})
    if (line.contains(quote)) return true;
  return false;
}

constexpr std::size_t words_max = 64; // in a line
/// The largest request with each byte as \xHH, and room for the other words.
constexpr std::size_t line_bytes_max = 4 * kv::widest_limits.bytes + 4096;

class txn_parser {
 public:
  result<parsed_txn> parse(const text_source& next) {
    coro::text_decoder decoder;
    std::string text; // begins with the line that is not complete yet
    for (bool ended = false; !ended;) {
      const auto piece = next();
      if (piece.has_error()) return piece.error();
      ended = piece->empty();
      const std::size_t searched = text.size();
      decoder.feed(text, *piece);
      if (ended) decoder.finish(text);
      if (decoder.error()) return usage(std::format("the input is not text: {}", decoder.error().message()));
      if (ended) text += '\n';
      std::size_t begin = 0;
      for (std::size_t end = text.find('\n', searched); end != std::string::npos; end = text.find('\n', begin)) {
        if (auto taken = take_line(std::string_view(text).substr(begin, end - begin)); taken.has_error())
          return taken.error();
        begin = end + 1;
      }
      text.erase(0, begin);
      if (text.size() > line_bytes_max)
        return too_large(std::format("{} bytes of keys and values", grouped(kv::widest_limits.bytes)));
    }
    return std::move(out_);
  }

 private:
  /// Has the exit code of a cluster's refusal.
  [[nodiscard]] error too_large(const std::string& limit) const {
    return {config::exit_code::unavailable,
            std::format("line {}: the transaction is too large: none may have more than {}. Nothing was changed. Split "
                        "it, or use 'quorumd import'",
                        line_, limit)};
  }

  result<void> take_line(std::string_view line) {
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.find_first_not_of(" \t") == std::string_view::npos)
      part_ = std::min(part_ + 1, 3);
    else if (auto taken = take(part_, line); taken.has_error())
      return usage(std::format("line {}, column {}: {}{}", line_, taken.error().column, taken.error().what,
                               has_curly_quotes(line) ? ". Type straight quotes, not curly ones" : ""));
    const kv::txn& t = out_.what;
    if (std::max({t.compares.size(), t.success.size(), t.failure.size()}) > kv::widest_limits.operations)
      return too_large(std::format("{} compares or operations in a part", grouped(kv::widest_limits.operations)));
    if (kept_bytes_ > kv::widest_limits.bytes)
      return too_large(std::format("{} bytes of keys and values", grouped(kv::widest_limits.bytes)));
    ++line_;
    return {};
  }

  std::string_view keep(std::string bytes) {
    kept_bytes_ += bytes.size();
    return out_.bytes.emplace_back(std::move(bytes));
  }

  reading<void> take(int part, std::string_view line) {
    if (part == 0) return take_compare(line);
    if (part == 1) return take_operation(out_.what.success, line);
    if (part == 2) return take_operation(out_.what.failure, line);
    return misread{1, "expected the end after the third part"};
  }

  static std::optional<kv::compare_target> target_of(std::string_view name) {
    if (name == "version" || name == "ver") return kv::compare_target::version;
    if (name == "create" || name == "c") return kv::compare_target::create;
    if (name == "mod" || name == "m") return kv::compare_target::mod;
    if (name == "value" || name == "val") return kv::compare_target::value;
    if (name == "lease") return kv::compare_target::lease;
    return std::nullopt;
  }

  static std::optional<kv::compare_relation> relation_of(std::string_view sign) {
    if (sign == "=") return kv::compare_relation::equal;
    if (sign == "!=") return kv::compare_relation::not_equal;
    if (sign == ">") return kv::compare_relation::greater;
    if (sign == "<") return kv::compare_relation::less;
    return std::nullopt;
  }

  reading<void> take_compare(std::string_view line) {
    line_reader in(line);
    in.skip_space();
    kv::compare c;
    const misread no_target = in.wrong("expected a compare with mod, create, version, value or lease");
    const std::string_view name = in.word("(");
    const auto target = target_of(name);
    if (!target) return misread{no_target.column, std::format("{}, and got {}", no_target.what, shown(name))};
    c.target = *target;
    if (!in.take("(") || !in.at_quote()) return in.wrong("expected the key as (\"…\")");
    auto key = in.quoted_text();
    if (key.has_error()) return key.error();
    c.key = keep(std::move(*key));
    if (!in.take(")")) return in.wrong("the closing parenthesis is missing");
    in.skip_space();
    const misread no_relation = in.wrong("expected one of = != < >");
    const auto relation = relation_of(in.word("\"'0123456789-"));
    if (!relation) return no_relation;
    c.relation = *relation;
    in.skip_space();
    if (auto taken = take_operand(in, c); taken.has_error()) return taken.error();
    in.skip_space();
    if (!in.at_end()) return in.wrong("expected the end of the compare");
    out_.what.compares.push_back(c);
    return {};
  }

  reading<void> take_operand(line_reader& in, kv::compare& c) {
    const std::size_t column = in.column();
    if (in.at_end()) return in.wrong("the value to compare with is missing");
    auto operand = in.at_quote() ? in.quoted_text() : reading<std::string>(std::string(in.word({})));
    if (operand.has_error()) return operand.error();
    if (c.target == kv::compare_target::value) {
      c.value = keep(std::move(*operand));
      return {};
    }
    const auto number = parse_number<decltype(c.number)>(*operand);
    if (!number) return misread{column, std::format("expected a number, and got {}", shown(*operand))};
    c.number = *number;
    return {};
  }

  static reading<std::vector<placed>> words_of(std::string_view line) {
    std::vector<placed> words;
    line_reader in(line);
    for (in.skip_space(); !in.at_end(); in.skip_space()) {
      if (words.size() == words_max) return in.wrong("too many words. Values with spaces need quotes");
      const std::size_t column = in.column();
      const bool quoted = in.at_quote();
      auto word = quoted ? in.quoted_text() : reading<std::string>(std::string(in.word({})));
      if (word.has_error()) return word.error();
      words.push_back({std::move(*word), column, quoted});
    }
    return words;
  }

  reading<void> take_operation(std::vector<kv::operation>& list, std::string_view line) {
    auto words = words_of(line);
    if (words.has_error()) return words.error();
    const placed verb = words->front();
    words->erase(words->begin());
    if (verb.text == "put") return take_put(list, verb, std::move(*words));
    if (verb.text == "get") return take_range(list, verb, std::move(*words), true);
    if (verb.text == "del") return take_range(list, verb, std::move(*words), false);
    return verb.wrong(std::format("expected put, get or del, and got {}", shown(verb.text)));
  }

  reading<void> take_put(std::vector<kv::operation>& list, const placed& verb, std::vector<placed> words) {
    kv::put p;
    std::vector<placed> plain;
    for (placed& w : words) {
      const bool is_value = w.quoted || (words.size() == 2 && &w == &words.back() && w.text.contains('='));
      if (const auto is_on = is_value ? std::nullopt : flag_in(w.text, "--prev-kv"))
        p.prev_kv = *is_on;
      else
        plain.push_back(std::move(w));
    }
    if (plain.size() > 2)
      return plain[2].wrong("one word too many: put takes a key and a value. Values with spaces need quotes");
    if (plain.size() < 2) return verb.wrong("put takes a key and a value");
    p.key = keep(std::move(plain[0].text));
    p.value = keep(std::move(plain[1].text));
    list.push_back({p});
    return {};
  }

  /// Takes an option, and the next word if that is its value.
  static reading<bool> take_option(std::vector<placed>& words, std::size_t& i, bool get, kv::range_request& r,
                                   bool& prefix, bool& prev_kv) {
    const placed& w = words[i];
    if (w.quoted || !w.text.starts_with("--")) return false;
    for (const auto& [name, flag] : {std::pair("--prefix", &prefix), std::pair("--prev-kv", get ? nullptr : &prev_kv),
                                     std::pair("--keys-only", get ? &r.keys_only : nullptr),
                                     std::pair("--count-only", get ? &r.count_only : nullptr)}) {
      const auto is_on = flag_in(w.text, name);
      if (!is_on || flag == nullptr) continue;
      *flag = *is_on;
      return true;
    }
    const std::string name = w.text.substr(0, w.text.find('='));
    if (!get || (name != "--limit" && name != "--rev" && name != "--revision"))
      return w.wrong(std::format("unknown option {}", shown(w.text)));
    const auto number = name != w.text       ? parse_number(w.text.substr(name.size() + 1))
                        : ++i < words.size() ? parse_number(words[i].text)
                                             : std::nullopt;
    if (!number) return w.wrong(std::format("{} takes a whole number", name));
    if (name == "--limit")
      r.limit = *number;
    else
      r.revision = revision(*number);
    return true;
  }

  reading<void> take_range(std::vector<kv::operation>& list, const placed& verb, std::vector<placed> words, bool get) {
    kv::range_request r;
    bool prefix = false;
    bool prev_kv = false;
    std::vector<placed> plain;
    for (std::size_t i = 0; i < words.size(); ++i) {
      const auto option = take_option(words, i, get, r, prefix, prev_kv);
      if (option.has_error()) return option.error();
      if (!*option) plain.push_back(words[i]);
    }
    const std::size_t most = prefix ? 1 : 2;
    const std::string takes = std::format("{} takes a key, and a range's end or --prefix", verb.text);
    if (plain.empty()) return verb.wrong(takes);
    if (plain.size() > most) return plain[most].wrong(std::format("one word too many: {}", takes));
    r.key = keep(std::move(plain[0].text));
    if (prefix) r.range_end = keep(kv::prefix_end(r.key));
    if (plain.size() == 2) r.range_end = keep(std::move(plain[1].text));
    if (prefix && r.key.empty()) r.key = keep(std::string(1, '\0'));
    if (get)
      list.push_back({r});
    else
      list.push_back({kv::delete_range{.key = r.key, .range_end = r.range_end, .prev_kv = prev_kv}});
    return {};
  }

  parsed_txn out_;
  std::uint64_t line_ = 1;
  int part_ = 0;
  std::size_t kept_bytes_ = 0;
};

} // namespace

result<parsed_txn> read_txn(const text_source& next) {
  return txn_parser().parse(next);
}

} // namespace quorumd::cli
