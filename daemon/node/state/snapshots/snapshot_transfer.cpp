#include "daemon/node/state/snapshots/snapshot_transfer.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/node/state/snapshots/snapshot_chunks.hpp"

namespace quorumd::node {

storage::result<bool> checksum_verifier::read_on(storage::snapshot_reader& file, std::size_t bytes_max) {
  if (!builder_) return file.check_on(bytes_max);
  if (auto more = builder_->read_on(file, bytes_max); !more || *more) return more;
  auto built = builder_->finish();
  if (!built) return built.error();
  state_ = std::move(*built);
  return false;
}

storage::result<void> snapshot_transfer::open() {
  auto created = storage::snapshot_receiver::create(place_.files, place_.directory, place_.cluster, place_.group,
                                                    mark_.index, mark_.term, bytes_);
  if (!created) return created.error();
  file_ = std::move(*created);
  return {};
}

storage::result<void> snapshot_transfer::write(std::uint64_t offset, std::span<const std::byte> bytes) {
  if (auto written = file_->write(offset, bytes); !written) return fail(written.error());
  return {};
}

storage::result<void> snapshot_transfer::write(const wire::snapshot_chunk& c) {
  if (auto written = write_chunk(*file_, unpacker_, c); !written) return fail(written.error());
  return {};
}

storage::result<void> snapshot_transfer::write(std::uint64_t offset, const storage::block_stock& from,
                                               storage::block_head head) {
  if (auto read = from.read(head, block_); !read) return fail(read.error());
  return write(offset, block_);
}

storage::result<void> snapshot_transfer::seal() {
  auto reader = file_->seal();
  if (!reader) return fail(reader.error());
  sealed_ = std::move(*reader);
  if (sealed_->info().mark == mark_) return {};
  return fail({storage::error_code::foreign, sealed_->path(), "it is not the snapshot that was announced"});
}

storage::result<bool> snapshot_transfer::verify_on(snapshot_verifier& verifier, std::size_t bytes_max) {
  const auto more = verifier.read_on(*sealed_, bytes_max);
  if (!more) return fail(more.error());
  accepted_ = !*more;
  return *more;
}

storage::result<void> snapshot_transfer::publish() {
  QUORUMD_INVARIANT(accepted_, "a verifier accepts a received snapshot before it is published");
  if (auto published = file_->publish(*sealed_); !published) return fail(published.error());
  return {};
}

storage::error snapshot_transfer::fail(storage::error why) {
  sealed_.reset();
  file_->abandon();
  return why;
}

} // namespace quorumd::node
