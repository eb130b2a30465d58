#include "daemon/cli/framework/grammar/args.hpp"

#include "config/values.hpp"
#include "consensus/types/number.hpp"
#include "daemon/cli/framework/grammar/other_words.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"

#include <absl/strings/ascii.h>
#include <boost/program_options.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <format>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::cli {

std::vector<std::string_view> choices_in(std::string_view words) {
  std::vector<std::string_view> out;
  for (std::size_t at = 0; at <= words.size();) {
    const std::size_t end = std::min(words.find('|', at), words.size());
    out.push_back(words.substr(at, end - at));
    at = end + 1;
  }
  return out;
}

const option_spec* find_option(std::span<const option_spec> options, std::string_view name) {
  const auto found = std::find_if(options.begin(), options.end(),
                                  [&](const auto& o) { return o.name == name || (!o.also.empty() && o.also == name); });
  return found == options.end() ? nullptr : &*found;
}

namespace po = boost::program_options;

namespace {

const std::array<option_spec, 16> globals{{
    {.name = "endpoint",
     .value = "HOST[:PORT][,…]",
     .kind = option_kind::text,
     .help = "the nodes to ask, in this order",
     .also = "endpoints"},
    {"socket", "PATH", option_kind::text, "ask a node on this machine through its admin socket"},
    {.name = "keyspace",
     .value = "NAME",
     .kind = option_kind::text,
     .help = "work in this keyspace; or QUORUMD_KEYSPACE",
     .names = name_kind::keyspace},
    {.name = "context",
     .value = "NAME",
     .kind = option_kind::name,
     .help = "take these options from ~/.config/quorumd/client.yaml",
     .names = name_kind::context},
    {"cacert", "FILE", option_kind::text, "use TLS, and trust the CAs in this file"},
    {"cert", "FILE", option_kind::text, "use TLS, and show the nodes this certificate"},
    {"key", "FILE", option_kind::text, "the private key of --cert"},
    {.name = "insecure-skip-verify",
     .kind = option_kind::flag,
     .help = "use TLS, and trust every server",
     .also = "insecure-skip-tls-verify"},
    {"user", "NAME[:PASSWORD]", option_kind::text, "log in as this user, if authentication is on"},
    {"password", "PASSWORD", option_kind::text, "the user's password; QUORUMD_PASSWORD keeps it out of sight"},
    {.name = "jwt",
     .value = "TOKEN",
     .kind = option_kind::text,
     .help = "show this JWT instead of a user; or QUORUMD_JWT",
     .also = "auth-jwt-token"},
    {"jwt-file", "FILE", option_kind::text, "the same from a file, which may be renewed"},
    {.name = "timeout",
     .value = "5s",
     .kind = option_kind::duration,
     .help = "time limit for one request",
     .also = "command-timeout"},
    {"dial-timeout", "2s", option_kind::duration, "time limit for connecting to one endpoint, within --timeout"},
    {.name = "output",
     .value = "text|json",
     .kind = option_kind::choice,
     .help = "format of results and errors",
     .letter = 'w',
     .also = "write-out"},
    {.name = "help", .kind = option_kind::flag, .help = "print help and exit", .letter = 'h'},
}};

bool applies(const option_spec& o, const common_options& wanted) {
  for (const std::string_view name : {"endpoint", "socket", "cacert", "cert", "key", "insecure-skip-verify", "user",
                                      "password", "jwt", "jwt-file", "context", "keyspace", "dial-timeout"})
    if (o.name == name) return wanted.endpoints;
  if (o.name == "timeout") return wanted.timeout;
  return o.name != "output" || wanted.output;
}

std::vector<std::string_view> option_names(const command_spec* c) {
  std::vector<std::string_view> names;
  if (c != nullptr)
    for (const auto& o : c->options) names.push_back(o.name);
  for (const auto& o : globals)
    if (c == nullptr || applies(o, c->common)) names.push_back(o.name);
  return names;
}

error in_command(const command_spec& c, const std::string& what) {
  return usage(std::format("{}: {} (see 'quorumd help {}')", c.name, what, c.name));
}

/// `500ms`, or a number of seconds.
std::optional<std::chrono::milliseconds> duration_in(std::string_view text) {
  constexpr std::chrono::hours longest{100 * 365 * 24};
  const bool seconds = is_bare_number(text);
  const auto parsed = config::parse_duration(std::string(text) + (seconds ? "s" : ""));
  return parsed && seconds && *parsed > longest ? std::nullopt : parsed;
}

/// The reason as the end of a message, after a colon; empty without a reason.
std::string because(const std::string& reason) {
  return reason.empty() ? "" : ": " + reason;
}

/// Whether the value is etcdctl's name for text output.
bool is_text_form(std::string_view value) {
  return value == "table" || value == "simple";
}

result<void> check_value(const option_spec& o, const std::string& value) {
  const auto expects = [&](std::string_view what, const std::string& hint = {}) {
    return usage(std::format("--{} expects {} and got {}{}", o.name, what, shown(value), because(hint)));
  };
  switch (o.kind) {
  case option_kind::count:
    if (!parse_number(value)) return expects("a whole number", config::count_hint(value));
    break;
  case option_kind::positive:
    if (parse_number(value).value_or(0) == 0) return expects("a whole number from 1", config::count_hint(value));
    break;
  case option_kind::duration:
    if (duration_in(value).value_or(std::chrono::milliseconds(0)).count() <= 0)
      return expects("a duration such as 500ms, 5s or 5 (seconds)", config::duration_hint(value));
    break;
  case option_kind::choice: {
    if (o.name == "output" && is_text_form(value)) break;
    const std::string choices = "|" + std::string(o.value) + "|";
    if (value.empty() || value.contains('|') || !choices.contains("|" + value + "|")) return expects(o.value);
    break;
  }
  default:
    break;
  }
  return {};
}

} // namespace

/// Parses one command line.
class parser {
 public:
  parser(std::span<const command_spec> commands, std::vector<std::string> words)
      : commands_(commands)
      , words_(std::move(words)) {}

  result<parsed> parse() {
    if (words_.empty()) return usage("the subcommand is missing (see 'quorumd help')");
    if (auto found = find_subcommand(); found.has_error()) return found.error();
    if (!help_ && command_ != nullptr && command_->own_grammar != nullptr) {
      invocation whole(*command_);
      whole.arguments_ = std::move(words_);
      return parsed(std::move(whole));
    }
    if (help_) return parsed(help_wanted{command_});
    if (version_) return parsed(version_wanted{});
    if (command_ == nullptr) return usage("the subcommand is missing (see 'quorumd help')");
    return parse_rest();
  }

 private:
  /// Finds the subcommand and removes it from the words.
  result<void> find_subcommand() {
    std::size_t i = 0;
    while (i < words_.size()) {
      const std::string& word = words_[i];
      if (word == "--help" || word == "-h") {
        help_ = true;
        ++i;
      } else if (word == "--version") {
        version_ = true;
        ++i;
      } else if (word.size() > 1 && word[0] == '-' && word != "--") {
        auto taken = global_words(word);
        if (taken.has_error()) return taken.error();
        i += *taken;
      } else {
        return take_subcommand(word == "--" ? i + 1 : i, i);
      }
    }
    return {};
  }

  /// The number of words that a global option before the subcommand takes.
  result<std::size_t> global_words(const std::string& word) const {
    const std::string stem = word.substr(0, word.find('='));
    const std::string name = stem.substr(stem.starts_with("--") ? 2 : 1); // empty in `-=x` and `--=x`
    if (const option_spec* const o = find_option(globals, name); word.starts_with("--") && o != nullptr)
      return word == stem && o->kind != option_kind::flag ? 2 : 1;
    const auto of_letter =
        std::find_if(globals.begin(), globals.end(), [&](const auto& o) { return o.letter == word[1]; });
    if (word[1] != '-' && of_letter != globals.end()) return word.size() == 2 ? 2 : 1;
    if (const std::string other = other_option(name); !other.empty())
      return usage(std::format("{}: {}", shown(stem), other));
    const auto names = option_names(nullptr);
    return usage(std::format("unknown option {} before the subcommand{} (see 'quorumd help')", shown(stem),
                             suggestion(name, names, "--")));
  }

  result<void> take_subcommand(std::size_t at, std::size_t from) {
    if (at >= words_.size()) return {};
    const std::string word = words_[at];
    words_.erase(words_.begin() + static_cast<std::ptrdiff_t>(from),
                 words_.begin() + static_cast<std::ptrdiff_t>(at) + 1);
    const auto found = find_command(commands_, word);
    if (found.has_error()) return found.error();
    command_ = *found;
    // A value can look like --help too. Printing the help is then harmless.
    for (std::size_t i = from; i < words_.size() && words_[i] != "--"; ++i)
      if (words_[i] == "--help" || words_[i] == "-h") help_ = true;
    return {};
  }

  po::options_description description() const {
    po::options_description d;
    const auto add = [&](const option_spec& o) {
      std::vector<std::string> names{std::string(o.name)};
      if (o.letter != '\0') names.front() += {',', o.letter};
      if (!o.also.empty()) names.emplace_back(o.also);
      for (const std::string& name : names)
        if (o.kind == option_kind::flag)
          d.add_options()(name.c_str(), "");
        else
          d.add_options()(name.c_str(), po::value<std::vector<std::string>>(), "");
    };
    for (const auto& o : command_->options) add(o);
    for (const auto& o : globals)
      if (find_option(command_->options, o.name) == nullptr) add(o);
    return d;
  }

  result<parsed> parse_rest() {
    const po::options_description known = description();
    using namespace po::command_line_style;
    const int style = allow_long | allow_short | allow_dash_for_short | short_allow_next | short_allow_adjacent |
                      long_allow_adjacent | long_allow_next;
    invocation out(*command_);
    try {
      const auto flags = [this](std::vector<std::string>& rest) { return take_flag_with_value(rest); };
      const auto found = po::command_line_parser(words_).options(known).style(style).extra_style_parser(flags).run();
      for (const auto& o : found.options) {
        if (o.position_key >= 0 && o.value == o.original_tokens) // `--=x` has the value x and no name
          out.arguments_.insert(out.arguments_.end(), o.value.begin(), o.value.end());
        else if (auto taken = take_option(out, o); taken.has_error())
          return taken.error();
      }
    } catch (const po::error& e) {
      return explain(e);
    }
    return check_arguments(std::move(out));
  }

  const option_spec* option_named(std::string_view name) const {
    const option_spec* const own = find_option(command_->options, name);
    return own != nullptr ? own : find_option(globals, name);
  }

  /// Program_options refuses `--flag=false`. This takes such a word first, and take_option() reads its value.
  std::vector<po::option> take_flag_with_value(std::vector<std::string>& rest) const {
    const std::size_t sign = rest.front().find('=');
    if (!rest.front().starts_with("--") || sign == std::string::npos) return {};
    po::option flag(rest.front().substr(2, sign - 2), {});
    const option_spec* const o = option_named(flag.string_key);
    if (o == nullptr || o->kind != option_kind::flag || o->name == "help") return {};
    flag.original_tokens = {rest.front()};
    rest.erase(rest.begin());
    return {flag};
  }

  result<void> take_option(invocation& out, const po::option& given) const {
    const std::string& name = given.string_key;
    const option_spec* const o = option_named(name);
    if (o == nullptr) return in_command(*command_, std::format("unknown option '--{}'", name));
    std::string text = given.value.empty() ? std::string() : given.value.front();
    std::optional<bool> is_on = true;
    if (const std::string before = "--" + name + "="; o->kind == option_kind::flag)
      for (const std::string& word : given.original_tokens)
        if (word.starts_with(before)) is_on = truth_in(word.substr(before.size()));
    if (!is_on) return in_command(*command_, std::format("--{} expects true or false after '='", name));
    const result<void> valid = check_value(*o, o->kind == option_kind::choice ? absl::AsciiStrToLower(text) : text);
    if (!valid) return in_command(*command_, valid.error().message());
    if (!applies(*o, command_->common) && find_option(command_->options, name) == nullptr) {
      out.remarks_.push_back(without_effect(*o));
      return {};
    }
    if (o->kind == option_kind::name && text.empty())
      return in_command(*command_,
                        std::format("--{} is empty, as after an unset variable. Expected {}", o->name, o->value));
    if ((out.has(o->name) || out.is_off(o->name)) && !o->repeated)
      return in_command(*command_, std::format("--{} is given twice", o->name));
    if (*is_on)
      out.options_[std::string(o->name)].push_back(o->kind == option_kind::choice ? absl::AsciiStrToLower(text) : text);
    else
      out.off_.emplace(o->name);
    return {};
  }

  /// Every command accepts all global options, because scripts for the first version pass them.
  std::string without_effect(const option_spec& o) const {
    const bool chooses_form = o.name == "output" && find_option(command_->options, "format") != nullptr;
    return std::format("{}: --{} has no effect{}", command_->name, o.name,
                       chooses_form ? ". Use --format instead" : "");
  }

  error explain(const po::error& e) const {
    if (const auto* unknown = dynamic_cast<const po::unknown_option*>(&e)) {
      std::string name = unknown->get_option_name();
      name.erase(0, name.find_first_not_of('-'));
      if (const std::string other = other_option(name.substr(0, name.find('='))); !other.empty())
        return in_command(*command_, std::format("{}: {}", shown(unknown->get_option_name()), other));
      const auto names = option_names(command_);
      return in_command(*command_, std::format("unknown option {}{}{}", shown(unknown->get_option_name()),
                                               suggestion(name, names, "--"),
                                               unknown->get_option_name().starts_with("--")
                                                   ? ""
                                                   : ". If it is an argument, write '--' before it"));
    }
    return in_command(*command_, e.what());
  }

  result<parsed> check_arguments(invocation out) const {
    const auto& wanted = command_->arguments;
    const std::size_t given = out.arguments_.size();
    const bool any_number = !wanted.empty() && wanted.back().repeated;
    if (given > wanted.size() && !any_number)
      return in_command(*command_, std::format("{} is one argument too many{}", shown(out.arguments_[wanted.size()]),
                                               find_option(command_->options, "range-end") != nullptr
                                                   ? ". For a range of keys, use KEY --range-end END"
                                                   : ""));
    for (std::size_t i = given; i < wanted.size(); ++i)
      if (!wanted[i].optional) return in_command(*command_, std::format("{} is missing", wanted[i].name));
    if (out.has("endpoint") && out.has("socket"))
      return in_command(*command_, "--endpoint and --socket cannot be combined");
    return parsed(std::move(out));
  }

  std::span<const command_spec> commands_;
  std::vector<std::string> words_;
  const command_spec* command_ = nullptr;
  bool help_ = false;
  bool version_ = false;
};

std::span<const option_spec> global_options() {
  return globals;
}

std::vector<option_spec> global_options(const command_spec& c) {
  std::vector<option_spec> out;
  for (const auto& o : globals)
    if (applies(o, c.common)) out.push_back(o);
  return out;
}

result<const command_spec*> find_command(std::span<const command_spec> commands, std::string_view word) {
  std::vector<std::string_view> names;
  for (const auto& c : commands) {
    if (c.name == word) return &c;
    names.push_back(c.name);
  }
  if (const std::string other = other_command(word); !other.empty())
    return usage(std::format("{}: {}", shown(word), other));
  return usage(std::format("{} is not a subcommand{} (see 'quorumd help')", shown(word), suggestion(word, names)));
}

std::string invocation::text(std::string_view option, std::string_view otherwise) const {
  const auto found = options_.find(option);
  return found == options_.end() ? std::string(otherwise) : found->second.front();
}

std::uint64_t invocation::count(std::string_view option, std::uint64_t otherwise) const {
  return has(option) ? parse_number(text(option)).value_or(otherwise) : otherwise;
}

std::chrono::milliseconds invocation::duration(std::string_view option, std::chrono::milliseconds otherwise) const {
  return has(option) ? duration_in(text(option)).value_or(otherwise) : otherwise;
}

std::vector<std::string> invocation::all(std::string_view option) const {
  const auto found = options_.find(option);
  return found == options_.end() ? std::vector<std::string>() : found->second;
}

result<parsed> parse_command_line(std::span<const command_spec> commands, std::vector<std::string> words) {
  return parser(commands, std::move(words)).parse();
}

std::string suggestion(std::string_view word, std::span<const std::string_view> names, std::string_view prefix) {
  std::string_view nearest;
  std::size_t least = std::max<std::size_t>(2, word.size() / 3) + 1;
  for (const std::string_view name : names) {
    const std::size_t distance = config::edit_distance(word, name);
    if (distance >= least) continue;
    least = distance;
    nearest = name;
  }
  if (nearest.empty() || least >= nearest.size()) return {};
  return std::format(", did you mean '{}{}'?", prefix, nearest);
}

error no_such_action(const command_spec& command, std::string_view word) {
  const std::vector<std::string_view> words = choices_in(command.arguments.front().name);
  std::string all;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (i != 0) all += i + 1 == words.size() ? " or " : ", ";
    all += words[i];
  }
  return usage(std::format("{}: expected {}, and got {}{} (see 'quorumd help {}')", command.name, all, shown(word),
                           suggestion(word, words), command.name));
}

std::optional<bool> truth_in(std::string_view text) {
  const std::string word = absl::AsciiStrToLower(std::string(text));
  if (word == "true" || word == "t" || word == "1") return true;
  if (word == "false" || word == "f" || word == "0") return false;
  return std::nullopt;
}

bool is_bare_number(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789.") == std::string_view::npos;
}

} // namespace quorumd::cli
