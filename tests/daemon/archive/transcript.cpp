#include "tests/daemon/archive/transcript.hpp"

#include "config/values.hpp"
#include "coro/utc.hpp"
#include "tests/support/transcript_pages.hpp"

#include <absl/strings/str_replace.h>

namespace quorumd::archive::test {

using namespace std::chrono_literals;

namespace {

constexpr std::size_t keys_max = 3;

age_key toy_key(std::size_t n) {
  return {static_cast<unsigned char>(n)};
}

std::chrono::milliseconds length_in(const std::string& word) {
  return word == "ever" ? for_ever : config::parse_duration(word).value();
}

std::string head_text(const head& h) {
  if (h.is_given_up()) return "given up";
  return "entry " + std::to_string(h.positions.front().index.value()) + " at " + coro::utc_text(h.at_ms);
}

/// Empty for the actions that only wait or end.
struct action_text {
  std::string operator()(const act::ask& a) const {
    const std::optional<client::log_position>& after = a.request.after;
    return after ? "asks for the entries after " + std::to_string(after->index.value()) : "asks where the log ends";
  }
  std::string operator()(const act::list_histories&) const { return "lists the histories"; }
  std::string operator()(const act::read_head& a) const { return "reads " + a.history + "/head"; }
  std::string operator()(const act::read_policy& a) const { return "reads " + a.history + "/policy"; }
  std::string operator()(const act::read_intents& a) const { return "reads the intents of " + a.history; }
  std::string operator()(const act::read_chains& a) const { return "lists " + a.history; }
  std::string operator()(const act::write_object& a) const {
    return "writes " + a.history + '/' + a.name + (a.name == head_name ? ": " + head_text(*head::decode(a.bytes)) : "");
  }
  std::string operator()(const act::write_piece& a) const { return "writes " + a.history + '/' + a.piece.name(); }
  std::string operator()(const act::write_snapshot& a) const { return "writes " + a.history + '/' + a.snapshot.name(); }
  std::string operator()(const act::prune& a) const {
    return "removes " + std::to_string(a.expired.size()) + " objects of " + a.history;
  }
  std::string operator()(const auto&) const { return {}; }
};

} // namespace

std::string transcript::run(std::string_view page) {
  return testing::run_page(
      page, [this](const auto& words) { obey(words); }, [this] { return shortened(std::exchange(told_, {})); });
}

std::uint64_t transcript::unix_ms() const {
  constexpr auto midnight = std::chrono::sys_days(std::chrono::year(2027) / 1 / 1).time_since_epoch();
  return static_cast<std::uint64_t>((now_.time_since_epoch() - 1h + midnight) / 1ms);
}

std::string transcript::shortened(std::string text) const {
  std::vector<std::pair<std::string, std::string>> shorter{{"2027-01-01T", ""}, {"-00000000000000", "-"}};
  for (std::size_t n = 0; n != store_.histories().size(); ++n)
    shorter.emplace_back(store_.histories()[n], 'h' + std::to_string(n + 1));
  for (std::size_t n = 1; n <= keys_max; ++n)
    shorter.emplace_back(recipient_text(toy_key(n)), "KEY" + std::to_string(n));
  absl::StrReplaceAll(shorter, &text);
  return text;
}

void transcript::obey(const std::vector<std::string>& words) {
  const std::string& verb = words.front();
  const std::string& last = words.back();
  if (verb == "start") {
    start(words);
  } else if (verb == "stop") {
    archivers_.at(last).core.stop(now_);
    advance(0s);
  } else if (verb == "kill") {
    archivers_.erase(last);
  } else if (verb == "run") {
    advance(length_in(last));
  } else if (verb == "put") {
    for (int n = words.size() == 1 ? 1 : std::stoi(last); n != 0; --n) cluster_.put(unix_ms());
  } else if (verb == "write") {
    for (auto left = length_in(last); left > 0s; left -= 1s) {
      cluster_.put(unix_ms());
      advance(1s);
    }
  } else if (verb == "cluster") {
    cluster_.set_running(last == "up");
  } else if (verb == "drop") {
    cluster_.drop_log();
  } else if (verb == "roll") {
    cluster_.roll_back(std::stoul(last));
  } else if (verb == "restore") {
    cluster_.restore(last);
  } else if (verb == "clock") {
    cluster_.set_clock(std::stoll(last) * 1000);
  } else if (verb == "clocks") {
    cluster_.set_clocks_agree(last == "agree");
  } else if (verb == "store") {
    store_.set_full(last == "full");
  } else if (verb == "lose") {
    store_.lose(last);
  } else if (verb == "show" || verb == "hide") {
    shows_actions_ = verb == "show";
  } else if (verb == "list") {
    list();
  } else {
    throw std::runtime_error("'" + verb + "' is not a command");
  }
}

void transcript::start(const std::vector<std::string>& words) {
  archiver_options o{.interval = 1s};
  for (std::size_t at = 2; at != words.size(); ++at) {
    const std::string& option = words[at];
    if (option == "keep")
      o.keep = length_in(words.at(++at));
    else if (option == "every")
      o.snapshot_every = length_in(words.at(++at));
    else if (option == "key")
      o.recipients.push_back(toy_key(std::stoul(words.at(++at))));
    else if (option == "shorten")
      o.shortens_retention = true;
    else if (option == "drop")
      o.drops_recipients = true;
    else
      throw std::runtime_error("'" + option + "' is not an option");
  }
  if (!archivers_.try_emplace(words.at(1), o, ids_).second) throw std::runtime_error(words[1] + " runs already");
}

void transcript::advance(coro::duration length) {
  for (const coro::time_point end = now_ + length;; now_ += 50ms) {
    for (auto& [name, p] : archivers_) {
      if (p.core.next_round_at() <= now_) drive(name, p, archiver_core::lane::log);
      if (p.pause_ends <= now_) drive(name, p, archiver_core::lane::snapshots);
    }
    std::erase_if(archivers_, [](const auto& one) { return one.second.has_ended; });
    if (now_ >= end) return;
  }
}

void transcript::drive(const std::string& name, process& p, archiver_core::lane l) {
  for (result<answer> last = answer(); !p.has_ended;) {
    const action next = p.core.step(l, std::move(last), now_, unix_ms());
    for (const std::string& line : p.core.take_reports()) told_.append(name).append(": ").append(line) += '\n';
    if (std::holds_alternative<act::await_round>(next)) return;
    if (const auto* const pause = std::get_if<act::pause>(&next)) {
      p.pause_ends = now_ + pause->length;
      return;
    }
    if (const auto* const end = std::get_if<act::finish>(&next)) {
      told_ += name + (end->outcome ? " ends" : " fails: " + end->outcome.error().text) + '\n';
      p.has_ended = true;
      return;
    }
    last = perform(next);
    if (shows_actions_) told_ += "  " + name + ' ' + std::visit(action_text(), next) + (last ? "\n" : " (fails)\n");
  }
}

result<answer> transcript::perform(const action& a) {
  if (const auto* const question = std::get_if<act::ask>(&a)) {
    result<member_reply> reply = cluster_.answer_to(question->request, unix_ms());
    return reply ? result<answer>(answer(std::move(*reply))) : reply.error();
  }
  const auto in_store = [this](const auto& one) -> result<answer> {
    if constexpr (requires { store_.perform(one); })
      return store_.perform(one);
    else
      throw std::logic_error("the store has no such action");
  };
  return std::visit(in_store, a);
}

void transcript::list() {
  for (const std::string& history : store_.histories()) {
    const chains all = store_.chains_of(history);
    told_ += history + " has";
    for (const time_range& r : all.ranges())
      told_ += ' ' + coro::utc_text(r.from_ms) + ".." + coro::utc_text(r.until_ms);
    const std::vector<object_name> contents = all.contents();
    told_ += " in " + std::to_string(std::ranges::count(contents, false, &object_name::is_encrypted)) + " plain and " +
             std::to_string(std::ranges::count(contents, true, &object_name::is_encrypted)) + " encrypted objects\n";
  }
}

} // namespace quorumd::archive::test
