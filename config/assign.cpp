#include "config/table.hpp"
#include "config/values.hpp"
#include "consensus/types/number.hpp"
#include "consensus/types/overloaded.hpp"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <format>
#include <span>

namespace quorumd::config {

namespace {

using words = std::span<const std::string_view>;

constexpr std::string_view name_form =
    "a name of at most 64 letters, digits, `.`, `_` and `-`, a letter or digit first";

complaint unlike(const value_spec& value, std::string_view text, const std::string& why = {}) {
  return std::format("expected {}, got {}{}", expectation(value), in_quotes(text), why.empty() ? "" : ": " + why);
}

/// Splits at commas. An empty text gives an empty list.
std::vector<std::string> split(std::string_view text) {
  if (text.empty()) return {};
  return absl::StrSplit(std::string(text), ',');
}

template <class Spec, class T>
complaint take_number(const Spec& spec, settings& to, std::string_view text, std::optional<T> value,
                      std::string (*hint)(std::string_view)) {
  if (!value) return unlike(spec, text, hint(text));
  if (*value < spec.low || *value > spec.high) return unlike(spec, text);
  spec.at(to) = *value;
  return std::nullopt;
}

complaint take_size(const size_value& spec, settings& to, std::string_view text) {
  const auto value = parse_size(text);
  if (value && *value % spec.multiple_of != 0) return unlike(spec, text);
  return take_number(spec, to, text, value, size_hint);
}

complaint take_address(const address_value& spec, settings& to, std::string_view text) {
  const auto value = parse_place(text);
  if (!value) return value.error().what;
  if (!spec.wildcard && value->wildcard())
    return std::format("expected the address of one host, got {}, which means every interface", in_quotes(text));
  spec.at(to) = *value;
  return std::nullopt;
}

complaint take_path(const path_value& spec, settings& to, std::string_view text) {
  if (text.empty() || text.contains('\0')) return unlike(spec, text);
  if (text.size() > spec.bytes_max)
    return std::format("expected {}, got one of {} bytes: {}", expectation(spec), text.size(), in_quotes(text));
  spec.at(to) = std::filesystem::path(text);
  return std::nullopt;
}

complaint take_name(const name_value& spec, settings& to, std::string_view text) {
  if (!valid_name(text)) return unlike(spec, text);
  spec.at(to) = text;
  return std::nullopt;
}

complaint take_choice(const choice_value& spec, settings& to, std::string_view text) {
  const words all = spec.words;
  auto found = std::ranges::find(all, absl::AsciiStrToLower(std::string(text)));
  // YAML's libraries, as in Ansible, read `off` as a boolean and write `false` or `no` back.
  if (const auto on = parse_switch(text); on && found == all.end())
    found = std::ranges::find(all, *on ? "true" : "false");
  if (parse_switch(text) == false && found == all.end()) found = std::ranges::find(all, "off");
  if (found == all.end()) return unlike(spec, text);
  spec.set(to, static_cast<std::size_t>(found - all.begin()));
  return std::nullopt;
}

std::string listed(words all) {
  std::string out;
  for (const std::string_view word : all) out.append(out.empty() ? "" : ", ").append(word);
  return out;
}

std::string join(const std::vector<std::string>& items) {
  std::string out = "[";
  for (const std::string& item : items) out.append(out.size() > 1 ? ", " : "").append(item);
  return out + "]";
}

std::string from_to(const std::string& low, const std::string& high) {
  return std::format("{} to {}", low, high);
}

/// Reads a setting from constant settings.
template <class Spec>
const auto& read(const Spec& spec, const settings& from) {
  return spec.at(const_cast<settings&>(from)); // `at` needs a mutable reference, but nothing changes
}

std::string default_text(const value_spec& value) {
  return value_text(value, settings{});
}

} // namespace

complaint assign(const value_spec& value, settings& to, std::string_view text) {
  return std::visit(
      overloaded{
          [&](const duration_value& v) { return take_number(v, to, text, parse_duration(text), duration_hint); },
          [&](const size_value& v) { return take_size(v, to, text); },
          [&](const count_value& v) { return take_number(v, to, text, parse_number(text), count_hint); },
          [&](const name_value& v) { return take_name(v, to, text); },
          [&](const path_value& v) { return take_path(v, to, text); },
          [&](const address_value& v) { return take_address(v, to, text); },
          [&](const list_value& v) { return assign_list(v, to, split(text)); },
          [&](const choice_value& v) { return take_choice(v, to, text); },
          [&](const members_value& v) { return unlike(v, text); },
      },
      value);
}

complaint assign_list(const list_value& value, settings& to, std::vector<std::string> items) {
  for (const std::string& item : items)
    if (item.empty() || item.find_first_of(value.colons ? " \t\n," : " \t\n:,") != std::string::npos)
      return std::format("expected {}, got {}", value.item, in_quotes(item));
  value.at(to) = std::move(items);
  return std::nullopt;
}

complaint assign_member(settings& to, std::string_view name, std::string_view text) {
  if (!valid_name(name) && name != text)
    return std::format("expected as a member's name {}, got {}", name_form, in_quotes(name));
  const std::size_t space = std::min(text.find(' '), text.size());
  const std::string_view address_text = text.substr(0, space);
  const std::string_view more = text.substr(std::min(text.find_first_not_of(' ', space), text.size()));
  if (!more.empty() && more != "witness")
    return std::format("expected HOST:PORT, or HOST:PORT witness for a member that votes and stores no data, got {}",
                       in_quotes(text));
  const auto parsed = parse_place(address_text);
  if (!parsed) return parsed.error().what;
  if (parsed->wildcard())
    return std::format("expected the address of one host, got {}, which means every interface",
                       in_quotes(address_text));
  auto& members = to.cluster.members;
  const auto known = std::find_if(members.begin(), members.end(), [&](const member& m) { return m.name == name; });
  if (known != members.end())
    *known = {known->name, *parsed, !more.empty()};
  else
    members.push_back({std::string(name), *parsed, !more.empty()});
  return std::nullopt;
}

std::string type_name(const value_spec& value) {
  return std::visit(overloaded{
                        [](const duration_value&) { return "duration"; },
                        [](const size_value&) { return "size"; },
                        [](const count_value&) { return "number"; },
                        [](const name_value&) { return "name"; },
                        [](const path_value&) { return "path"; },
                        [](const address_value&) { return "address"; },
                        [](const list_value&) { return "list"; },
                        [](const choice_value& v) { return v.type; },
                        [](const members_value&) { return "name: address"; },
                    },
                    value);
}

std::string range_text(const value_spec& value) {
  return std::visit(
      overloaded{
          [](const duration_value& v) { return from_to(format_duration(v.low), format_duration(v.high)); },
          [](const size_value& v) {
            std::string range = from_to(format_size(v.low), format_size(v.high));
            return v.multiple_of > 1 ? std::format("{}, a multiple of {}", range, format_size(v.multiple_of)) : range;
          },
          [](const count_value& v) { return from_to(std::to_string(v.low), std::to_string(v.high)); },
          [](const name_value&) { return std::string("1 to 64 letters, digits, `.`, `_`, `-`"); },
          [](const path_value& v) { return std::format("at most {} bytes", v.bytes_max); },
          [](const address_value&) { return std::string(); },
          [](const list_value&) { return std::string(); },
          [](const choice_value& v) { return listed(v.words); },
          [](const members_value&) { return std::format("1 to {} members", members_max); },
      },
      value);
}

std::string expectation(const value_spec& value) {
  const std::string range = range_text(value);
  return std::visit(
      overloaded{
          [&](const duration_value&) {
            return std::format("a duration from {}, such as {}", range, default_text(value));
          },
          [&](const size_value&) { return std::format("a size from {}, such as {}", range, default_text(value)); },
          [&](const count_value&) { return std::format("a whole number from {}", range); },
          [&](const name_value&) { return std::string(name_form); },
          [&](const path_value&) { return std::format("a path of {}", range); },
          [&](const address_value&) { return std::string("HOST:PORT, such as 127.0.0.1:2379"); },
          [&](const list_value& v) { return std::format("a list of names, such as {}", v.example); },
          [&](const choice_value&) { return std::format("one of {}", range); },
          [&](const members_value&) {
            return std::format("a mapping from {}' names to their addresses, such as `n1: 127.0.0.1:2380`", range);
          },
      },
      value);
}

std::string value_text(const value_spec& value, const settings& from) {
  return std::visit(
      overloaded{
          [&](const duration_value& v) { return format_duration(read(v, from)); },
          [&](const size_value& v) { return format_size(read(v, from)); },
          [&](const count_value& v) { return std::to_string(read(v, from)); },
          [&](const name_value& v) { return std::string(read(v, from)); },
          [&](const path_value& v) { return read(v, from).string(); },
          [&](const address_value& v) { return read(v, from).host.empty() ? std::string() : read(v, from).text(); },
          [&](const list_value& v) { return join(read(v, from)); },
          [&](const choice_value& v) { return std::string(v.words[v.get(from)]); },
          [&](const members_value&) {
            std::vector<std::string> items;
            items.reserve(from.cluster.members.size());
            for (const member& m : from.cluster.members) items.push_back(std::format("{}: {}", m.name, m.text()));
            return join(items);
          },
      },
      value);
}

} // namespace quorumd::config
