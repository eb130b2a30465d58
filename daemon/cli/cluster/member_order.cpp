#include "daemon/cli/cluster/member_order.hpp"

#include "config/address.hpp"
#include "config/values.hpp"
#include "consensus/types/number.hpp"
#include "daemon/cli/framework/grammar/args.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/protocol/timetable.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <format>
#include <optional>
#include <utility>
#include <variant>

namespace quorumd::cli {
namespace {

using client::member_action;

constexpr std::array actions{member_action::add,    member_action::remove, member_action::promote,
                             member_action::demote, member_action::update, member_action::replace};

bool brings_members(member_action a) {
  return a == member_action::add || a == member_action::replace;
}

/// Whether the action takes an address after NAME.
enum class address_use : std::uint8_t { needed, none, optional };

address_use address_of(member_action a, bool with_priority) {
  if (a == member_action::replace || (a == member_action::update && with_priority)) return address_use::optional;
  return a == member_action::add || a == member_action::update ? address_use::needed : address_use::none;
}

std::string form_of(member_action a, bool with_priority) {
  switch (address_of(a, with_priority)) {
  case address_use::needed:
    return "NAME=HOST:PORT";
  case address_use::optional:
    return "NAME or NAME=HOST:PORT";
  default:
    return "a member's name";
  }
}

error mistake(member_action a, const std::string& what) {
  return usage(std::format("member {}: {}", client::name_of(a), what));
}

result<client::member_spec> read_spec(member_action a, std::string_view word, bool with_priority) {
  const std::size_t equals = word.find('=');
  const bool has_address = equals != std::string_view::npos;
  const address_use use = address_of(a, with_priority);
  if ((has_address && use == address_use::none) || (!has_address && use == address_use::needed))
    return mistake(a, std::format("expected {} and got {}", form_of(a, with_priority), shown(word)));
  client::member_spec m{.name = std::string(word.substr(0, equals)), .address = {}, .new_name = {}, .priority = {}};
  const result<void> named = a == member_action::add ? check_member_name(m.name) : check_member(m.name);
  if (!named) return mistake(a, named.error().message());
  if (!has_address) return m;
  const auto address = config::parse_address(word.substr(equals + 1));
  if (address.has_error()) return mistake(a, std::format("{}: {}", m.name, address.error().what));
  if (address->wildcard())
    return mistake(a, std::format("{}: {} means every interface. Give the address that the other members connect to",
                                  m.name, address->text()));
  m.address = address->text();
  return m;
}

/// Refuses two members with the same name or address.
result<void> check_apart(member_action a, const std::vector<client::member_spec>& members) {
  for (auto m = members.begin(); m != members.end(); ++m)
    for (auto other = members.begin(); other != m; ++other) {
      if (m->name == other->name) return mistake(a, std::format("{} is named twice", m->name));
      if (!m->address.empty() && m->address == other->address)
        return mistake(a, std::format("{} and {} have the same address, {}", other->name, m->name, m->address));
    }
  return {};
}

result<void> check_options(const invocation& in, std::string_view action, bool changes, bool brings) {
  const auto stray = [&](std::string_view option, std::string_view where) {
    return usage(std::format("member {}: --{} only works with {}", action, option, where));
  };
  for (const std::string_view option : {"force", "dry-run", "yes"})
    if (in.has(option) && !changes) return stray(option, "a change of the members");
  for (const std::string_view option : {"no-promote", "no-wait"})
    if (in.has(option) && !brings) return stray(option, "add and replace");
  if (in.has("witness") && action != client::name_of(member_action::add)) return stray("witness", "add");
  if (in.has("as") && action != client::name_of(member_action::replace)) return stray("as", "replace");
  const bool sets_traits =
      action == client::name_of(member_action::add) || action == client::name_of(member_action::update);
  for (const std::string_view option : {"priority", "priority-at"})
    if (in.has(option) && !sets_traits) return stray(option, "add and update");
  return {};
}

result<std::optional<std::uint8_t>> read_priority(const invocation& in, member_action a) {
  if (!in.has("priority")) return std::optional<std::uint8_t>();
  const std::string text = in.text("priority");
  const auto value = parse_number<std::uint8_t>(text);
  if (!value || *value > client::priority_most)
    return mistake(
        a, std::format("--priority: expected a number from 0 to {} and got {}", client::priority_most, shown(text)));
  return value;
}

/// The rules of all options together; empty if there are none.
result<std::string> read_priority_at(const invocation& in, member_action a) {
  if (!in.has("priority-at")) return std::string();
  std::string text;
  for (const std::string& rule : in.all("priority-at")) text += (text.empty() ? "" : "; ") + rule;
  if (const auto valid = check_timetable(text); !valid)
    return mistake(a, std::format("--priority-at: {}", valid.error().message()));
  return text;
}

result<void> take_new_name(const invocation& in, client::member_change& c) {
  if (!in.has("as")) return {};
  if (c.members.size() != 1) return mistake(c.action, "--as only works with a single member");
  std::string name = in.text("as");
  if (const auto valid = check_member_name(name); !valid)
    return mistake(c.action, std::format("--as: {}", valid.error().message()));
  client::member_spec& m = c.members.front();
  if (name != m.name) m.new_name = std::move(name);
  return {};
}

} // namespace

std::vector<option_spec> member_options() {
  return {{"no-promote", "", option_kind::flag, "add, replace: keep the new members learners"},
          {"no-wait", "", option_kind::flag, "add, replace: do not wait until the new members are voters"},
          {"as", "NAME", option_kind::text, "replace: the new member's name, if it differs"},
          {"witness", "", option_kind::flag, "add: the new members vote, but hold no data and never lead"},
          {"priority", "N", option_kind::text,
           "add, update: priority for leadership, 0 to 100 (default 50). The highest leads if it can"},
          {"priority-at", "RULE", option_kind::text,
           "add, update: another priority at certain times, such as '07:00-19:00 Europe/Berlin=80'", true},
          {"force", "", option_kind::flag, "change the members even if the cluster may lose its quorum, or is split"},
          {"dry-run", "", option_kind::flag, "print which voters would be left, and change nothing"},
          {"yes", "", option_kind::flag, "remove, demote: do not ask for confirmation"}};
}

result<member_order> read_member_order(const invocation& in) {
  const std::string& word = in.argument(0);
  const bool list = word == "list";
  const auto found = std::find_if(actions.begin(), actions.end(), [&](member_action a) { return word == name_of(a); });
  if (!list && found == actions.end()) return no_such_action(in.command(), word);
  const bool brings = !list && brings_members(*found);
  if (auto checked = check_options(in, word, !list, brings); checked.has_error()) return checked.error();
  if (list) {
    if (in.argument_count() > 1)
      return usage(std::format("member list: {} is one argument too many", shown(in.argument(1))));
    return member_order();
  }

  client::member_change c{
      .action = *found, .members = {}, .force = in.has("force"), .promote = brings && !in.has("no-promote")};
  const auto priority = read_priority(in, c.action);
  if (priority.has_error()) return priority.error();
  const auto timetable = read_priority_at(in, c.action);
  if (timetable.has_error()) return timetable.error();
  const bool with_priority = priority->has_value() || !timetable->empty();
  for (std::size_t i = 1; i < in.argument_count(); ++i) {
    auto m = read_spec(c.action, in.argument(i), with_priority);
    if (m.has_error()) return m.error();
    m->priority = *priority;
    m->timetable = *timetable;
    m->witness = in.has("witness");
    c.members.push_back(std::move(*m));
  }
  if (c.members.empty())
    return mistake(c.action,
                   std::format("{} is missing (see 'quorumd help member')", form_of(c.action, with_priority)));
  if (c.members.size() > client::member_rows_max)
    return mistake(c.action, std::format("at most {} members can be changed at once", client::member_rows_max));
  if (auto apart = check_apart(c.action, c.members); apart.has_error()) return apart.error();
  if (auto named = take_new_name(in, c); named.has_error()) return named.error();
  const bool wait = c.promote && !in.has("no-wait");
  return member_order{.change = std::move(c), .wait = wait, .dry_run = in.has("dry-run"), .yes = in.has("yes")};
}

result<void> check_timetable(std::string_view text) {
  if (text == client::no_timetable) return {};
  const auto read = client::timetable::parse(text);
  if (const auto* const wrong = std::get_if<std::string>(&read)) return usage(*wrong);
  return {};
}

result<void> check_member(std::string_view name) {
  return config::parse_address(name).has_value() ? result<void>() : check_member_name(name);
}

result<void> check_member_name(std::string_view name) {
  if (config::valid_name(name)) return {};
  return usage(std::format(
      "{} is not a member's name. Use 1 to 64 letters, digits, '.', '_' and '-', and begin with a letter or digit",
      shown(name)));
}

} // namespace quorumd::cli
