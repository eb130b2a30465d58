#pragma once

#include "consensus/raft/message.hpp"
#include "wire/frame.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

namespace quorumd::bench {

/// Receives the content of an append from every decoder, and reads every field and every byte of it.
class append_digest {
 public:
  /// With `expected`, it also compares each payload with that of the original.
  explicit append_digest(const raft::append_request* expected = nullptr)
      : expected_(expected) {}

  /// Group, term, previous index, previous term, commit index and round.
  void head(const std::array<std::uint64_t, 6>& fields);
  void entry(std::uint64_t term, std::uint64_t index, std::uint64_t kind, const void* payload, std::size_t bytes);
  void whole(group_id group, const raft::append_request& m);
  [[nodiscard]] std::uint64_t value() const { return value_; }

 private:
  void mix(std::uint64_t n) { value_ = value_ * 1'000'003 + n; }

  const raft::append_request* expected_;
  std::size_t entries_ = 0;
  std::uint64_t value_ = 0;
};

/// The parts of one frame, for one gathering write.
using frame_parts = std::array<std::span<const std::byte>, 3>;

/// An encoding of appends. Each one keeps its buffers between messages, and validates its input.
class codec {
 public:
  virtual ~codec() = default;
  /// The result is valid until the next call.
  [[nodiscard]] virtual frame_parts encode(group_id group, const raft::message& append) = 0;
  /// Reads the frame that `source` has just returned.
  virtual void decode(std::span<const std::byte> frame, wire::frame_reader& source, append_digest& to) = 0;
};

struct named_codec {
  const char* name;
  std::unique_ptr<codec> (*make)();
};
[[nodiscard]] std::vector<named_codec> all_codecs();

} // namespace quorumd::bench
