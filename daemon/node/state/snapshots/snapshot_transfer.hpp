#pragma once

#include "consensus/storage/snapshot_file.hpp"
#include "daemon/node/state/snapshots/snapshot_place.hpp"
#include "daemon/node/state/snapshots/state_builder.hpp"
#include "wire/chunk_packing.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace quorumd::node {

/// Decides whether a received file may be published. Blocking.
class snapshot_verifier {
 public:
  virtual ~snapshot_verifier() = default;
  /// Checks about so many more bytes. Returns false when it has read the whole file and accepts it.
  [[nodiscard]] virtual storage::result<bool> read_on(storage::snapshot_reader& file, std::size_t bytes_max) = 0;
};

/// Trusts the sender, and finds damage by the file's own checksums.
class checksum_verifier final : public snapshot_verifier {
 public:
  checksum_verifier() = default;
  /// Also checks the content, and builds its outline.
  explicit checksum_verifier(const kv::options& store)
      : builder_(std::in_place, as_outline, store) {}

  [[nodiscard]] storage::result<bool> read_on(storage::snapshot_reader& file, std::size_t bytes_max) override;
  /// The outline of the accepted file.
  [[nodiscard]] applier::state take_state() { return std::move(state_); }

 private:
  std::optional<state_builder> builder_;
  applier::state state_;
};

/// A snapshot on its way from another member into this member's directory. The steps are open(), write(), seal(),
/// verify_on() and publish(). So only a durable and verified file gets a snapshot's name, whenever the node crashes.
///
/// An error ends the transfer and removes its file. A transfer that is merely destroyed leaves the file, and the next
/// one resumes it. Blocking, in steps that are short enough for a shared worker.
class snapshot_transfer {
 public:
  /// The mark and the size are the sender's claim.
  snapshot_transfer(snapshot_place place, snapshot_mark mark, std::uint64_t bytes)
      : place_(std::move(place))
      , mark_(std::move(mark))
      , bytes_(bytes) {}

  [[nodiscard]] storage::result<void> open();
  /// Skips bytes that were received before.
  [[nodiscard]] storage::result<void> write(std::uint64_t offset, std::span<const std::byte> bytes);
  [[nodiscard]] storage::result<void> write(const wire::snapshot_chunk& c);
  /// Writes a block that the sender left out, because this member has it in another snapshot.
  [[nodiscard]] storage::result<void> write(std::uint64_t offset, const storage::block_stock& from,
                                            storage::block_head head);
  /// Makes the complete file durable, and compares its header with the claim.
  [[nodiscard]] storage::result<void> seal();
  /// Call this until it returns false.
  [[nodiscard]] storage::result<bool> verify_on(snapshot_verifier& verifier, std::size_t bytes_max);
  [[nodiscard]] storage::result<void> publish();
  /// Reads the published file from its beginning.
  [[nodiscard]] storage::snapshot_reader& reread() {
    sealed_->rewind();
    return *sealed_;
  }
  /// Removes the file, and returns the reason.
  [[nodiscard]] storage::error fail(storage::error why);

  [[nodiscard]] const snapshot_mark& mark() const { return mark_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] std::uint64_t received() const { return file_->received(); }
  [[nodiscard]] bool complete() const { return file_->complete(); }
  [[nodiscard]] std::uint64_t verified_bytes() const { return sealed_->position(); }

 private:
  const snapshot_place place_;
  const snapshot_mark mark_;
  const std::uint64_t bytes_;
  std::unique_ptr<storage::snapshot_receiver> file_;
  std::unique_ptr<storage::snapshot_reader> sealed_;
  wire::chunk_unpacker unpacker_;
  std::vector<std::byte> block_;
  bool accepted_ = false;
};

} // namespace quorumd::node
