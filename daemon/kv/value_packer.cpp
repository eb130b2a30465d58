#include "daemon/kv/value_packer.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <boost/container/static_vector.hpp>
#include <memory>

namespace quorumd::kv {
namespace {

/// Random values find no base. After so many failures, only one put in so many tries values that nobody shares yet.
constexpr std::uint32_t failures_max = 32;
constexpr std::size_t fresh_bytes_max = std::size_t{64} * 1024;

std::size_t cost_max_of(std::string_view value) {
  return value.size() / 4;
}

/// Whether the value should become a base although it could be packed. A poor base would otherwise stay for ever: LZ4
/// shrinks a pod to a fifth even against an unrelated one, and to a twentieth against its sibling. The chance is the
/// fifth power of the delta's share of its limit: 33% at a fifth of the value, 1% at a tenth. Lower powers left
/// good bases too often, and higher ones kept poor bases too long.
bool begins_new_base(std::size_t delta_bytes, std::size_t delta_bytes_max, std::uint64_t hash) {
  std::uint64_t chance = UINT32_MAX;
  for (int i = 0; i != 5; ++i) chance = chance * delta_bytes / delta_bytes_max;
  return hash >> 32U < chance;
}

} // namespace

/// Finds the smallest delta of one value.
class value_packer::search {
 public:
  /// Only with `explores` does it try a value that is no base yet.
  search(std::string_view value, bool explores)
      : value_(value)
      , explores_(explores) {}

  void offer(const version& similar) {
    const version& base = similar.base();
    if (is_good() || !may_use_base(value_.size(), base.size()) || std::ranges::count(tried_, &base) != 0) return;
    if (!explores_ && !base.has_shared_base()) return;
    if (base.uses().versions == version::users_max) return;
    tried_.push_back(&base);
    has_explored_ = has_explored_ || !base.has_shared_base();
    follows_delta_ = follows_delta_ || !similar.delta().empty();
    const std::size_t surplus = base.size() - std::min(base.size(), value_.size());
    const std::size_t cost_max = base_ != nullptr ? cost_ - 1 : cost_max_of(value_);
    if (surplus > cost_max) return;
    if (!spare_) spare_ = std::make_unique_for_overwrite<char[]>(cost_max_of(value_));
    const auto bytes = make_delta(base.stored(), value_, {spare_.get(), cost_max - surplus});
    if (!bytes) return;
    std::swap(best_, spare_);
    bytes_ = *bytes;
    cost_ = bytes_ + surplus;
    base_ = &base;
  }
  /// The size of a delta would tell its writer something about the base. So no permission may begin or end between
  /// the keys.
  void offer_neighbours(const place& where) {
    const std::string_view key = where.of.key();
    key_tree::iterator at = where.at ? *where.at : where.tree.lower_bound(key);
    if (const auto before = where.tree.previous_live(at); before != where.tree.end())
      if (!where.rights.separates(before->key(), key)) offer(before->newest());
    if (is_good()) return;
    if (const auto after = where.tree.next_live(++at); after != where.tree.end())
      if (!where.rights.separates(key, after->key())) offer(after->newest());
  }

  /// The delta, and what the base is larger than the value. The value takes so much more than its size if it becomes
  /// the last user of the base.
  [[nodiscard]] std::size_t cost() const { return cost_; }
  /// Whether the delta is so small that further attempts are not worth their time.
  [[nodiscard]] bool is_good() const { return base_ != nullptr && cost_ < value_.size() / 8; }
  /// Null if no delta is small enough.
  [[nodiscard]] const version* base() const { return base_; }
  [[nodiscard]] std::string_view delta() const { return {best_.get(), bytes_}; }
  [[nodiscard]] bool has_explored() const { return has_explored_; }
  /// Whether packing has worked for one of the offered versions.
  [[nodiscard]] bool follows_delta() const { return follows_delta_; }

 private:
  const std::string_view value_;
  const bool explores_;
  boost::container::static_vector<const version*, 3> tried_;
  std::unique_ptr<char[]> best_;
  std::unique_ptr<char[]> spare_;
  std::size_t bytes_ = 0;
  std::size_t cost_ = 0;
  const version* base_ = nullptr;
  bool has_explored_ = false;
  bool follows_delta_ = false;
};

version::owner value_packer::try_packing(const version_parts& parts, std::uint64_t hash, const place& where) {
  QUORUMD_INVARIANT(is_packable(parts.value.size()), "other values cost no search");
  const bool explores = failures_ < failures_max || hash % failures_max == 0;
  if (!explores && !has_shared_bases_) return version::make(pages_, parts, hash);
  const version& before = where.of.newest();
  search s(parts.value, explores);
  s.offer(before);
  if (!s.is_good() && (explores || before.tombstone() || before.has_shared_base())) s.offer_neighbours(where);

  if (s.base() != nullptr && !s.base()->has_shared_base())
    failures_ = 0;
  else if (s.base() == nullptr && s.has_explored())
    failures_ = std::min(failures_ + 1, failures_max);

  if (s.base() != nullptr && !begins_new_base(s.cost(), cost_max_of(parts.value), hash) && check(s, parts)) {
    version_parts packed = parts;
    packed.value = s.delta();
    has_shared_bases_ = true;
    return version::make(pages_, packed, hash, *s.base());
  }
  version::owner whole = version::make(pages_, parts, hash);
  if (s.base() != nullptr || s.follows_delta()) { // its successors shall try it, however many searches fail elsewhere
    whole->uses().is_shared = 1;
    has_shared_bases_ = true;
  }
  return whole;
}

/// Whether the delta gives the value again. The stored hash is that of the value, so no comparison of members would
/// notice a wrong delta. Such a value stays whole: an abort would hit every member, at each start again.
bool value_packer::check(const search& found, const version_parts& parts) {
  if (found.delta().empty()) return true;
  const std::size_t size = parts.value.size();
  chunk_ref decoded = chunk_ref::allocate(size);
  auto* const bytes = reinterpret_cast<char*>(decoded.data());
  if (!apply_delta(found.base()->stored(), found.delta(), {bytes, size})) return false;
  if (std::string_view(bytes, size) != parts.value) return false;
  if (fresh_bytes_ + size > fresh_bytes_max) return true;
  fresh_bytes_ += size;
  fresh_.push_back({parts.mod, parts.sub, std::move(decoded)});
  return true;
}

value_view value_packer::value_of(const version& v) const {
  if (v.is_packed())
    for (const fresh_value& f : fresh_)
      if (f.mod == v.mod && f.sub == v.sub) return value_view(f.bytes);
  return value_view(v);
}

} // namespace quorumd::kv
