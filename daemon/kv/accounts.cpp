#include "daemon/kv/accounts.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/kv/key_ranges.hpp"
#include "daemon/kv/record.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace quorumd::kv {
namespace {

/// A use is noted only after this part of the time that the token may be idle.
constexpr std::uint64_t noted_after = 4;

struct item_hash {
  std::uint64_t operator()(const account_item::status& s) const { return of(1, s.enabled ? 1 : 0, s.revision); }
  std::uint64_t operator()(const account_item::user& u) const {
    return of(2, hash_of_text(u.name), hash_of_text(u.password), u.added.value(), u.password_set.value());
  }
  std::uint64_t operator()(const account_item::role& r) const { return of(3, hash_of_text(r.name)); }
  std::uint64_t operator()(const account_item::grant& g) const {
    return of(4, hash_of_text(g.user), hash_of_text(g.role));
  }
  std::uint64_t operator()(const account_item::permission& p) const {
    return of(5, hash_of_text(p.role), static_cast<std::uint64_t>(p.type), hash_of_text(p.key),
              hash_of_text(p.range_end));
  }
  std::uint64_t operator()(const account_item::token& t) const {
    return of(6, hash_of_text(t.digest), t.user.value(), t.made.value(), t.idle_ms_max, t.used_ms);
  }

 private:
  template <class... Numbers>
  static std::uint64_t of(Numbers... n) {
    return hash_of(std::array{static_cast<std::uint64_t>(n)...});
  }
};

struct item_size {
  std::size_t operator()(const account_item::user& u) const { return of(u.name, u.password); }
  std::size_t operator()(const account_item::role& r) const { return of(r.name); }
  std::size_t operator()(const account_item::grant& g) const { return of(g.role); }
  std::size_t operator()(const account_item::permission& p) const {
    return of(p.role, p.key, p.range_end) + of(p.key, p.range_end.empty() ? p.key : p.range_end); // with its bounds
  }
  std::size_t operator()(const account_item::status&) const { return 0; }
  std::size_t operator()(const account_item::token&) const { return 0; }

 private:
  template <class... Texts>
  static std::size_t of(const Texts&... t) {
    return (account_overhead + ... + t.size());
  }
};

account_item grant_item(std::string_view user, std::string_view role) {
  return {account_item::grant{.user = std::string(user), .role = std::string(role)}};
}

auto place_of(std::vector<account_item::permission>& all, std::string_view key, std::string_view range_end) {
  return std::find_if(all.begin(), all.end(), [&](const auto& p) { return p.key == key && p.range_end == range_end; });
}

/// The first key of a permission, and the first one after it.
std::vector<std::string> bounds_of(const account_item& i) {
  const auto* const p = std::get_if<account_item::permission>(&i.what);
  if (p == nullptr) return {};
  return {p->key, p->range_end.empty() ? p->key + '\0' : p->range_end};
}

} // namespace

std::uint64_t accounts::hash_of_item(const account_item& i) {
  return std::visit(item_hash(), i.what);
}

account_item accounts::item_of(const user& u) {
  return {account_item::user{.name = u.name, .password = u.password, .added = u.added, .password_set = u.password_set}};
}

account_item accounts::item_of(std::string_view digest, const token& t) {
  return {account_item::token{.digest = std::string(digest),
                              .user = t.user,
                              .made = t.made,
                              .idle_ms_max = t.idle_ms_max,
                              .used_ms = t.used_ms}};
}

// --- reads ---

const accounts::user* accounts::find_user(std::string_view name) const {
  const auto at = users_.find(name);
  return at == users_.end() ? nullptr : &at->second;
}

const accounts::role* accounts::find_role(std::string_view name) const {
  const auto at = roles_.find(name);
  return at == roles_.end() ? nullptr : &at->second;
}

result<identity> accounts::recognise(const caller& by) const {
  switch (by.how) {
  case caller::kind::nobody:
    return error(errc::user_needed);
  case caller::kind::member:
    return identity{.user = {}, .password = {}, .is_member = true};
  case caller::kind::user: {
    const user* u = find_user(by.name);
    if (u == nullptr) return error(errc::user_unknown);
    return identity{.user = u->added, .password = {}};
  }
  case caller::kind::token: {
    const token* t = tokens_.find(by.name);
    if (t == nullptr) return error(errc::token_unknown);
    const auto u = by_entry_.find(t->user);
    QUORUMD_INVARIANT(u != by_entry_.end(), "a token ends with its user");
    return identity{.user = u->second->added, .password = u->second->password_set};
  }
  }
  return error(errc::user_needed);
}

const accounts::user* accounts::user_of(const identity& who) const {
  const auto at = by_entry_.find(who.user);
  if (at == by_entry_.end()) return nullptr;
  const bool same_password = !who.password || who.password == at->second->password_set;
  return same_password ? at->second : nullptr;
}

void accounts::derive_rights(const user& u) const {
  if (std::exchange(u.rights_of, rights_version_) == rights_version_) return;
  u.reads.clear();
  u.writes.clear();
  for (const std::string& name : u.roles) {
    const role* r = find_role(name);
    if (r == nullptr) continue; // a ready-made role
    for (const account_item::permission& p : r->permissions) {
      if (p.type != permission_type::write) u.reads.add(p.key, p.range_end);
      if (p.type != permission_type::read) u.writes.add(p.key, p.range_end);
    }
  }
}

const key_rights& accounts::reads_of(const user& u) const {
  derive_rights(u);
  return u.reads;
}

const key_rights& accounts::writes_of(const user& u) const {
  derive_rights(u);
  return u.writes;
}

bool accounts::wants_note(std::string_view digest, std::uint64_t now_ms) const {
  const token* t = tokens_.find(digest);
  return t != nullptr && now_ms - t->used_ms >= t->idle_ms_max / noted_after;
}

result<void> accounts::check(const auth_question& q) const {
  if (q.what == auth_question::kind::user && find_user(q.name) == nullptr) return error(errc::user_unknown);
  if (q.what == auth_question::kind::role && find_role(q.name) == nullptr) return error(errc::role_unknown);
  return {};
}

auth_answer accounts::answer(const auth_question& q) const {
  auth_answer a{.enabled = enabled_, .revision = revision_, .names = {}, .permissions = {}};
  switch (q.what) {
  case auth_question::kind::status:
    break;
  case auth_question::kind::users:
    for (const auto& [name, u] : users_) a.names.push_back(name);
    break;
  case auth_question::kind::roles:
    for (const auto& [name, r] : roles_) a.names.push_back(name);
    break;
  case auth_question::kind::user:
    if (const user* u = find_user(q.name)) a.names.assign(u->roles.begin(), u->roles.end());
    break;
  case auth_question::kind::role:
    if (const role* r = find_role(q.name))
      for (const account_item::permission& p : r->permissions)
        a.permissions.push_back({.type = p.type, .key = p.key, .range_end = p.range_end});
    break;
  }
  return a;
}

// --- changes ---

result<void> accounts::apply(log_index at, std::uint64_t now_ms, const auth_command& c) {
  at_ = at;
  now_ms_ = now_ms;
  return std::visit([this](const auto& each) { return apply(each); }, c.what);
}

void accounts::changed(bool may_lose) {
  ++revision_;
  ++rights_version_;
  if (may_lose) ++losses_;
}

result<void> accounts::apply(const enable_auth&) {
  if (enabled_) return {};
  const user* root = find_user(root_name);
  if (root == nullptr) return error(errc::root_missing);
  if (!root->is_root()) return error(errc::root_without_role);
  enabled_ = true;
  ++losses_;
  return {};
}

result<void> accounts::apply(const disable_auth&) {
  if (!enabled_) return {};
  enabled_ = false;
  end_tokens();
  changed(false);
  return {};
}

result<void> accounts::apply(const add_user& c) {
  if (c.name.empty()) return error(errc::user_name_empty);
  if (users_.contains(c.name)) return error(errc::user_exists);
  if (items_ >= accounts_max) return error(errc::too_many_accounts);
  user u;
  u.name = c.name;
  u.password = c.password;
  u.added = at_;
  u.password_set = at_;
  const auto made = users_.emplace(u.name, std::move(u)).first;
  by_entry_.emplace(at_, &made->second);
  ++items_;
  add(item_of(made->second));
  changed(false);
  return {};
}

result<void> accounts::apply(const delete_user& c) {
  if (enabled_ && c.name == root_name) return error(errc::root_protected);
  const auto at = users_.find(c.name);
  if (at == users_.end()) return error(errc::user_unknown);
  const user& u = at->second;
  end_tokens_of(u);
  for (const std::string& role : u.roles) remove(grant_item(u.name, role));
  remove(item_of(u));
  items_ -= 1 + u.roles.size();
  by_entry_.erase(u.added);
  users_.erase(at);
  changed(true);
  return {};
}

result<void> accounts::apply(const set_password& c) {
  const auto at = users_.find(c.name);
  if (at == users_.end()) return error(errc::user_unknown);
  user& u = at->second;
  if (u.password.empty()) return {}; // a certificate identifies this user, as in etcd
  remove(item_of(u));
  u.password = c.password;
  u.password_set = at_;
  add(item_of(u));
  end_tokens_of(u);
  changed(true);
  return {};
}

result<void> accounts::apply(const grant_role& c) {
  const auto at = users_.find(c.user);
  if (at == users_.end()) return error(errc::user_unknown);
  if (!is_ready_made(c.role) && !roles_.contains(c.role)) return error(errc::role_unknown);
  if (at->second.roles.contains(c.role)) return {};
  if (items_ >= accounts_max) return error(errc::too_many_accounts);
  at->second.roles.emplace(c.role);
  ++items_;
  add(grant_item(c.user, c.role));
  changed(false);
  return {};
}

result<void> accounts::apply(const revoke_role& c) {
  if (enabled_ && c.user == root_name && c.role == root_name) return error(errc::root_protected);
  const auto at = users_.find(c.user);
  if (at == users_.end()) return error(errc::user_unknown);
  const auto granted = at->second.roles.find(c.role);
  if (granted == at->second.roles.end()) return error(errc::role_not_granted);
  remove(grant_item(c.user, c.role));
  at->second.roles.erase(granted);
  --items_;
  changed(true);
  return {};
}

result<void> accounts::apply(const add_role& c) {
  if (c.name.empty()) return error(errc::role_name_empty);
  if (roles_.contains(c.name)) return error(errc::role_exists);
  if (items_ >= accounts_max) return error(errc::too_many_accounts);
  roles_.emplace(c.name, role());
  ++items_;
  add({account_item::role{std::string(c.name)}});
  changed(false);
  return {};
}

result<void> accounts::apply(const delete_role& c) {
  if (enabled_ && c.name == root_name) return error(errc::root_protected);
  const auto at = roles_.find(c.name);
  if (at == roles_.end()) return error(errc::role_unknown);
  for (auto& [name, u] : users_) {
    const auto granted = u.roles.find(c.name);
    if (granted == u.roles.end()) continue;
    remove(grant_item(name, c.name));
    u.roles.erase(granted);
    --items_;
  }
  for (const account_item::permission& p : at->second.permissions) remove({p});
  remove({account_item::role{at->first}});
  items_ -= 1 + at->second.permissions.size();
  roles_.erase(at);
  changed(true);
  return {};
}

result<void> accounts::apply(const grant_permission& c) {
  const auto at = roles_.find(c.role);
  if (at == roles_.end()) return error(errc::role_unknown);
  auto& all = at->second.permissions;
  const auto same = place_of(all, c.what.key, c.what.range_end);
  if (same != all.end()) {
    remove({*same});
    same->type = c.what.type;
    add({*same});
    changed(true);
    return {};
  }
  if (items_ >= accounts_max) return error(errc::too_many_accounts);
  account_item::permission p{.role = at->first,
                             .type = c.what.type,
                             .key = std::string(c.what.key),
                             .range_end = std::string(c.what.range_end)};
  add({p});
  const auto above = [](std::string_view key, const auto& each) { return key < each.key; };
  all.insert(std::upper_bound(all.begin(), all.end(), std::string_view(p.key), above), p);
  ++items_;
  changed(false);
  return {};
}

result<void> accounts::apply(const revoke_permission& c) {
  const auto at = roles_.find(c.role);
  if (at == roles_.end()) return error(errc::role_unknown);
  auto& all = at->second.permissions;
  const auto same = place_of(all, c.key, c.range_end);
  if (same == all.end()) return error(errc::permission_not_granted);
  remove({*same});
  all.erase(same);
  --items_;
  changed(true);
  return {};
}

// --- tokens ---

result<void> accounts::apply(const log_in& c) {
  if (!enabled_) return error(errc::auth_is_off);
  const user* u = find_user(c.user);
  if (u == nullptr || c.password.empty() || u->password != c.password) return error(errc::log_in_failed);
  if (tokens_.find(c.token) != nullptr) return error(errc::log_in_failed); // nobody can draw the same one by chance
  if (tokens() >= tokens_max) end(tokens_.longest_idle());
  const token t{.user = u->added, .made = at_, .idle_ms_max = c.idle_ms_max, .used_ms = now_ms_};
  tokens_.add(c.token, t);
  add(item_of(c.token, t));
  return {};
}

result<void> accounts::apply(const note_tokens& c) {
  for (const std::string_view digest : c.tokens) use(digest, now_ms_);
  return {};
}

void accounts::use(std::string_view digest, std::uint64_t now_ms) {
  const token* t = tokens_.find(digest);
  if (t == nullptr || t->used_ms == now_ms) return;
  remove(item_of(digest, *t));
  tokens_.use(digest, now_ms);
  add(item_of(digest, *t));
}

void accounts::pass(std::uint64_t now_ms) {
  for (const std::string_view digest : tokens_.idle_at(now_ms)) end(digest);
}

void accounts::end(std::string_view digest) {
  remove(item_of(digest, *tokens_.find(digest)));
  tokens_.erase(digest);
}

void accounts::end_tokens_of(const user& u) {
  for (const std::string_view digest : tokens_.of_user(u.added)) end(digest);
}

void accounts::end_tokens() {
  for (const auto& [digest, t] : tokens_.all()) remove(item_of(digest, t));
  tokens_ = {};
}

void accounts::replace(accounts other) {
  for (const auto& [digest, t] : tokens_.all())
    if (other.enabled_ && other.by_entry_.contains(t.user)) (void)other.restore(item_of(digest, t));
  other.losses_ = losses_ + 1;
  *this = std::move(other);
}

// --- hashes and snapshots ---

void accounts::add(const account_item& i) {
  hash_ += hash_of_item(i);
  bytes_ += std::visit(item_size(), i.what);
  for (std::string& bound : bounds_of(i)) bounds_.insert(std::move(bound));
}

void accounts::remove(const account_item& i) {
  hash_ -= hash_of_item(i);
  bytes_ -= std::visit(item_size(), i.what);
  for (const std::string& bound : bounds_of(i)) bounds_.erase(bounds_.find(bound));
}

bool accounts::separates(std::string_view low, std::string_view high) const {
  if (!enabled_) return false;
  const auto next = bounds_.upper_bound(low);
  return next != bounds_.end() && *next <= high;
}

std::uint64_t accounts::hash() const {
  const bool untouched = !enabled_ && revision_ == 1 && hash_ == 0;
  return untouched ? 0 : hash_ + hash_of_item({account_item::status{.enabled = enabled_, .revision = revision_}});
}

std::uint64_t accounts::recompute_hash() const {
  const std::vector<account_item> all = capture();
  std::uint64_t sum = 0;
  for (const account_item& i : all) sum += hash_of_item(i);
  return all.size() == 1 && !enabled_ && revision_ == 1 ? 0 : sum;
}

std::vector<account_item> accounts::capture() const {
  std::vector<account_item> all;
  all.reserve(1 + items_ + tokens());
  all.push_back({account_item::status{.enabled = enabled_, .revision = revision_}});
  for (const auto& [name, r] : roles_) {
    all.push_back({account_item::role{name}});
    for (const account_item::permission& p : r.permissions) all.push_back({p});
  }
  for (const auto& [name, u] : users_) {
    all.push_back(item_of(u));
    for (const std::string& role : u.roles) all.push_back(grant_item(name, role));
  }
  for (const auto& [digest, t] : tokens_.all()) all.push_back(item_of(digest, t));
  return all;
}

result<void> accounts::restore(account_item i) {
  const result<void> refused = error(errc::snapshot_record);
  if (const auto* s = std::get_if<account_item::status>(&i.what)) {
    if (s->revision == 0 || revision_ != 1 || items_ != 0) return refused;
    enabled_ = s->enabled;
    revision_ = s->revision;
    return {};
  }
  if (auto* t = std::get_if<account_item::token>(&i.what)) {
    if (t->digest.empty() || !by_entry_.contains(t->user) || tokens() >= tokens_max) return refused;
    const token made{.user = t->user, .made = t->made, .idle_ms_max = t->idle_ms_max, .used_ms = t->used_ms};
    if (!tokens_.add(t->digest, made)) return refused;
    add(i);
    return {};
  }
  if (items_ >= accounts_max) return refused;
  if (const auto* r = std::get_if<account_item::role>(&i.what)) {
    if (r->name.empty() || !roles_.emplace(r->name, role()).second) return refused;
  } else if (const auto* p = std::get_if<account_item::permission>(&i.what)) {
    const auto of = roles_.find(p->role);
    const bool sound = of != roles_.end() && !p->key.empty() && p->type <= permission_type::read_write;
    if (!sound || (!p->range_end.empty() && !below(p->key, p->range_end))) return refused;
    auto& all = of->second.permissions;
    if ((!all.empty() && p->key < all.back().key) || place_of(all, p->key, p->range_end) != all.end()) return refused;
    all.push_back(*p);
  } else if (const auto* u = std::get_if<account_item::user>(&i.what)) {
    if (u->name.empty() || !u->added || by_entry_.contains(u->added) || users_.contains(u->name)) return refused;
    user made;
    made.name = u->name;
    made.password = u->password;
    made.added = u->added;
    made.password_set = u->password_set;
    by_entry_.emplace(u->added, &users_.emplace(u->name, std::move(made)).first->second);
  } else if (const auto* g = std::get_if<account_item::grant>(&i.what)) {
    const auto of = users_.find(g->user);
    const bool known = is_ready_made(g->role) || roles_.contains(g->role);
    if (of == users_.end() || !known || !of->second.roles.insert(g->role).second) return refused;
  }
  ++items_;
  add(i);
  return {};
}

} // namespace quorumd::kv
