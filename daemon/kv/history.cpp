#include "daemon/kv/history.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/kv/store_walk.hpp"

#include <algorithm>

namespace quorumd::kv {

history::history(const store& s)
    : store_(s)
    , size_(s.changes_.size() - s.making_.subs) {}

std::size_t history::find(change_place p) const {
  const std::size_t i = std::min(store_.changes_.first_from(p.at), size_);
  if (p.sub == 0) return i;
  if (i + p.sub < size_ && at(i + p.sub) == p.at) return i + p.sub;
  return std::min(store_.changes_.first_from(p.at.next()), size_);
}

change_place history::place(std::size_t i) const {
  if (i == size_) return {current().next()};
  const std::size_t first = i == 0 || at(i - 1) != at(i) ? i : find({at(i)});
  return {at(i), static_cast<std::uint32_t>(i - first)};
}

event history::operator[](std::size_t i) const {
  const record& r = store_.changes_.of(i);
  const std::size_t n = r.up_to(at(i));
  QUORUMD_INVARIANT(n != 0 && r[n - 1].mod == at(i), "a change that is known made a version that is held");
  return event_of(r, n - 1);
}

std::optional<event> history::next_of(std::string_view key, revision from) const {
  const record* r = store_.index_.find(key);
  if (r == nullptr) return std::nullopt;
  const std::size_t n = r->up_to(from.prev());
  if (n == r->size() || (*r)[n].mod > current()) return std::nullopt;
  return event_of(*r, n);
}

bool history::keys_in(std::string_view key, std::string_view range_end, std::size_t most,
                      std::vector<std::string_view>& to) const {
  store::walk w(store_.tree_, key, range_end);
  while (const record* const r = w.next(false)) {
    if (most-- == 0) return false;
    to.push_back(r->key());
  }
  return true;
}

revision history::compaction_to(std::uint64_t bytes_max) const {
  QUORUMD_INVARIANT(!store_.is_outline(), "an outline has no history");
  if (store_.history_bytes() <= bytes_max) return store_.compacted();
  return at(store_.changes_.reaching(store_.left_behind().bytes - bytes_max));
}

void history::list_versions(const range_request& r, revision when, range_reply& done) const {
  constexpr std::uint64_t versions_max = 1000;
  done.history = std::make_shared<history_facts>(history_facts{store_.compacted(), store_.times()});
  const record* const of = store_.index_.find(r.key);
  if (of == nullptr) return;
  const std::uint64_t limit = r.limit == 0 ? versions_max : std::min(r.limit, versions_max);
  const std::size_t oldest = of->first_readable(store_.compacted());
  std::size_t bytes = 0;
  for (std::size_t n = of->up_to(r.max_mod_revision ? std::min(r.max_mod_revision, when) : when); n > oldest; --n) {
    key_value_view v = event_of(*of, n - 1).kv;
    if (r.keys_only) v.value = {};
    bytes += item_bytes(v);
    done.more = done.count == limit || (done.count != 0 && bytes > reply_bytes_max / 2); // the times need space too
    if (done.more) return;
    done.kvs.push_back(v);
    ++done.count;
  }
}

/// A version below the compaction floor is invisible, whether it was freed or not.
event history::event_of(const record& r, std::size_t version) const {
  const kv::version& v = r[version];
  event e;
  e.kv =
      v.tombstone() ? key_value_view{.key = r.key(), .value = {}, .mod_revision = v.mod, .lease = {}} : view_of(r, v);
  if (v.is_packed()) e.kv.value = store_.packer_.value_of(v);
  e.sub = v.sub;
  if (version != 0 && v.mod > store_.retained() && !r[version - 1].tombstone()) e.prev = view_of(r, r[version - 1]);
  return e;
}

} // namespace quorumd::kv
