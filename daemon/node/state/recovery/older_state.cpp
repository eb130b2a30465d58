#include "daemon/node/state/recovery/older_state.hpp"

#include "consensus/types/chunk.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/codec/snapshot_codec.hpp"
#include "daemon/kv/snapshot.hpp"

#include <format>
#include <utility>
#include <variant>

namespace quorumd::node {
namespace {

using storage::error;
using storage::error_code;
using storage::result;

void leave_answer_out(kv::txn& t);

void leave_answer_out(kv::put& p) {
  p.prev_kv = false;
}
void leave_answer_out(kv::delete_range& d) {
  d.prev_kv = false;
}
/// Replaces a read by one that only checks its revision, because the transaction fails if that cannot be read.
void leave_answer_out(kv::range_request& r) {
  r = {.key = r.key, .revision = r.revision, .count_only = true};
}
void leave_answer_out(kv::txn& t) {
  for (auto* list : {&t.success, &t.failure})
    for (kv::operation& o : *list) std::visit([](auto& each) { leave_answer_out(each); }, o.what);
}

error broken_first_version(const std::string& path, const std::string& what) {
  return {error_code::corrupt, path, std::format("the snapshot of format version 1 is damaged: {}", what)};
}

/// The next block; an error after the last one.
result<void> next_block(storage::snapshot_reader& reader, std::vector<std::byte>& block) {
  const result<bool> more = reader.next(block);
  if (!more) return more.error();
  if (!*more) return broken_first_version(reader.path(), "it ends before its records");
  return {};
}

} // namespace

result<std::vector<std::byte>> upgrade_command(std::span<const std::byte> payload) {
  const std::vector<std::byte> aligned(payload.begin(), payload.end());
  auto old = kv::decode_first_command(aligned);
  // The first version skipped commands that it could not read. A compaction to revision 0 has no effect, too.
  kv::command c = old ? std::move(*old) : kv::command(kv::compact{.revision = {}});
  if (auto* p = std::get_if<kv::put>(&c)) leave_answer_out(*p);
  if (auto* d = std::get_if<kv::delete_range>(&c)) leave_answer_out(*d);
  if (auto* t = std::get_if<kv::txn>(&c)) leave_answer_out(*t);
  if (const auto fits = kv::check_encodable(c); !fits)
    return error(error_code::version, "",
                 std::format("a command of the first version cannot be upgraded: {}", fits.error().message()));
  chunk_arena arena(0);
  const proposal p = kv::encode_command(arena, c);
  return std::vector<std::byte>(p.payload().begin(), p.payload().end());
}

result<older_state> read_older_snapshot(storage::file_system& files, const std::string& path,
                                        const storage::snapshot_progress& progress) {
  const auto reader = storage::snapshot_reader::open_first_version(files, path);
  if (!reader) return reader.error();
  older_state old{.info = (*reader)->info(), .state = {}};
  std::vector<std::byte> block;
  if (auto read = next_block(**reader, block); !read) return read.error();
  const auto header = kv::decode_snapshot_header(block);
  if (!header) return broken_first_version(path, header.error().what());
  if (auto read = next_block(**reader, block); !read) return read.error();
  if (!old.state.members.restore(block)) return broken_first_version(path, "its members cannot be read");

  kv::store_builder builder({}, *header, {.other_hash = true});
  std::vector<kv::record_view> records;
  for (;;) {
    const result<bool> more = (*reader)->next(block);
    if (!more) return more.error();
    if (!*more) break;
    if (const auto decoded = kv::decode_snapshot_records(block, records); !decoded)
      return broken_first_version(path, decoded.error().what());
    for (const kv::record_view& r : records)
      if (const auto added = builder.add(r); !added) return broken_first_version(path, added.error().message());
    if (progress) progress((*reader)->position(), (*reader)->bytes());
  }
  auto store = builder.finish();
  if (!store) return broken_first_version(path, store.error().message());
  old.state.store = std::move(*store);
  return old;
}

} // namespace quorumd::node
