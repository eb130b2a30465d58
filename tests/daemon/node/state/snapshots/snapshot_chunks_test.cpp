#include "daemon/node/state/snapshots/snapshot_chunks.hpp"

#include "consensus/types/little_endian.hpp"
#include "tests/support/memory_files.hpp"
#include "tests/support/packed_frame.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>
#include <string>
#include <vector>

namespace snapshot_chunks_test {

using namespace quorumd;
using namespace quorumd::node;
using quorumd::testing::memory_files;

namespace {

const storage::snapshot_info packed_info{
    .cluster = cluster_id(1),
    .group = group_id(1),
    .mark = {.index = log_index(3), .term = term(1), .members = {.voters = {node_id(1)}}},
    .created_unix_ms = 0};
constexpr std::size_t chunk_bytes = 8192;

/// A file whose first half repeats one word, and whose second half is noise.
std::string make_file(memory_files& files) {
  std::mt19937_64 random(1); // NOLINT: the same on every run
  std::vector<std::byte> block(65536);
  auto writer = storage::snapshot_writer::create(files, "/from", packed_info);
  REQUIRE(writer.has_value());
  for (int i = 0; i < 4; ++i) {
    for (std::size_t at = 0; at < block.size(); ++at)
      block[at] = static_cast<std::byte>(i < 2 ? "sensor-4711 "[at % 12] : static_cast<char>(random()));
    REQUIRE((*writer)->append(block).has_value());
  }
  const auto file = (*writer)->finish();
  REQUIRE(file.has_value());
  return file->path;
}

struct transfer {
  explicit transfer(memory_files& all)
      : files(all)
      , path(make_file(all))
      , reader(storage::snapshot_reader::open(all, path).value()) {}

  std::unique_ptr<storage::snapshot_receiver> receiver() {
    auto r = storage::snapshot_receiver::create(files, "/to", packed_info.cluster, packed_info.group,
                                                packed_info.mark.index, packed_info.mark.term, reader->bytes());
    REQUIRE(r.has_value());
    return std::move(*r);
  }
  wire::snapshot_chunk chunk_at(std::uint64_t offset, bool packed) {
    known_blocks nothing(reader->blocks());
    auto part = read_part(*reader, offset, chunk_bytes, nothing);
    REQUIRE(part.has_value());
    wire::snapshot_chunk c;
    c.offset = offset;
    c.packed_of = packed ? part->file_bytes : 0;
    c.bytes = packed ? quorumd::testing::packed_frame(part->bytes.bytes) : part->bytes;
    return c;
  }

  memory_files& files;
  const std::string path;
  std::unique_ptr<storage::snapshot_reader> reader;
  wire::chunk_unpacker unpacker;
};

/// A snapshot with one block for each letter. Equal letters give equal blocks.
std::string write_blocks(memory_files& files, const std::string& directory, std::uint64_t index,
                         const std::string& letters, std::size_t bytes) {
  storage::snapshot_info info = packed_info;
  info.mark.index = log_index(index);
  auto writer = storage::snapshot_writer::create(files, directory, info);
  REQUIRE(writer.has_value());
  for (const char letter : letters)
    REQUIRE((*writer)->append(std::vector<std::byte>(bytes, static_cast<std::byte>(letter))).has_value());
  const auto file = (*writer)->finish();
  REQUIRE(file.has_value());
  return file->path;
}

/// The blocks that a receiver has at "/to", without the snapshot at that index.
std::unique_ptr<storage::block_stock> stock_of(memory_files& files, std::uint64_t index) {
  auto stock = storage::block_stock::open(files, "/to", packed_info.group, log_index(index));
  REQUIRE(stock.has_value());
  while ((*stock)->find_on(storage::block_looks).value()) {
  }
  return std::move(*stock);
}

} // namespace

// A transfer may change between compressed and plain chunks at any offset.
TEST_CASE("a file arrives unchanged with any kind of chunks and any change of the sender") {
  memory_files files;
  transfer t(files);
  std::size_t packed = 0;
  std::size_t wire_bytes = 0;
  for (bool packs = true, complete = false; !complete; packs = !packs) {
    const auto receiver = t.receiver(); // finds the received part
    for (int i = 0; i < 3 && !receiver->complete(); ++i) {
      const wire::snapshot_chunk c = t.chunk_at(receiver->received(), packs);
      packed += c.packed_of != 0 ? 1 : 0;
      wire_bytes += c.bytes.bytes.size();
      REQUIRE(write_chunk(*receiver, t.unpacker, c).has_value());
    }
    complete = receiver->complete();
    if (!complete) continue;
    auto sealed = receiver->seal();
    REQUIRE(sealed.has_value());
    CHECK((*sealed)->verify().has_value());
    CHECK(files.contents((*sealed)->path()) == files.contents(t.path));
  }
  CHECK(packed > 4); // at least every third chunk of the first half
  CHECK(wire_bytes < t.reader->bytes() * 4 / 5);
}

TEST_CASE("a chunk that cannot be decompressed is corrupt, and does not change the file") {
  memory_files files;
  transfer t(files);
  const auto receiver = t.receiver();
  REQUIRE(write_chunk(*receiver, t.unpacker, t.chunk_at(0, true)).has_value());
  wire::snapshot_chunk bad = t.chunk_at(chunk_bytes, true);
  std::vector<std::byte> damaged(bad.bytes.bytes.begin(), bad.bytes.bytes.end());
  damaged[damaged.size() / 2] ^= std::byte{1};
  bad.bytes.bytes = damaged;
  const auto refused = write_chunk(*receiver, t.unpacker, bad);
  REQUIRE(refused.has_error());
  CHECK(refused.error().code == storage::error_code::corrupt);
  CHECK(refused.error().message().contains("offset 8192"));
  CHECK(receiver->received() == chunk_bytes);
  CHECK(write_chunk(*receiver, t.unpacker, t.chunk_at(chunk_bytes, true)).has_value());
}

TEST_CASE("a file that ends too early is corrupt") {
  memory_files files;
  transfer t(files);
  known_blocks nothing(t.reader->blocks());
  const auto part = read_part(*t.reader, t.reader->bytes(), chunk_bytes, nothing);
  REQUIRE(part.has_error());
  CHECK(part.error().code == storage::error_code::corrupt);
}

// The next snapshot shares most blocks with the received part of the first one. These blocks are not sent again.
TEST_CASE("only blocks that the receiver lacks are sent, from any offset on") {
  constexpr std::size_t block = 3 * chunk_bytes;
  memory_files files;
  write_blocks(files, "/to", 1, "abcdef", block);
  const auto reader =
      storage::snapshot_reader::open(files, write_blocks(files, "/from", 2, "abXcdYZef", block)).value();
  const auto stock = stock_of(files, 2);
  auto receiver = storage::snapshot_receiver::create(files, "/to", packed_info.cluster, packed_info.group, log_index(2),
                                                     term(1), reader->bytes())
                      .value();
  std::size_t sent = 0;
  std::size_t left_out = 0;
  std::vector<std::byte> bytes;
  for (bool first = true; !receiver->complete(); first = false) {
    known_blocks known(reader->blocks());  // as if a new sender started here
    if (!first) known.add(stock->heads()); // the first chunk is sent before the sender knows the receiver's blocks
    const auto part = read_part(*reader, receiver->received(), chunk_bytes, known).value();
    REQUIRE(part.file_bytes != 0);
    (part.known ? left_out : sent) += part.file_bytes;
    if (!part.known) {
      REQUIRE(receiver->write(receiver->received(), part.bytes.bytes).has_value());
      continue;
    }
    for (std::size_t at = 0; at < part.bytes.bytes.size(); at += 8) {
      REQUIRE(stock->read(load_le<storage::block_head>(part.bytes.bytes.data() + at), bytes).has_value());
      REQUIRE(receiver->write(receiver->received(), bytes).has_value());
    }
  }
  CHECK(receiver->seal().value()->verify().has_value());
  CHECK(left_out == 5 * (block + 8)); // all except the first one, which was already under way
  CHECK(sent == reader->bytes() - left_out);
}

// The headers of the blocks are far apart on the disk, and other work needs the worker.
TEST_CASE("a sender skips many blocks in several jobs") {
  constexpr std::size_t blocks = 3 * storage::block_looks;
  memory_files files;
  const auto reader =
      storage::snapshot_reader::open(files, write_blocks(files, "/from", 2, std::string(blocks, 'a'), 100)).value();
  known_blocks known(reader->blocks());
  known.add({1}); // matches no block
  int jobs = 1;
  snapshot_part part = read_part(*reader, reader->bytes() - 10, chunk_bytes, known).value();
  for (; part.file_bytes == 0; ++jobs) part = read_part(*reader, reader->bytes() - 10, chunk_bytes, known).value();
  CHECK(jobs == 4);
  CHECK(part.file_bytes == 10);
}

// A receiver that names more blocks than allowed gets all of them.
TEST_CASE("a sender stores no more blocks than a receiver may name") {
  memory_files files;
  const auto reader = storage::snapshot_reader::open(files, write_blocks(files, "/from", 2, "ab", 1000)).value();
  const auto head = reader->blocks().next().value()->head;
  for (const std::size_t others : {storage::block_stock::blocks_max - 1, storage::block_stock::blocks_max}) {
    known_blocks known(reader->blocks());
    known.add(std::vector<storage::block_head>(others, 1));
    known.add({head});
    const std::uint64_t at = reader->blocks().next().value()->at;
    CHECK(read_part(*reader, at, chunk_bytes, known).value().known == (others < storage::block_stock::blocks_max));
  }
}

TEST_CASE("a chunk that skips unnamed blocks is corrupt") {
  memory_files files;
  transfer t(files);
  const auto receiver = t.receiver();
  wire::snapshot_chunk c = t.chunk_at(0, false);
  c.known_bytes = 65544;
  const auto refused = write_chunk(*receiver, t.unpacker, c);
  REQUIRE(refused.has_error());
  CHECK(refused.error().code == storage::error_code::corrupt);
  CHECK(receiver->received() == 0);
}

} // namespace snapshot_chunks_test
