#pragma once

#include "daemon/kv/result.hpp"
#include "wire/byte_buffer.hpp"

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <vector>

namespace quorumd::api::etcd {

/// Writes a protobuf message directly from views. `f` passes the fields to a sink. It is called twice, first to count
/// the bytes and then to write them, and must pass the same fields both times. Fields with default values are left out,
/// as in proto3.
class message_writer {
 public:
  /// A place in the message for keys of a range that are written later.
  struct gap {
    std::size_t at;
    std::uint32_t field;
    const kv::range_reply* of;
  };

  /// Appends the message without its gaps. Returns its size with them.
  template <class F>
  std::uint64_t append(wire::byte_buffer& out, F f) {
    sizes_.clear();
    gaps_.clear();
    counter c{sizes_};
    f(c);
    const std::size_t now = c.bytes_ - c.later_;
    std::byte* const at = out.prepare(now);
    writer w{at, at, sizes_, gaps_};
    f(w);
    out.commit(now);
    return c.bytes_;
  }
  /// The gaps of the last message.
  [[nodiscard]] std::span<const gap> gaps() const { return gaps_; }

  /// The size of a message in that field, with tag and length. It must have no nested messages.
  template <class F>
  [[nodiscard]] static std::size_t bytes_of(std::uint32_t field, F f) {
    std::vector<std::uint64_t> none;
    counter c{none};
    f(c);
    return tag_bytes(field) + varint_bytes(c.bytes_) + c.bytes_;
  }

 private:
  static constexpr std::uint32_t kind_varint = 0;
  static constexpr std::uint32_t kind_bytes = 2;
  static constexpr std::size_t varint_bytes(std::uint64_t v) {
    std::size_t n = 1;
    while (v >= 0x80) {
      v >>= 7;
      ++n;
    }
    return n;
  }
  static constexpr std::size_t tag_bytes(std::uint32_t field) { return varint_bytes(std::uint64_t{field} << 3); }

  struct counter {
    std::vector<std::uint64_t>& sizes;
    std::uint64_t bytes_ = 0;
    std::uint64_t later_ = 0; ///< bytes in gaps

    void number(std::uint32_t field, std::uint64_t v) {
      if (v != 0) bytes_ += tag_bytes(field) + varint_bytes(v);
    }
    void bytes(std::uint32_t field, const kv::value_view& v) {
      if (!v.empty()) bytes_ += tag_bytes(field) + varint_bytes(v.size()) + v.size();
    }
    /// Fields that are already encoded.
    void fields(std::span<const std::byte> v) { bytes_ += v.size(); }
    /// Fields that are written later.
    void later(std::uint32_t /*field*/, const kv::range_reply& r) {
      bytes_ += r.rest.bytes;
      later_ += r.rest.bytes;
    }
    /// Written even if it is empty.
    template <class F>
    void message(std::uint32_t field, F f) {
      const std::size_t place = sizes.size();
      sizes.push_back(0);
      const std::uint64_t before = bytes_;
      f(*this);
      const std::uint64_t size = bytes_ - before;
      sizes[place] = size;
      bytes_ += tag_bytes(field) + varint_bytes(size);
    }
  };

  struct writer {
    std::byte* at;
    const std::byte* const begin;
    const std::vector<std::uint64_t>& sizes;
    std::vector<gap>& gaps;
    std::size_t next = 0;

    void number(std::uint32_t field, std::uint64_t v) {
      if (v == 0) return;
      tag(field, kind_varint);
      varint(v);
    }
    void bytes(std::uint32_t field, const kv::value_view& v) {
      if (v.empty()) return;
      tag(field, kind_bytes);
      varint(v.size());
      v.copy_to(reinterpret_cast<char*>(at));
      at += v.size();
    }
    void later(std::uint32_t field, const kv::range_reply& r) {
      gaps.push_back({static_cast<std::size_t>(at - begin), field, &r});
    }
    void fields(std::span<const std::byte> v) {
      if (v.empty()) return;
      std::memcpy(at, v.data(), v.size());
      at += v.size();
    }
    template <class F>
    void message(std::uint32_t field, F f) {
      tag(field, kind_bytes);
      varint(sizes[next++]);
      f(*this);
    }
    void tag(std::uint32_t field, std::uint32_t kind) { varint(std::uint64_t{field} << 3 | kind); }
    void varint(std::uint64_t v) {
      while (v >= 0x80) {
        *at++ = static_cast<std::byte>(v | 0x80);
        v >>= 7;
      }
      *at++ = static_cast<std::byte>(v);
    }
  };

  std::vector<std::uint64_t> sizes_; ///< the sizes of nested messages, in the order in which they begin
  std::vector<gap> gaps_;
};

} // namespace quorumd::api::etcd
