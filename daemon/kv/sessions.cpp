#include "daemon/kv/sessions.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/kv/record.hpp"

#include <algorithm>
#include <array>
#include <ranges>
#include <span>
#include <string_view>
#include <utility>

namespace quorumd::kv {
namespace {

// --- replies: their size, and a copy ---

template <class Item>
struct items_of {
  std::size_t& operations;
  Item item;

  template <class R>
  void operator()(R& r) {
    using body = std::remove_const_t<R>;
    if constexpr (std::is_same_v<body, put_reply>) {
      if (r.prev) item(*r.prev);
    } else if constexpr (std::is_same_v<body, delete_range_reply>) {
      for (auto& k : r.prev) item(k);
    } else if constexpr (std::is_same_v<body, range_reply>) {
      for (auto& k : r.kvs) item(k);
    } else if constexpr (std::is_same_v<body, txn_reply>) {
      operations += r.responses.size();
      for (auto& o : r.responses) std::visit(*this, o.what);
    }
  }
};

/// Visits the keys and values of a reply, and counts its operations.
template <class Item, class R>
void each_item(R& r, std::size_t& operations, Item item) {
  std::visit(items_of<Item>{operations, item}, r.body);
}

bool is_plain_put(const reply& r) {
  const auto* p = std::get_if<put_reply>(&r.body);
  return p != nullptr && !p->prev;
}

// --- hashes ---

std::uint64_t hash_of_head(const session_record& s) {
  const std::array parts{s.id.value(), s.idle_ms_max, s.used_ms, s.answered, s.user.value()};
  return hash_of(std::span(parts).first(s.user ? 5 : 4)); // versions without users hash four
}

std::uint64_t hash_of_kept(session_id id, const kept_answer& k) {
  std::uint64_t code = 0;
  std::uint64_t bound = 0;
  if (const auto* e = std::get_if<error>(&k.what)) {
    code = static_cast<std::uint64_t>(e->code());
    bound = e->bound().value();
  }
  return hash_of(std::array{id.value(), k.sequence, k.after.value(), k.what.index(), code, bound});
}

std::uint64_t hash_of_all(const session_record& s) {
  std::uint64_t sum = hash_of_head(s);
  for (const kept_answer& k : s.kept) sum += hash_of_kept(s.id, k);
  return sum;
}

// The size of a kept answer is part of the replicated state, so these constants are part of the format. Members whose
// structs have other sizes count the same.
constexpr std::size_t answer_overhead = 120;
constexpr std::size_t item_overhead = 64;
constexpr std::size_t operation_overhead = 120;

std::size_t bytes_of(const reply& r) {
  std::size_t bytes = answer_overhead;
  std::size_t operations = 0;
  each_item(r, operations, [&](const key_value_view& k) { bytes += item_overhead + k.key.size() + k.value.size(); });
  return bytes + operations * operation_overhead;
}

/// The position of the answer with this sequence number, or where to insert it.
template <class Kept>
auto place_of(Kept& kept, std::uint64_t sequence) {
  return std::lower_bound(kept.begin(), kept.end(), sequence,
                          [](const kept_answer& k, std::uint64_t s) { return k.sequence < s; });
}

} // namespace

owned_reply::owned_reply(const reply& r)
    : reply_(r) {
  std::size_t bytes = 0;
  std::size_t operations = 0;
  each_item(r, operations, [&](const key_value_view& k) { bytes += k.key.size() + k.value.size(); });
  bytes_ = std::make_unique<char[]>(bytes);
  char* at = bytes_.get();
  const auto own = [&](const value_view& text) {
    text.copy_to(at);
    return std::string_view(std::exchange(at, at + text.size()), text.size());
  };
  each_item(reply_, operations, [&](key_value_view& k) {
    k.key = own(k.key);
    k.value = own(k.value);
  });
}

result<reply> kept_answer::answer() const {
  if (const auto* e = std::get_if<error>(&what)) return *e;
  if (const auto* whole = std::get_if<std::shared_ptr<const owned_reply>>(&what)) return (*whole)->get();
  if (std::holds_alternative<not_kept>(what)) return error(errc::answer_not_kept, after);
  return reply{after, put_reply{}};
}

const kept_answer* session_record::find(std::uint64_t sequence) const {
  const auto at = place_of(kept, sequence);
  return at == kept.end() || at->sequence != sequence ? nullptr : &*at;
}

// --- beginning and end ---

result<session_id> sessions::open(log_index at, const open_session& o, log_index user) {
  if (all_.size() >= sessions_max) {
    const auto idle_longest = std::min_element(
        all_.begin(), all_.end(), [](const auto& a, const auto& b) { return a.second->used_ms < b.second->used_ms; });
    if (now_ms_ - idle_longest->second->used_ms < session_kept_ms_least) return error(errc::too_many_sessions);
    end(idle_longest);
  }
  session_id id(hash_of(std::array{at.value(), o.nonce}));
  while (!id || all_.contains(id)) id = id.next();
  auto made = std::make_shared<session_record>();
  made->id = id;
  made->idle_ms_max = o.idle_ms_max;
  made->used_ms = now_ms_;
  made->user = user;
  hash_ += hash_of_head(*made);
  all_.emplace(id, std::move(made));
  return id;
}

result<void> sessions::close(session_id id) {
  const auto at = all_.find(id);
  if (at == all_.end()) return error(errc::session_unknown);
  end(at);
  return {};
}

void sessions::pass(std::uint64_t ms) {
  now_ms_ += ms;
  for (auto at = all_.begin(); at != all_.end();) {
    const auto here = at++;
    if (now_ms_ - here->second->used_ms > here->second->idle_ms_max) end(here);
  }
}

void sessions::end(table::iterator at) {
  hash_ -= hash_of_all(*at->second);
  all_.erase(at);
}

// --- commands ---

bool sessions::is_of(session_id id, log_index user) const {
  const auto at = all_.find(id);
  return at != all_.end() && at->second->user == user;
}

std::optional<result<reply>> sessions::known(const session_call& c) const {
  const auto at = all_.find(c.session);
  if (at == all_.end()) return error(errc::session_unknown);
  if (c.sequence <= at->second->answered) return error(errc::session_answered);
  const kept_answer* k = at->second->find(c.sequence);
  if (k == nullptr) return std::nullopt;
  return k->answer();
}

void sessions::settle(const session_call& c, const result<reply>& r) {
  const auto at = all_.find(c.session);
  if (at == all_.end() || c.sequence <= at->second->answered) return;
  session_record& s = edit(at);
  use(s, c.answered);
  const auto place = place_of(s.kept, c.sequence);
  if (place != s.kept.end() && place->sequence == c.sequence) return;
  kept_answer k = keep(c.sequence, r, session_answer_bytes_max - std::min(s.kept_bytes, session_answer_bytes_max));
  s.kept_bytes += counted(k);
  hash_ += hash_of_kept(s.id, k);
  s.kept.insert(place, std::move(k));
}

std::size_t sessions::counted(const kept_answer& k) const {
  const auto* whole = std::get_if<std::shared_ptr<const owned_reply>>(&k.what);
  return whole == nullptr ? 0 : bytes_of((*whole)->get());
}

kept_answer sessions::keep(std::uint64_t sequence, const result<reply>& r, std::size_t bytes_left) const {
  if (!r) return {.sequence = sequence, .after = {}, .what = r.error()};
  kept_answer k{.sequence = sequence, .after = (*r).revision, .what = kept_answer::plain_put{}};
  if (is_plain_put(*r)) return k;
  if (bytes_of(*r) > bytes_left)
    k.what = kept_answer::not_kept{};
  else
    k.what = std::make_shared<const owned_reply>(*r);
  return k;
}

/// A session that can be changed. Copies it first if a capture refers to it.
session_record& sessions::edit(table::iterator at) {
  if (at->second.use_count() > 1) at->second = std::make_shared<session_record>(*at->second);
  return *at->second;
}

/// Notes that a command of the session has arrived.
void sessions::use(session_record& s, std::uint64_t answered) {
  hash_ -= hash_of_head(s);
  s.used_ms = now_ms_;
  s.answered = std::max(s.answered, answered);
  hash_ += hash_of_head(s);
  while (!s.kept.empty() && s.kept.front().sequence <= s.answered) {
    s.kept_bytes -= counted(s.kept.front());
    hash_ -= hash_of_kept(s.id, s.kept.front());
    s.kept.pop_front();
  }
}

// --- snapshots ---

std::uint64_t sessions::hash() const {
  return now_ms_ == 0 && all_.empty() ? 0 : hash_of(std::array{hash_, now_ms_});
}

std::uint64_t sessions::recompute_hash() const {
  std::uint64_t sum = 0;
  for (const auto& [id, s] : all_) sum += hash_of_all(*s);
  return now_ms_ == 0 && all_.empty() ? 0 : hash_of(std::array{sum, now_ms_});
}

std::vector<std::shared_ptr<const session_record>> sessions::capture() const {
  return all_ | std::views::values | std::ranges::to<std::vector<std::shared_ptr<const session_record>>>();
}

result<void> sessions::restore(session_record s) {
  bool sound = s.id && all_.size() < sessions_max && s.used_ms <= now_ms_ && s.kept.size() <= session_window;
  std::uint64_t before = s.answered;
  s.kept_bytes = 0;
  for (const kept_answer& k : s.kept) {
    sound = sound && k.sequence > before && k.sequence - s.answered <= session_window;
    before = k.sequence;
    s.kept_bytes += counted(k);
  }
  if (!sound || all_.contains(s.id)) return error(errc::snapshot_record);
  hash_ += hash_of_all(s);
  const session_id id = s.id;
  all_.emplace(id, std::make_shared<session_record>(std::move(s)));
  return {};
}

} // namespace quorumd::kv
