#pragma once

#include "daemon/kv/codec/schema.hpp"
#include "daemon/protocol/fields.hpp"
#include "wire/message_build.hpp"
#include "wire/message_read.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace quorumd::client {

// The three readers of the tables in fields.hpp, for the .cpp files of this folder.

template <class T>
concept text_field = std::same_as<T, std::string> || std::same_as<T, std::string_view>;
template <class T>
concept duration_field = requires { typename T::period; };
template <class T>
concept id_field = requires(T t) { T(t.value()).next(); };
template <class T>
concept number_field = std::is_arithmetic_v<T> || std::is_enum_v<T> || duration_field<T> || id_field<T>;
template <class Rule, class T>
concept conversion_of = requires(Rule r, const T& value) { r.to_wire(value); };

/// The part of a text that the encoder sends.
[[nodiscard]] std::string_view sent_part(std::string_view text, const size_rule& rule);

/// Computes at least the words that a table's encoding takes, so that a message is built in one segment. No field takes
/// more than a word of its struct.
class field_sizer {
 public:
  template <class T, class... Rules>
  bool operator()(const char*, const T& value, const Rules&... rules) {
    words_ += 1 + behind(value, rules...);
    return false;
  }
  template <class T>
  bool has(const char*, const std::optional<T>& value) {
    words_ += 1 + sizeof(T) / wire::detail::word_bytes; // the table skips its rows if it is absent
    return value.has_value();
  }
  void inlined(const auto& value, const auto& conversion) { words_ += of(conversion.to_wire(value)); }
  /// A union has a word for its tag, and the member with the most data may be another one.
  template <class... Messages>
  void one_of(const std::variant<Messages...>& all) {
    words_ += 3 + std::visit([](const auto& m) { return of(m); }, all);
  }

  /// The words of a struct, with everything that it points to.
  template <class Message>
  [[nodiscard]] static std::size_t of(const Message& m) {
    field_sizer f;
    fields(f, m);
    return f.words_;
  }

  /// The items of a list that the encoder sends.
  template <class T, class... ItemRule>
  [[nodiscard]] static std::span<const T> sent_items(const std::vector<T>& all, const size_rule& rule,
                                                     const ItemRule&... item) {
    std::span<const T> sent(all);
    if (rule.how != size_rule::excess::refused) sent = sent.first(std::min(sent.size(), rule.max));
    if (rule.encoded_bytes_max == SIZE_MAX) return sent;
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < sent.size(); ++i) {
      bytes += behind(sent[i], item...) * wire::detail::word_bytes;
      if (i >= rule.items_min && bytes > rule.encoded_bytes_max) return sent.first(i);
    }
    return sent;
  }

 private:
  template <class T, class... Rules>
  static std::size_t behind(const T& value, const Rules&... rules) {
    if constexpr (text_field<T>)
      return sent_part(value, size_rule{rules...}).size() / wire::detail::word_bytes + 1;
    else if constexpr (number_field<T>)
      return 0;
    else if constexpr (std::same_as<T, kv::settings>)
      return wire::detail::struct_words<kv::schema::Settings>;
    else
      return of(value);
  }
  template <class T, class... Rules>
  static std::size_t behind(const std::optional<T>& value, const Rules&... rules) {
    return value ? behind(*value, rules...) : 0;
  }
  template <class T, class... ItemRule>
  static std::size_t behind(const std::vector<T>& all, const size_rule& rule, const ItemRule&... item) {
    std::size_t words = 1; // the list's tag
    for (const T& one : sent_items(all, rule, item...))
      words += behind(one, item...) + (number_field<T> || text_field<T> ? 1 : 0);
    return words;
  }

  std::size_t words_ = 0;
};

/// A field of a struct, or an item of a list, that is being written.
class wire_target {
 public:
  wire_target(capnp::DynamicStruct::Builder& in, const char* name);
  wire_target(capnp::DynamicList::Builder& in, unsigned index);

  // Numbers are clamped to the range of the field.
  void set(std::uint64_t value);
  void set(std::int64_t value);
  void set(double value) { assign(value); }
  void set(bool value) { assign(value); }
  void set(std::string_view text, const size_rule& rule);
  [[nodiscard]] capnp::DynamicStruct::Builder init_struct();
  [[nodiscard]] capnp::DynamicList::Builder init_list(std::size_t size) { return init(size).as<capnp::DynamicList>(); }
  /// Selects a member of a union. Nothing: it is no struct.
  [[nodiscard]] std::optional<capnp::DynamicStruct::Builder> select();

 private:
  void assign(const capnp::DynamicValue::Reader& value);
  capnp::DynamicValue::Builder init(std::size_t size);

  capnp::DynamicStruct::Builder* const struct_ = nullptr;
  capnp::StructSchema::Field field_;
  capnp::DynamicList::Builder* const list_ = nullptr;
  const unsigned index_ = 0;
  capnp::Type type_;
};

class field_writer {
 public:
  explicit field_writer(capnp::DynamicStruct::Builder to)
      : to_(to) {}

  template <class T, class... Rules>
  bool operator()(const char* name, const T& value, const Rules&... rules) {
    return write({to_, name}, value, rules...);
  }
  bool has(const char* name, const auto& optional) {
    (*this)(name, optional.has_value());
    return optional.has_value();
  }
  void inlined(const auto& value, const auto& conversion) {
    const auto converted = conversion.to_wire(value);
    fields(*this, converted);
  }
  void one_of(const auto& all) {
    std::visit([this](const auto& m) { this->select(m); }, all);
  }
  /// Writes the message as its member of the union.
  template <class Message>
  void select(const Message& m) {
    field_writer f(wire_target(to_, Message::wire_name).select().value_or(to_));
    fields(f, m);
  }

 private:
  /// Returns whether a list was cut.
  template <class T, class... Rules>
  static bool write(wire_target to, const T& value, const Rules&... rules) {
    if constexpr ((conversion_of<Rules, T> || ...)) {
      write(to, rules.to_wire(value)...);
    } else if constexpr (text_field<T>) {
      to.set(value, size_rule{rules...});
    } else if constexpr (duration_field<T>) {
      to.set(std::int64_t{value.count()});
    } else if constexpr (id_field<T>) {
      to.set(std::uint64_t{value.value()});
    } else if constexpr (std::same_as<T, bool> || std::same_as<T, double>) {
      to.set(value);
    } else if constexpr (number_field<T>) {
      to.set(static_cast<std::conditional_t<std::is_signed_v<T>, std::int64_t, std::uint64_t>>(value));
    } else if constexpr (std::same_as<T, kv::settings>) {
      kv::codec::fill(to.init_struct().as<kv::schema::Settings>(), value);
    } else if constexpr (requires { value.has_value(); }) {
      return value && write(to, *value, rules...);
    } else if constexpr (requires { value.front(); }) {
      return write_list(to, value, rules...);
    } else {
      field_writer f(to.init_struct());
      fields(f, value);
    }
    return false;
  }

  template <class T, class... ItemRule>
  static bool write_list(wire_target to, const std::vector<T>& all, const size_rule& rule, const ItemRule&... item) {
    const std::span<const T> sent = field_sizer::sent_items(all, rule, item...);
    if (sent.empty() && rule.is_null_if_empty) return false;
    capnp::DynamicList::Builder list = to.init_list(sent.size());
    for (unsigned i = 0; i < sent.size(); ++i) write({list, i}, sent[i], item...);
    return sent.size() < all.size();
  }

  capnp::DynamicStruct::Builder to_;
};

/// Throws wire's `refusal` for a value that breaks its rule. It visits each field once, as decode_segment() requires.
class field_reader {
 public:
  explicit field_reader(capnp::DynamicStruct::Reader from)
      : from_(from) {}

  template <class T, class... Rules>
  bool operator()(const char* name, T& into, const Rules&... rules) {
    field_ = from_.getSchema().getFieldByName(name);
    read(from_.get(field_), into, rules...);
    return false;
  }
  template <class T>
  bool has(const char* name, std::optional<T>& optional) {
    if (from_.get(name).as<bool>()) optional.emplace();
    return optional.has_value();
  }
  void inlined(auto& into, const auto& conversion) {
    decltype(conversion.to_wire(into)) converted;
    fields(*this, converted);
    try {
      into = conversion.from_wire(converted);
    } catch (const std::out_of_range& e) {
      wire::detail::refuse(wire::codec_errc::count, e.what());
    }
  }
  /// Reads the alternative that has a table, and whose `wire_name` is the union's member.
  template <class... Messages>
  void one_of(std::variant<Messages...>& into) {
    const capnp::StructSchema::Field member = selected();
    if (!(try_alternative<Messages>(member, into) || ...)) refuse_unknown_kind();
  }

 private:
  template <class Message>
  bool try_alternative(capnp::StructSchema::Field member, auto& into) {
    if constexpr (requires { Message::wire_name; }) {
      if (member.getProto().getName() != kj::StringPtr(Message::wire_name)) return false;
      field_reader f(member.getType().isStruct() ? from_.get(member).as<capnp::DynamicStruct>() : from_);
      fields(f, into.template emplace<Message>());
      return true;
    }
    return false;
  }

  template <class T, class... Rules>
  void read(const capnp::DynamicValue::Reader& from, T& into, const Rules&... rules) {
    if constexpr ((conversion_of<Rules, T> || ...)) {
      decltype((rules.to_wire(into), ...)) converted{};
      read(from, converted);
      into = (rules.from_wire(converted), ...);
    } else if constexpr (text_field<T>) {
      into = read_text(from, size_rule{rules...});
    } else if constexpr (number_field<T>) {
      static_assert(!std::is_enum_v<T> || sizeof...(Rules) == 1, "an enumeration needs up_to or clamped");
      into = read_number<T>(from);
      (check(into, rules), ...);
    } else if constexpr (std::same_as<T, kv::settings>) {
      into = kv::codec::read(from.as<capnp::DynamicStruct>().as<kv::schema::Settings>());
    } else if constexpr (requires { into.has_value(); }) {
      if (from_.has(field_)) read_optional(from, into, rules...);
    } else if constexpr (requires { into.front(); }) {
      read_list(from.as<capnp::DynamicList>(), into, rules...);
    } else {
      field_reader f(from.as<capnp::DynamicStruct>());
      fields(f, into);
    }
  }

  template <class T>
  T read_number(const capnp::DynamicValue::Reader& from) const {
    if constexpr (std::same_as<T, double>)
      return read_rate(from);
    else if constexpr (std::is_enum_v<T>)
      return T(from.as<std::underlying_type_t<T>>());
    else if constexpr (duration_field<T>)
      return T(from.getType() == capnp::DynamicValue::INT
                   ? from.as<std::int64_t>()
                   : static_cast<std::int64_t>(std::min<std::uint64_t>(from.as<std::uint64_t>(), INT64_MAX)));
    else if constexpr (std::same_as<T, term> || std::same_as<T, log_index> || std::same_as<T, revision>)
      return wire::detail::number<T>(from.as<std::uint64_t>());
    else if constexpr (id_field<T>)
      return T(from.as<std::uint64_t>());
    else
      return from.as<T>();
  }
  template <class T>
  void check(T value, const up_to<T>& rule) const {
    if (value > rule.last) refuse_field(wire::codec_errc::unknown_kind, "has an unknown value");
  }
  template <class T>
  static void check(T& value, const clamped<T>& rule) {
    value = std::clamp(value, rule.low, rule.high);
  }

  template <class T, class... Rules>
  void read_optional(const capnp::DynamicValue::Reader& from, std::optional<T>& into, const Rules&... rules) {
    read(from, into.emplace(), rules...);
  }
  template <class T>
  void read_optional(const capnp::DynamicValue::Reader& from, std::optional<T>& into, const if_known&) {
    try {
      read(from, into.emplace());
    } catch (const wire::detail::refusal& r) {
      if (r.error().code() != wire::codec_errc::unknown_kind) throw;
      into.reset();
    }
  }

  template <class T, class... ItemRule>
  void read_list(capnp::DynamicList::Reader list, std::vector<T>& into, const size_rule& rule,
                 const ItemRule&... item) {
    into.resize(accepted_size(list.size(), rule, wire::codec_errc::count));
    for (unsigned i = 0; i < into.size(); ++i) read(list[i], into[i], item...);
  }

  [[nodiscard]] capnp::StructSchema::Field selected() const;
  [[nodiscard]] std::string_view read_text(const capnp::DynamicValue::Reader& from, const size_rule& rule) const;
  /// The protocol's only floating-point numbers are rates.
  [[nodiscard]] double read_rate(const capnp::DynamicValue::Reader& from) const;
  [[nodiscard]] std::size_t accepted_size(std::size_t size, const size_rule& rule, wire::codec_errc otherwise) const;
  [[noreturn]] void refuse_field(wire::codec_errc code, const std::string& what) const;
  [[noreturn]] void refuse_unknown_kind() const;

  capnp::DynamicStruct::Reader from_;
  capnp::StructSchema::Field field_; ///< the one that is being read
};

/// A message that is the root of its own segment.
template <class Root, class Message>
[[nodiscard]] std::vector<std::byte> encode_root(const Message& m) {
  const std::size_t words = 1 + field_sizer::of(m);
  std::vector<std::byte> bytes(words * wire::detail::word_bytes);
  bytes.resize(wire::detail::build_at<Root>(bytes.data(), words, 0, [&](typename Root::Builder to) {
    field_writer f(to);
    fields(f, m);
  }));
  return bytes;
}

template <class Root, class Message>
[[nodiscard]] wire::decoded<Message> decode_root(std::span<const std::byte> bytes) {
  return wire::detail::decode_segment<Root>(bytes, wire::detail::nesting_max, [](typename Root::Reader from) {
    Message m;
    field_reader f(from);
    fields(f, m);
    return m;
  });
}

} // namespace quorumd::client
