#pragma once

#include "consensus/types/ids.hpp"
#include "daemon/kv/value_delta.hpp"
#include "daemon/slabs/page_heap.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <new>
#include <span>
#include <string_view>

namespace quorumd::kv {

using slabs::page_heap;

/// The content of a version. A tombstone has the number 0.
struct version_parts {
  std::string_view value{};
  revision create{};
  revision mod{};
  std::uint32_t sub = 0;    ///< the place of the change within its revision
  std::uint64_t number = 0; ///< the key's version as clients see it: 1 at creation
  lease_id lease{};
};

/// A hash that is the same on every machine and in every process (XXH3). Strong enough that the sum of these tells two
/// histories apart.
[[nodiscard]] std::uint64_t version_hash(std::string_view key, const version_parts& v);
/// XXH3 of the numbers, each as eight bytes.
[[nodiscard]] std::uint64_t hash_of(std::span<const std::uint64_t> numbers);
/// XXH3 of the bytes.
[[nodiscard]] std::uint64_t hash_of_text(std::string_view bytes);

struct deletion_hashes {
  std::uint64_t deleted = 0;
  std::uint64_t tombstone = 0;
};

/// One version of a key, in one allocation with its value. Its content never changes.
///
/// The value is either *whole*, or *packed*: a delta against the value of a whole version, its *base*. A base is never
/// packed, so a read decodes one delta at most. A base lives until its owner and all its packed versions are gone.
/// These must belong to one thread.
///
/// After the members come: the create revision and the number, unless it is a key's first version or a tombstone; the
/// hash if the value is long; the counts of a possible base, or the base and the delta's size; the lease if there is
/// one; and the value or delta.
class version {
 public:
  struct destroyer {
    void operator()(const version* v) const {
      if (is_packable(v->size_)) return release(v);
      v->free();
    }
  };
  using owner = std::unique_ptr<const version, destroyer>;
  static constexpr std::uint32_t value_bytes_max = (std::uint32_t{1} << 28) - 1;
  /// A whole version. `hash` is the version_hash() of the key and the parts.
  [[nodiscard]] static owner make(page_heap& pages, const version_parts& parts, std::uint64_t hash);
  /// A packed version. `parts.value` is a well-formed delta against the base, which becomes shared.
  [[nodiscard]] static owner make(page_heap& pages, const version_parts& parts, std::uint64_t hash,
                                  const version& base);
  /// A tombstone that points to the version before it, for version_list.
  [[nodiscard]] static owner make_linked_tombstone(page_heap& pages, revision mod, std::uint32_t sub,
                                                   const version& before);
  /// Stands for the version of a key that does not exist. All its numbers are 0.
  static const version none;

  version(const version&) = delete;
  version& operator=(const version&) = delete;

  [[nodiscard]] bool tombstone() const { return form_ == form::tombstone; }
  [[nodiscard]] revision create() const {
    return form_ == form::later ? revision(words()[0]) : form_ == form::first ? mod : revision();
  }
  [[nodiscard]] std::uint64_t number() const {
    return form_ == form::later ? words()[1] : form_ == form::first ? 1 : 0;
  }
  /// The size of the value, as clients see it.
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool is_packed() const { return packed_; }
  /// The value if it is whole, or else the delta.
  [[nodiscard]] std::string_view stored() const {
    return {reinterpret_cast<const char*>(words() + extra()), packed_ ? link().delta_bytes : size_};
  }
  /// The size of its allocation, as far as page_heap needs it.
  [[nodiscard]] std::size_t memory_bytes() const {
    return sizeof(version) + extra() * sizeof(std::uint64_t) + stored().size();
  }
  /// Empty for a whole version, and for one that equals its base.
  [[nodiscard]] std::string_view delta() const { return packed_ ? stored() : std::string_view(); }
  /// A whole version is its own base.
  [[nodiscard]] const version& base() const { return packed_ ? *link().base : *this; }
  /// Writes the first bytes of the value, at least one.
  void copy_value_to(std::span<char> into) const;

  /// Counts the users of a possible base. That includes the base itself while it has its owner.
  struct use_counts {
    std::uint32_t versions : 31 = 1;
    std::uint32_t is_shared : 1 = 0; ///< it was chosen as a base. It stays so
    std::uint32_t live_versions = 0; ///< kept by packing_meter
  };
  static constexpr std::uint32_t users_max = (std::uint32_t{1} << 31) - 1;
  /// Those of base(). The size must be packable.
  [[nodiscard]] use_counts& uses() const {
    const version& whole = base();
    return *std::launder(reinterpret_cast<use_counts*>(const_cast<std::uint64_t*>(whole.sharing_words())));
  }
  [[nodiscard]] bool has_shared_base() const { return is_packable(size_) && uses().is_shared != 0; }

  [[nodiscard]] lease_id lease() const { return leased_ ? lease_id(words()[extra() - 1]) : lease_id(); }
  /// The parts of this version with that value.
  [[nodiscard]] version_parts parts(std::string_view value) const {
    return {value, create(), mod, sub, number(), lease()};
  }
  /// The version_hash() with this version's key.
  [[nodiscard]] std::uint64_t hash(std::string_view key) const {
    return keeps_hash(size_) ? words()[own_words()] : version_hash(key, parts(stored()));
  }
  /// The hashes of this version and of the tombstone that follows it. It hashes the key only once.
  [[nodiscard]] deletion_hashes hashes_of_deletion(std::string_view key, revision at, std::uint32_t place) const;
  /// Only for a tombstone from make_linked_tombstone(), while that version exists.
  [[nodiscard]] const version& linked() const {
    return **std::launder(reinterpret_cast<const version* const*>(words()));
  }
  /// Likewise. That version was replaced by a copy.
  void link_to(const version& copy) const { new (const_cast<std::uint64_t*>(words())) const version*(&copy); }
  /// Starts to load the members and the hash into the cache.
  void prefetch() const {
    __builtin_prefetch(this);
    __builtin_prefetch(words() + 2);
  }
  /// Likewise the value, or its beginning. It reads the members.
  void prefetch_value() const {
    constexpr std::size_t line_bytes = 64;
    const std::string_view first = stored().substr(0, 8 * line_bytes);
    for (std::size_t at = 0; at < first.size(); at += line_bytes) __builtin_prefetch(first.data() + at);
  }

  const revision mod;
  const std::uint32_t sub;

 private:
  enum class form : std::uint8_t { tombstone, first, later };

  struct base_link {
    const version* base;
    std::uint64_t delta_bytes;
  };

  constexpr version(const version_parts& p, std::size_t value_bytes, bool is_packed)
      : mod(p.mod)
      , sub(p.sub)
      , size_(value_bytes & value_bytes_max)
      , packed_(is_packed)
      , leased_(static_cast<bool>(p.lease))
      , form_(form_of(p)) {}

  /// `base` is null for a whole version.
  [[nodiscard]] static owner allocate(page_heap& pages, const version_parts& parts, std::uint64_t hash,
                                      std::size_t value_bytes, const version* base);
  static void release(const version* v);
  void free() const { page_heap::release(const_cast<version*>(this), memory_bytes()); }
  [[nodiscard]] static constexpr form form_of(const version_parts& p) {
    if (p.number == 0) return form::tombstone;
    return p.number == 1 && p.create == p.mod ? form::first : form::later;
  }
  /// Hashing a short value again costs less than the memory for its hash is worth.
  [[nodiscard]] static constexpr bool keeps_hash(std::size_t value_bytes) { return value_bytes > 96; }
  /// The words for the create revision and the number.
  [[nodiscard]] std::size_t own_words() const { return form_ == form::later ? 2 : 0; }
  [[nodiscard]] std::size_t extra() const {
    return own_words() + (keeps_hash(size_) ? 1U : 0U) + (is_packable(size_) ? 1U : 0U) + packed_ + leased_;
  }
  [[nodiscard]] const std::uint64_t* sharing_words() const { return words() + own_words() + 1; }
  [[nodiscard]] const base_link& link() const {
    return *std::launder(reinterpret_cast<const base_link*>(sharing_words()));
  }
  [[nodiscard]] const std::uint64_t* words() const { return reinterpret_cast<const std::uint64_t*>(this + 1); }

  const std::uint32_t size_ : 28;
  const std::uint32_t packed_ : 1;
  const std::uint32_t leased_ : 1;
  const form form_ : 2;
};
static_assert(sizeof(version) == 16, "a million keys take a million of them");

} // namespace quorumd::kv
