#include "config/yaml_tree.hpp"

#include "config/utf8.hpp"
#include "config/values.hpp"

#include <algorithm>
#include <format>
#include <map>
#include <sstream>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/mark.h>
#include <yaml-cpp/parser.h>

namespace quorumd::config {

namespace {

std::string_view without_outer_no_break_spaces(std::string_view text) {
  while (text.starts_with(no_break_space)) text.remove_prefix(no_break_space.size());
  while (text.ends_with(no_break_space)) text.remove_suffix(no_break_space.size());
  return text;
}

/// Builds the tree from the parser's events. Unlike yaml-cpp's own nodes, these show aliases, tags, duplicates and the
/// position of each key.
class tree_builder final : public YAML::EventHandler {
 public:
  tree_builder(const std::string& source, std::vector<mistake>& found)
      : source_(source)
      , found_(found) {}

  [[nodiscard]] yaml_node take() { return std::move(root_); }
  [[nodiscard]] const origin& document_at() const { return document_at_; }

  void OnDocumentStart(const YAML::Mark& mark) override { document_at_ = at(mark); }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t) override { add(make(mark, yaml_node::kind::nothing)); }

  void OnAlias(const YAML::Mark& mark, YAML::anchor_t) override {
    complain(at(mark), "expected a value, got an alias: write the value out");
    yaml_node node = make(mark, yaml_node::kind::nothing);
    node.refused = true;
    add(std::move(node));
  }

  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t, const std::string& value) override {
    check_tag(mark, tag);
    yaml_node node = make(mark, yaml_node::kind::scalar);
    node.text = without_outer_no_break_spaces(value);
    node.refused = is_mangled(mark, value);
    add(std::move(node));
  }

  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t,
                       YAML::EmitterStyle::value) override {
    check_tag(mark, tag);
    open(mark, yaml_node::kind::list);
  }
  void OnSequenceEnd() override { close(); }

  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t, YAML::EmitterStyle::value) override {
    check_tag(mark, tag);
    open(mark, yaml_node::kind::map);
  }
  void OnMapEnd() override { close(); }

 private:
  struct frame {
    yaml_node node;
    bool has_key = false;
    bool key_refused = false;
    std::string key;
    origin key_at;
    std::map<std::string, std::size_t> lines; ///< the lines of all keys so far
  };

  [[nodiscard]] origin at(const YAML::Mark& mark) const {
    // The parser counts from 0, and a missing position is -1.
    return {source_, static_cast<std::size_t>(std::max(mark.line, 0)) + 1,
            static_cast<std::size_t>(std::max(mark.column, 0)) + 1};
  }

  [[nodiscard]] yaml_node make(const YAML::Mark& mark, yaml_node::kind kind) const {
    yaml_node node;
    node.is = kind;
    node.at = at(mark);
    return node;
  }

  void complain(const origin& where, std::string what) { found_.push_back(mistake_at(where, std::move(what))); }

  void check_tag(const YAML::Mark& mark, const std::string& tag) {
    if (tag.empty() || tag == "?" || tag == "!") return;
    complain(at(mark), std::format("expected a value without a tag, got the tag {}", in_quotes(tag)));
  }

  /// Complains about a text that an editor has changed.
  bool is_mangled(const YAML::Mark& mark, std::string_view value) {
    const bool curly = value.starts_with("\xe2\x80\x9c") || value.starts_with("\xe2\x80\x98");
    if (curly) complain(at(mark), std::format("expected straight quotes (\" or '), got {}", in_quotes(value)));
    std::size_t good = 0;
    while (good != value.size() && character_bytes(value.substr(good)) != 0)
      good += character_bytes(value.substr(good));
    const bool other_encoding = good != value.size();
    if (other_encoding)
      complain(at(mark), std::format("expected UTF-8, got {}: save the file as UTF-8", in_quotes(value)));
    return curly || other_encoding;
  }

  void open(const YAML::Mark& mark, yaml_node::kind kind) { open_.emplace_back().node = make(mark, kind); }

  void close() {
    yaml_node node = std::move(open_.back().node);
    open_.pop_back();
    add(std::move(node));
  }

  void add(yaml_node node) {
    if (open_.empty()) {
      root_ = std::move(node);
      return;
    }
    frame& top = open_.back();
    if (top.node.is == yaml_node::kind::list) {
      top.node.children.push_back(std::move(node));
    } else if (!top.has_key) {
      begin_pair(top, node);
    } else {
      end_pair(top, std::move(node));
    }
  }

  void begin_pair(frame& top, const yaml_node& node) {
    top.has_key = true;
    top.key_refused = node.refused;
    top.key = node.text;
    top.key_at = node.at;
    if (node.refused) return;
    if (node.is != yaml_node::kind::scalar) {
      complain(node.at, std::format("expected a key, got {}", node.described()));
      top.key_refused = true;
      return;
    }
    const auto [first, fresh] = top.lines.emplace(node.text, node.at.line);
    if (fresh) return;
    complain(node.at,
             std::format("expected each key once, but {} is already in line {}", in_quotes(node.text), first->second));
    top.key_refused = true;
  }

  void end_pair(frame& top, yaml_node node) {
    top.has_key = false;
    if (top.key_refused) return;
    node.key = std::move(top.key);
    node.key_at = top.key_at;
    // The position of an empty value is that of the next token, so use the key's.
    if (node.is == yaml_node::kind::nothing) node.at = node.key_at;
    top.node.children.push_back(std::move(node));
  }

  std::string source_;
  std::vector<mistake>& found_;
  yaml_node root_;
  origin document_at_;
  std::vector<frame> open_;
};

} // namespace

std::string yaml_node::described() const {
  switch (is) {
  case kind::nothing:
    return "nothing";
  case kind::scalar:
    return in_quotes(text);
  case kind::list:
    return "a list";
  case kind::map:
    return "a mapping";
  }
  return "";
}

namespace {

std::string_view line_of(std::string_view text, std::size_t number) {
  for (std::size_t n = 1; n < number && !text.empty(); ++n) {
    const std::size_t end = text.find('\n');
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  }
  return text.substr(0, text.find('\n'));
}

/// The usual reasons why a line is not YAML; empty if it shows none of them.
std::optional<mistake> usual_mistake(std::string_view line, const std::string& source, std::size_t number) {
  const std::size_t start = std::min(line.find_first_not_of(" \t"), line.size());
  if (const std::size_t tab = line.substr(0, start).find('\t'); tab != std::string_view::npos)
    return mistake{source, number, tab + 1, "expected spaces, got a tab: YAML takes no tabs in front of a key"};
  const std::size_t bracket = line.find(": [");
  if (bracket != std::string_view::npos && line.find("]:", bracket) != std::string_view::npos) {
    const std::string_view address = line.substr(bracket + 2);
    return mistake{source, number, bracket + 3,
                   std::format("expected quotes around an address that begins with a bracket: \"{}\"",
                               address.substr(0, address.find_first_of(" ,}\t\r")))};
  }
  const std::size_t colon = line.find(':');
  const bool no_space = colon != std::string_view::npos && colon + 1 < line.size() && line[colon + 1] != ' ' &&
                        line.find_first_of(" #", start) > colon;
  if (no_space) return mistake{source, number, colon + 2, "expected a space after the colon"};
  return std::nullopt;
}

/// Word processors and web pages turn spaces into no-break spaces, which YAML takes for a part of the key.
std::optional<mistake> no_break_indent(std::string_view text, const std::string& source) {
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::size_t start = text.find_first_not_of(" \t");
    if (start != std::string_view::npos && text.substr(start).starts_with(no_break_space))
      return mistake{source, number, start + 1, "expected a space, got a no-break space (U+00A0): type it again"};
    const std::size_t end = text.find('\n');
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  }
  return std::nullopt;
}

} // namespace

std::optional<yaml_node> read_yaml(std::string_view text, const std::string& source, std::vector<mistake>& found) {
  if (auto wrong = no_break_indent(text, source)) {
    found.push_back(std::move(*wrong));
    return std::nullopt;
  }
  std::istringstream in{std::string(text)};
  try {
    YAML::Parser parser(in);
    tree_builder first(source, found);
    parser.HandleNextDocument(first);
    std::vector<mistake> ignored;
    tree_builder second(source, ignored);
    if (parser.HandleNextDocument(second))
      found.push_back(mistake_at(second.document_at(), "expected the file to end, got a second document"));
    return first.take();
  } catch (const YAML::Exception& e) {
    const bool known = !e.mark.is_null();
    const std::size_t line = known ? static_cast<std::size_t>(std::max(e.mark.line, 0)) + 1 : 1;
    if (e.msg == YAML::ErrorMsg::BAD_FILE) { // its words for too deep a recursion
      found.push_back({source, line, 1, "expected YAML, got lists or mappings that are nested too deeply"});
      return std::nullopt;
    }
    // The parser may notice a mistake only in the next line.
    for (const std::size_t number : {line, line - 1})
      if (number != 0)
        if (auto wrong = usual_mistake(line_of(text, number), source, number)) {
          found.push_back(std::move(*wrong));
          return std::nullopt;
        }
    found.push_back({source, line, known ? static_cast<std::size_t>(std::max(e.mark.column, 0)) + 1 : 1,
                     std::format("expected YAML: {}", e.msg)});
  }
  return std::nullopt;
}

} // namespace quorumd::config
