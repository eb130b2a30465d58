#pragma once

#include "daemon/kv/decision.hpp"

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <type_traits>

namespace quorumd::client {

/// A message of the client protocol has a struct, and beside it one table of its fields:
///
///     void fields(auto& f, is<join_request> auto& m) {
///       f("name", m.name, at_most(member_name_max));
///       f("address", m.address, at_most(member_address_max));
///     }
///
/// Each row joins a field of schema/client.capnp with a member, and may add a rule from this file. The size, the
/// encoder and the decoder all run this table (field_codec.hpp), so they cannot disagree. The member's type decides
/// the rest: texts, numbers, durations, structs with tables, lists, and optionals, which are null on the wire. A test
/// checks that each table has exactly the fields of its schema.
///
/// The rows' order is the order of the texts and lists in the bytes. Commands, ranges and events have codecs of their
/// own, because a table finds each field by its name, which takes too long for them.
///
/// A request or reply also names its member of the schema's union, as `wire_name`. If that member is a `Void`, a
/// text or a number, the table's rows name fields of `Request` or `Reply` itself.
///
/// Besides rows, a table can have:
/// - `if (!f.has("flag", m.optional)) return;` for an optional struct whose fields stand beside a Bool in the schema;
/// - `f.inlined(m.value, conversion)` for a member that becomes several fields;
/// - `f.one_of(m.variant)` for a union.
///
/// A second rule in the row of a list applies to each item.

template <class M, class T>
concept is = std::same_as<std::remove_const_t<M>, T>;

/// Everything that client and server must know of an admin request besides its fields. `rules()` returns it.
struct request_rules {
  kv::action right;
  /// It is not sent again once it may have arrived, and without an answer its outcome is unknown.
  bool changes = false;
  /// The memory that it takes until it is answered, for texts of usual length.
  std::size_t bytes = 0;
  /// The same for each member, if the answer lists them. Such a request is served even when all slots are taken.
  std::size_t bytes_per_member = 0;
};

template <class T>
concept admin_request = requires(const T& r) {
  { r.rules() } -> std::same_as<request_rules>;
};

/// The rule for a text or a list. Every list needs one, because the decoder takes memory for its items.
struct size_rule {
  enum class excess : std::uint8_t {
    refused, ///< the encoder sends it whole, and the decoder refuses the message
    cut,     ///< the encoder cuts it; the decoder refuses a longer one
    omitted, ///< the encoder sends nothing of it; the decoder refuses a longer one
    clipped, ///< encoder and decoder cut it, so a later version may raise the limit
  };
  std::size_t max = SIZE_MAX;
  excess how = excess::refused;
  bool is_null_if_empty = false;
  std::size_t encoded_bytes_max = SIZE_MAX;
  std::size_t items_min = 0;

  /// Sends an empty list or `Data` as a null pointer. An empty `Text` is always null.
  [[nodiscard]] constexpr size_rule or_null() const { return {max, how, true, encoded_bytes_max, items_min}; }
  /// The encoder also cuts a list where its items exceed this size, but keeps `at_least` items.
  [[nodiscard]] constexpr size_rule within_bytes(std::size_t bytes, std::size_t at_least = 0) const {
    return {max, how, is_null_if_empty, bytes, at_least};
  }
};

/// For requests, where a cut name could name something else. Replies use cut_to(): with this rule, one item too many
/// would make the client refuse the whole reply.
[[nodiscard]] constexpr size_rule at_most(std::size_t max) {
  return {max};
}
[[nodiscard]] constexpr size_rule cut_to(std::size_t max) {
  return {max, size_rule::excess::cut};
}
[[nodiscard]] constexpr size_rule omitted_above(std::size_t max) {
  return {max, size_rule::excess::omitted};
}
[[nodiscard]] constexpr size_rule clipped_to(std::size_t max) {
  return {max, size_rule::excess::clipped};
}

/// For an enumeration. The decoder refuses higher values.
template <class Enum>
struct up_to {
  Enum last;
};
template <class Enum>
up_to(Enum) -> up_to<Enum>;

/// For a number, an enumeration or a duration. The decoder takes the nearest value within the bounds.
template <class T>
struct clamped {
  T low;
  T high;
};
template <class T>
clamped(T, T) -> clamped<T>;

/// For an optional struct. It counts as absent if it has an enumerator of a later version.
struct if_known {};

// Any other rule is a conversion. Its to_wire() returns a value that needs no rule, and from_wire() reverses that. The
// decoder refuses the message if from_wire() throws std::out_of_range.

/// For an optional number.
template <class T>
struct absent_as {
  T none;
  [[nodiscard]] T to_wire(const std::optional<T>& value) const { return value.value_or(none); }
  [[nodiscard]] std::optional<T> from_wire(T value) const {
    return value == none ? std::nullopt : std::optional(value);
  }
};
template <class T>
absent_as(T) -> absent_as<T>;

/// Also sets a flag such as `more` if a list was cut, which the list's row returns:
///
///     const bool is_cut = f("rows", m.rows, cut_to(rows_max));
///     f("more", m.more, or_if{is_cut});
struct or_if {
  bool also = false;
  [[nodiscard]] bool to_wire(bool value) const { return value || also; }
  [[nodiscard]] static bool from_wire(bool value) { return value; }
};

} // namespace quorumd::client
