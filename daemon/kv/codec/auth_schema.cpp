#include "daemon/kv/codec/schema.hpp"

#include <cstring>
#include <optional>
#include <string>
#include <utility>
#include <variant>

/// Users, roles, permissions and tokens, and who sent a command.
namespace quorumd::kv::codec {
namespace {

/// The words that copy_text() needs for a text: none for an empty one.
std::size_t exact_text_words(std::string_view text) {
  return text.empty() ? 0 : text_words(text.size());
}

std::size_t behind(const permission& p) {
  return struct_words<schema::Permission> + data_words(p.key.size()) + data_words(p.range_end.size());
}

void fill_permission(schema::Permission::Builder to, const permission& p) {
  to.setType(std::to_underlying(p.type));
  to.setKey(data(p.key));
  if (!p.range_end.empty()) to.setRangeEnd(data(p.range_end));
}

permission read_permission(schema::Permission::Reader from) {
  return {.type = enumerator(from.getType(), permission_type::read_write),
          .key = view(from.getKey()),
          .range_end = view(from.getRangeEnd())};
}

/// The texts that every auth command may have, and what else there is of it.
struct auth_parts {
  std::string_view name{};
  std::string_view role{};
  std::string_view password{};
  std::size_t more_words = 0;

  void operator()(const enable_auth&) {}
  void operator()(const disable_auth&) {}
  void operator()(const add_user& a) {
    name = a.name;
    password = a.password;
  }
  void operator()(const delete_user& d) { name = d.name; }
  void operator()(const set_password& s) {
    name = s.name;
    password = s.password;
  }
  void operator()(const grant_role& g) {
    name = g.user;
    role = g.role;
  }
  void operator()(const revoke_role& r) {
    name = r.user;
    role = r.role;
  }
  void operator()(const add_role& a) { name = a.name; }
  void operator()(const delete_role& d) { name = d.name; }
  void operator()(const grant_permission& g) {
    name = g.role;
    more_words = behind(g.what);
  }
  void operator()(const revoke_permission& r) {
    name = r.role;
    more_words = behind({.type = {}, .key = r.key, .range_end = r.range_end});
  }
  void operator()(const log_in& l) {
    name = l.user;
    password = l.password;
    more_words = struct_words<schema::LogIn> + data_words(l.token.size());
  }
  void operator()(const note_tokens& n) {
    more_words = n.tokens.size(); // a pointer each
    for (const std::string_view t : n.tokens) more_words += data_words(t.size());
  }
};

auth_parts parts_of(const auth_command& c) {
  auth_parts p;
  std::visit([&p](const auto& each) { p(each); }, c.what);
  return p;
}

struct auth_filler {
  schema::AuthCommand::Builder to;

  void operator()(const enable_auth&) { to.setEnable(); }
  void operator()(const disable_auth&) { to.setDisable(); }
  void operator()(const add_user&) { to.setAddUser(); }
  void operator()(const delete_user&) { to.setDeleteUser(); }
  void operator()(const set_password&) { to.setSetPassword(); }
  void operator()(const grant_role&) { to.setGrantRole(); }
  void operator()(const revoke_role&) { to.setRevokeRole(); }
  void operator()(const add_role&) { to.setAddRole(); }
  void operator()(const delete_role&) { to.setDeleteRole(); }
  void operator()(const grant_permission& g) { fill_permission(to.initGrantPermission(), g.what); }
  void operator()(const revoke_permission& r) {
    fill_permission(to.initRevokePermission(), {.type = {}, .key = r.key, .range_end = r.range_end});
  }
  void operator()(const log_in& l) {
    schema::LogIn::Builder made = to.initLogIn();
    made.setToken(data(l.token));
    made.setIdleMsMax(l.idle_ms_max);
  }
  void operator()(const note_tokens& n) {
    auto list = to.initNoteTokens(static_cast<unsigned>(n.tokens.size()));
    for (unsigned i = 0; i < list.size(); ++i) list.set(i, data(n.tokens[i]));
  }
};

note_tokens read_notes(capnp::List<capnp::Data>::Reader from) {
  require(from.size() <= noted_tokens_max, codec_errc::count, "a command has more tokens than allowed");
  note_tokens n;
  n.tokens.reserve(from.size());
  for (const capnp::Data::Reader t : from) n.tokens.push_back(view(t));
  return n;
}

constexpr char by_token = 't';
constexpr char by_user = 'u';
constexpr char by_member = 'm';

char letter_of(caller::kind how) {
  return how == caller::kind::token ? by_token : how == caller::kind::user ? by_user : by_member;
}

} // namespace

} // namespace quorumd::kv::codec

namespace quorumd::kv {

std::string principal_of(const caller& by) {
  return by ? codec::letter_of(by.how) + std::string(by.name) : std::string();
}

std::optional<caller> caller_in(std::string_view principal) {
  if (principal.empty()) return caller();
  const std::string_view name = principal.substr(1);
  if (principal[0] == codec::by_token) return caller{.how = caller::kind::token, .name = name};
  if (principal[0] == codec::by_user) return caller{.how = caller::kind::user, .name = name};
  if (principal[0] == codec::by_member) return caller{.how = caller::kind::member, .name = name};
  return std::nullopt;
}

} // namespace quorumd::kv

namespace quorumd::kv::codec {

std::size_t words_behind(const caller& by) {
  return by ? text_words(1 + by.name.size()) : 0;
}

void fill(schema::Context::Builder to, const caller& by) {
  if (!by) return;
  capnp::Text::Builder text = to.initPrincipal(static_cast<unsigned>(1 + by.name.size()));
  text[0] = letter_of(by.how);
  if (!by.name.empty()) std::memcpy(text.begin() + 1, by.name.data(), by.name.size());
}

caller read_caller(schema::Context::Reader from) {
  const auto by = caller_in(text(from.getPrincipal()));
  require(by.has_value(), codec_errc::unknown_kind, "a command's sender is of an unknown kind");
  return *by;
}

std::size_t words_behind(const auth_command& c) {
  const auth_parts p = parts_of(c);
  return exact_text_words(p.name) + exact_text_words(p.role) + exact_text_words(p.password) + p.more_words;
}

void fill(schema::AuthCommand::Builder to, const auth_command& c) {
  const auth_parts p = parts_of(c);
  copy_text(p.name, [&](unsigned n) { return to.initName(n); });
  copy_text(p.role, [&](unsigned n) { return to.initRole(n); });
  copy_text(p.password, [&](unsigned n) { return to.initPassword(n); });
  auth_filler f{to};
  std::visit([&f](const auto& each) { f(each); }, c.what);
}

auth_command read(schema::AuthCommand::Reader from) {
  const std::string_view name = text(from.getName());
  const std::string_view role = text(from.getRole());
  const std::string_view password = text(from.getPassword());
  switch (from.which()) {
  case schema::AuthCommand::ENABLE:
    return {enable_auth{}};
  case schema::AuthCommand::DISABLE:
    return {disable_auth{}};
  case schema::AuthCommand::ADD_USER:
    return {add_user{.name = name, .password = password}};
  case schema::AuthCommand::DELETE_USER:
    return {delete_user{name}};
  case schema::AuthCommand::SET_PASSWORD:
    return {set_password{.name = name, .password = password}};
  case schema::AuthCommand::GRANT_ROLE:
    return {grant_role{.user = name, .role = role}};
  case schema::AuthCommand::REVOKE_ROLE:
    return {revoke_role{.user = name, .role = role}};
  case schema::AuthCommand::ADD_ROLE:
    return {add_role{name}};
  case schema::AuthCommand::DELETE_ROLE:
    return {delete_role{name}};
  case schema::AuthCommand::GRANT_PERMISSION:
    return {grant_permission{.role = name, .what = read_permission(from.getGrantPermission())}};
  case schema::AuthCommand::REVOKE_PERMISSION: {
    const permission p = read_permission(from.getRevokePermission());
    return {revoke_permission{.role = name, .key = p.key, .range_end = p.range_end}};
  }
  case schema::AuthCommand::LOG_IN:
    return {log_in{.user = name,
                   .password = password,
                   .token = view(from.getLogIn().getToken()),
                   .idle_ms_max = from.getLogIn().getIdleMsMax()}};
  case schema::AuthCommand::NOTE_TOKENS:
    return {read_notes(from.getNoteTokens())};
  }
  refuse(codec_errc::unknown_kind, "a change of users or roles is of an unknown kind");
}

std::size_t words_behind(const auth_question& q) {
  return exact_text_words(q.name);
}

void fill(schema::AuthQuestion::Builder to, const auth_question& q) {
  to.setWhat(std::to_underlying(q.what));
  copy_text(q.name, [&](unsigned n) { return to.initName(n); });
}

auth_question read(schema::AuthQuestion::Reader from) {
  return {.what = enumerator(from.getWhat(), auth_question::kind::role), .name = text(from.getName())};
}

std::size_t words_behind(const auth_answer& a) {
  std::size_t words = 1 + a.names.size() + list_words<schema::Permission>(a.permissions.size());
  for (const std::string_view name : a.names) words += text_words(name.size());
  for (const permission& p : a.permissions) words += data_words(p.key.size()) + data_words(p.range_end.size());
  return words;
}

void fill(schema::AuthAnswer::Builder to, const auth_answer& a) {
  to.setEnabled(a.enabled);
  to.setRevision(a.revision);
  if (!a.names.empty()) {
    auto names = to.initNames(static_cast<unsigned>(a.names.size()));
    for (unsigned i = 0; i < names.size(); ++i) copy_text(a.names[i], [&](unsigned n) { return names.init(i, n); });
  }
  if (a.permissions.empty()) return;
  auto permissions = to.initPermissions(static_cast<unsigned>(a.permissions.size()));
  for (unsigned i = 0; i < permissions.size(); ++i) fill_permission(permissions[i], a.permissions[i]);
}

auth_answer read(schema::AuthAnswer::Reader from) {
  auth_answer a{.enabled = from.getEnabled(), .revision = from.getRevision(), .names = {}, .permissions = {}};
  const auto names = from.getNames();
  const auto permissions = from.getPermissions();
  const bool fits = names.size() <= accounts_max && permissions.size() <= accounts_max;
  require(fits, codec_errc::count, "an answer has more users or permissions than there can be");
  for (const capnp::Text::Reader name : names) a.names.push_back(text(name));
  for (const schema::Permission::Reader p : permissions) a.permissions.push_back(read_permission(p));
  return a;
}

} // namespace quorumd::kv::codec
