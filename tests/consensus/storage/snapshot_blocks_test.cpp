#include "consensus/storage/snapshot_blocks.hpp"

#include "consensus/storage/snapshot_file.hpp"
#include "consensus/storage/snapshot_format.hpp"
#include "tests/support/memory_files.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::storage::test::snapshot_blocks_test {

using quorumd::testing::memory_files;

namespace {

const std::string blocks_at = "/data/snapshots";
constexpr std::size_t numbered_bytes = 700;

/// Blocks with the same number are equal.
std::vector<std::byte> numbered_block(std::uint32_t n) {
  std::vector<std::byte> b(numbered_bytes + n % 8);
  for (std::size_t i = 0; i < b.size(); ++i) b[i] = static_cast<std::byte>(n >> i % 4 * 8);
  return b;
}

std::string write_numbered(memory_files& files, std::uint64_t group, std::uint64_t index,
                           const std::vector<std::uint32_t>& blocks) {
  auto writer = snapshot_writer::create(
      files, blocks_at,
      {.cluster = cluster_id(1),
       .group = group_id(group),
       .mark = {.index = log_index(index), .term = term(1), .members = {.voters = {node_id(1)}}},
       .created_unix_ms = 0});
  REQUIRE(writer.has_value());
  for (const std::uint32_t n : blocks) REQUIRE((*writer)->append(numbered_block(n)).has_value());
  const auto file = (*writer)->finish();
  REQUIRE(file.has_value());
  return file->path;
}

/// Truncates the file to that size, as if it came from an unfinished transfer.
std::string cut_short(memory_files& files, const std::string& path, std::size_t bytes) {
  std::vector<std::byte> contents = files.contents(path);
  contents.resize(bytes);
  const std::string part = path.substr(0, path.size() - snapshot_published.size()) + std::string(snapshot_receiving);
  files.set_contents(part, std::move(contents));
  REQUIRE(files.remove(path).has_value());
  return part;
}

std::vector<placed_block> blocks_of(memory_files& files, const std::string& path) {
  const auto file = files.open(path, file_system::mode::read);
  REQUIRE(file.has_value());
  block_walk walk(**file);
  std::vector<placed_block> all;
  for (auto next = walk.next();; next = walk.next()) {
    REQUIRE(next.has_value());
    if (!*next) return all;
    all.push_back(**next);
  }
}

std::vector<block_head> heads_of(memory_files& files, const std::string& path) {
  std::vector<block_head> heads;
  for (const placed_block& b : blocks_of(files, path)) heads.push_back(b.head);
  std::sort(heads.begin(), heads.end());
  return heads;
}

/// The blocks that are available while the snapshot of group 1 at that index is transferred.
std::unique_ptr<block_stock> stock_beside(memory_files& files, std::uint64_t index) {
  auto s = block_stock::open(files, blocks_at, group_id(1), log_index(index));
  REQUIRE(s.has_value());
  for (result<bool> more = true; *more;) {
    more = (*s)->find_on(2);
    REQUIRE(more.has_value());
  }
  return std::move(*s);
}

} // namespace

TEST_CASE("a walk finds all complete blocks of a snapshot, also if its end is missing") {
  memory_files files;
  const std::string path = write_numbered(files, 1, 5, {1, 2, 3});
  const std::vector<placed_block> all = blocks_of(files, path);
  REQUIRE(all.size() == 3);
  CHECK(all[0].end() == all[1].at);
  CHECK(all[2].end() + snapshot_footer_bytes == files.contents(path).size());
  const std::size_t third_ends = all[2].end();
  const std::string part = cut_short(files, path, third_ends);
  CHECK(blocks_of(files, part).size() == 3);
  for (const std::size_t bytes : {third_ends - 1, static_cast<std::size_t>(all[2].at) + 3, std::size_t{80}}) {
    CAPTURE(bytes);
    std::vector<std::byte> contents = files.contents(part);
    contents.resize(bytes);
    files.set_contents(part, std::move(contents));
    CHECK(blocks_of(files, part).size() == (bytes == 80 ? 0 : 2));
  }
}

// The file of the current transfer does not count, because that transfer is resumed.
TEST_CASE("a member has the blocks of its newest snapshot and of another transfer, without duplicates") {
  memory_files files;
  write_numbered(files, 1, 3, {7});
  const std::string newest = write_numbered(files, 1, 5, {1, 2, 3, 3});
  const std::string part = cut_short(files, write_numbered(files, 1, 8, {2, 4, 5}), 2200);
  const std::string foreign = write_numbered(files, 2, 6, {6});
  const std::string same = cut_short(files, write_numbered(files, 1, 9, {8}), 900);

  std::vector<block_head> expected = heads_of(files, newest);
  const std::vector<block_head> arrived = heads_of(files, part);
  REQUIRE(arrived.size() == 2);
  expected.insert(expected.end(), arrived.begin(), arrived.end());
  std::sort(expected.begin(), expected.end());
  expected.erase(std::unique(expected.begin(), expected.end()), expected.end());
  CHECK(expected.size() == 4);
  const auto s = stock_beside(files, 9);
  CHECK(s->heads() == expected);

  // A new transfer removes the file of the old one, and a new snapshot removes the older one.
  REQUIRE(files.remove(newest).has_value());
  REQUIRE(files.remove(part).has_value());
  std::vector<std::byte> block;
  for (const block_head head : expected) {
    REQUIRE(s->read(head, block).has_value());
    CHECK(block.size() == bytes_of_block(head));
    CHECK(std::vector<std::byte>(block.begin() + snapshot_block_head_bytes, block.end()) ==
          numbered_block(std::to_integer<std::uint32_t>(block[snapshot_block_head_bytes])));
  }
}

TEST_CASE("a member without snapshots has no blocks") {
  memory_files files;
  CHECK(stock_beside(files, 1)->heads().empty());
}

// The header comes from another member, so it may be wrong.
TEST_CASE("a missing or damaged block is corrupt") {
  memory_files files;
  const std::string path = write_numbered(files, 1, 5, {1, 2});
  const std::vector<placed_block> all = blocks_of(files, path);
  const auto s = stock_beside(files, 9);
  std::vector<std::byte> block;
  for (const block_head foreign : {block_head(0), all[0].head + 1, ~block_head(0)}) {
    const auto read = s->read(foreign, block);
    REQUIRE(read.has_error());
    CHECK(read.error().code == error_code::corrupt);
    CHECK(block.empty()); // no memory was allocated for its announced size
  }
  files.flip(path, all[1].at + 100);
  CHECK(s->read(all[0].head, block).has_value());
  const auto damaged = s->read(all[1].head, block);
  REQUIRE(damaged.has_error());
  CHECK(damaged.error().code == error_code::corrupt);
  CHECK(damaged.error().message().contains(path));
}

TEST_CASE("the number of blocks is limited to that of a message, and they are found in small steps") {
  memory_files files;
  std::vector<std::byte> file = files.contents(write_numbered(files, 1, 5, {}));
  file.resize(file.size() - snapshot_footer_bytes);
  for (std::uint32_t n = 0; n < block_stock::blocks_max + 10; ++n) {
    std::array<std::byte, snapshot_block_head_bytes + 1> one{};
    encode({1, n}, one.data());
    file.insert(file.end(), one.begin(), one.end());
  }
  files.set_contents(join(blocks_at, snapshot_name(group_id(1), log_index(6), term(1), snapshot_published)), file);
  auto s = block_stock::open(files, blocks_at, group_id(1), log_index(9));
  REQUIRE(s.has_value());
  std::size_t jobs = 1;
  for (; (*s)->find_on(block_looks).value(); ++jobs) CHECK((*s)->heads().size() == jobs * block_looks);
  CHECK(jobs == block_stock::blocks_max / block_looks);
  CHECK((*s)->heads().size() == block_stock::blocks_max);
}

} // namespace quorumd::storage::test::snapshot_blocks_test
