#include "daemon/protocol/client_schema.hpp"

#include <algorithm>

namespace quorumd::client::detail {
namespace {

std::string_view condition_text(std::string_view whole) {
  return whole.substr(0, condition_text_max);
}

std::span<const std::string> sent_commands(const condition& c) {
  return std::span(c.commands).first(std::min(c.commands.size(), condition_commands_max));
}

std::size_t condition_words(const condition& c) {
  std::size_t words = struct_words<schema::Condition>;
  for (const std::string* t : {&c.code, &c.member, &c.subject, &c.title, &c.text, &c.advice})
    words += text_words(condition_text(*t).size());
  for (const std::string& command : sent_commands(c)) words += 1 + text_words(condition_text(command).size());
  return words;
}

} // namespace

std::span<const condition> first_fitting(std::span<const condition> all, std::size_t bytes_max) {
  std::size_t count = 0;
  for (std::size_t bytes = 0; count != std::min(all.size(), conditions_max); ++count) {
    bytes += condition_words(all[count]) * word_bytes;
    if (bytes > bytes_max) break;
  }
  return all.first(count);
}

std::size_t words_behind(std::span<const condition> all) {
  std::size_t words = 1; // the list's tag
  for (const condition& c : all) words += condition_words(c);
  return words;
}

void fill(capnp::List<schema::Condition>::Builder list, std::span<const condition> all) {
  for (unsigned i = 0; i < list.size(); ++i) {
    const condition& c = all[i];
    schema::Condition::Builder to = list[i];
    copy_text(condition_text(c.code), [&](unsigned n) { return to.initCode(n); });
    to.setSeverity(static_cast<std::uint8_t>(c.how));
    copy_text(condition_text(c.member), [&](unsigned n) { return to.initMember(n); });
    copy_text(condition_text(c.subject), [&](unsigned n) { return to.initSubject(n); });
    copy_text(condition_text(c.title), [&](unsigned n) { return to.initTitle(n); });
    copy_text(condition_text(c.text), [&](unsigned n) { return to.initText(n); });
    copy_text(condition_text(c.advice), [&](unsigned n) { return to.initAdvice(n); });
    to.setSinceMs(c.since_ms);
    if (c.commands.empty()) continue;
    auto commands = to.initCommands(static_cast<unsigned>(sent_commands(c).size()));
    for (unsigned j = 0; j < commands.size(); ++j)
      copy_text(condition_text(c.commands[j]), [&](unsigned n) { return commands.init(j, n); });
  }
}

std::vector<condition> read(capnp::List<schema::Condition>::Reader list) {
  require(list.size() <= conditions_max, codec_errc::count, "a status has more conditions than a member sends");
  const auto copy = [](capnp::Text::Reader from) { return std::string(condition_text(text(from))); };
  std::vector<condition> all;
  for (const schema::Condition::Reader from : list) {
    condition c{.code = copy(from.getCode()),
                .how = std::min(severity{from.getSeverity()}, severity::note),
                .member = copy(from.getMember()),
                .subject = copy(from.getSubject()),
                .title = copy(from.getTitle()),
                .text = copy(from.getText()),
                .advice = copy(from.getAdvice()),
                .since_ms = from.getSinceMs()};
    const auto commands = from.getCommands();
    require(commands.size() <= condition_commands_max, codec_errc::count, "a condition has too many commands");
    for (const capnp::Text::Reader command : commands) c.commands.push_back(copy(command));
    all.push_back(std::move(c));
  }
  return all;
}

} // namespace quorumd::client::detail
