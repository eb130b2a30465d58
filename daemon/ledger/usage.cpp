#include "daemon/ledger/usage.hpp"

#include "daemon/kv/history.hpp"
#include "daemon/kv/key_ranges.hpp"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <variant>

namespace quorumd::ledger {
namespace {

constexpr std::uint64_t attachment_bytes = 16;
constexpr std::uint64_t recounted_at_once = 1024;

std::uint64_t charged_bytes(const kv::key_value_view& k) {
  return k.key.size() + k.value.size() + kv::record_overhead + (k.lease ? attachment_bytes : 0);
}

/// 0 unless exactly one member has a prefix of the key.
node_id sole_writer(std::string_view key, const charter& rights) {
  node_id found;
  for (const charter_member& m : rights.members) {
    if (std::ranges::none_of(m.prefixes, [key](const std::string& p) { return key.starts_with(p); })) continue;
    if (found) return {};
    found = m.id();
  }
  return found;
}

template <class OfPut>
std::uint64_t larger_branch(const kv::txn& t, const OfPut& growth_of) {
  std::uint64_t most = 0;
  for (const auto* const branch : {&t.success, &t.failure}) {
    std::uint64_t sum = 0;
    for (const kv::operation& o : *branch) {
      if (const auto* const p = std::get_if<kv::put>(&o.what)) sum += growth_of(*p);
      if (const auto* const nested = std::get_if<kv::txn>(&o.what)) sum += larger_branch(*nested, growth_of);
    }
    most = std::max(most, sum);
  }
  return most;
}

} // namespace

std::uint64_t usage::of(node_id member) const {
  const auto found = bytes_.find(member);
  return found == bytes_.end() ? 0 : found->second;
}

node_id usage::payer_of(const kv::key_value_view& k, const charter& rights) const {
  const auto found = shared_.find(k.mod_revision);
  const bool is_known = found != shared_.end() && rights.find(found->second.writer) != nullptr;
  return is_known ? found->second.writer : sole_writer(k.key, rights);
}

std::uint64_t usage::growth(const kv::command& c, node_id member, const kv::store& store, const charter& rights) const {
  const auto of_put = [&](const kv::put& p) -> std::uint64_t {
    kv::key_value_view next{.key = p.key, .value = p.value, .lease = p.lease};
    const auto found = store.range({.key = p.key});
    if (!found || found->kvs.empty()) return charged_bytes(next);
    const kv::key_value_view& before = found->kvs.front();
    if (p.ignore_value) next.value = before.value;
    if (p.ignore_lease) next.lease = before.lease;
    const std::uint64_t freed = payer_of(before, rights) == member ? charged_bytes(before) : 0;
    return std::max(charged_bytes(next), freed) - freed;
  };
  if (const auto* const p = std::get_if<kv::put>(&c)) return of_put(*p);
  if (const auto* const t = std::get_if<kv::txn>(&c)) return larger_branch(*t, of_put);
  return std::holds_alternative<kv::grant_lease>(c) ? lease_bytes : 0;
}

void usage::release(const kv::key_value_view& k, const charter& rights) {
  std::uint64_t& used = bytes_[payer_of(k, rights)];
  used -= std::min(used, charged_bytes(k)); // a false snapshot may have counted less
  if (const auto found = shared_.find(k.mod_revision); found != shared_.end() && --found->second.keys == 0)
    shared_.erase(found);
}

void usage::count_revision(node_id writer, const kv::store& store, const charter& rights) {
  const kv::history changes(store);
  shared_write made{.writer = writer};
  bool is_shared = false;
  for (std::size_t at = changes.find({store.current()}); at != changes.size(); ++at) {
    const kv::event e = changes[at];
    if (e.prev) release(*e.prev, rights);
    if (e.deletion()) continue;
    bytes_[writer] += charged_bytes(e.kv);
    ++made.keys;
    is_shared = is_shared || sole_writer(e.kv.key, rights) != writer;
  }
  if (is_shared) shared_.emplace_hint(shared_.end(), store.current(), made);
}

std::optional<std::string> usage::recount(std::string from, const kv::store& store, const charter& rights) {
  if (from.empty()) bytes_.clear();
  from += '\0'; // the next possible key
  const auto page = store.range({.key = from, .range_end = kv::no_end, .limit = recounted_at_once, .skip_count = true});
  for (const kv::key_value_view& k : page.value().kvs) bytes_[payer_of(k, rights)] += charged_bytes(k);
  return page->kvs.empty() ? std::nullopt : std::optional(std::string(page->kvs.back().key));
}

void usage::write(hotstuff::byte_writer& to) const {
  to.count(bytes_.size());
  for (const auto& [member, used] : bytes_) to.put(member, used);
  to.count(shared_.size());
  for (const auto& [at, w] : shared_) to.put(at, w.writer, w.keys);
}

usage usage::read(hotstuff::byte_reader& from) {
  usage all;
  for (std::size_t n = from.count(hotstuff::members_max + 1); n != 0; --n) from.get(all.bytes_[from.next<node_id>()]);
  for (std::size_t n = from.count(UINT32_MAX, 2 * sizeof(std::uint64_t)); n != 0; --n) {
    shared_write& w = all.shared_[from.next<revision>()];
    from.get(w.writer, w.keys);
  }
  return all;
}

} // namespace quorumd::ledger
