#include "consensus/types/little_endian.hpp"
#include "daemon/protocol/cluster_status.hpp"
#include "daemon/server/routes_file.hpp"
#include "tests/support/memory_files.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <vector>

namespace quorumd::daemon::routes_file_test {

TEST_CASE("saved routes: every changed byte and every cut is noticed") {
  testing::memory_files disk;
  REQUIRE(disk.make_directory("/d").has_value());
  CHECK(read_saved_routes(disk, "/d").value().empty());
  const client::member_routes closed{.domains = {"a.example"}, .default_closed = true};
  const node::routes_by_member all{{node_id(1), {closed, incarnation(7)}}, {node_id(2), {closed, incarnation(8)}}};
  REQUIRE(save_routes(disk, "/d", all).has_value());
  disk.crash(1, testing::memory_files::loss::everything);
  CHECK(read_saved_routes(disk, "/d").value() == all);

  const std::vector<std::byte> whole = disk.contents("/d/routes");
  for (std::size_t i = 0; i < whole.size(); ++i) {
    CAPTURE(i);
    std::vector<std::byte> flipped = whole;
    flipped[i] ^= std::byte{1};
    std::vector<std::byte> cut = whole;
    cut.resize(i);
    for (const auto& damaged : {flipped, cut, std::vector<std::byte>(i)}) {
      disk.set_contents("/d/routes", damaged);
      CHECK_FALSE(read_saved_routes(disk, "/d").has_value());
    }
  }
}

TEST_CASE("saved routes: the format without a checksum is read") {
  client::status_row row;
  row.routes = client::member_routes{.default_closed = true};
  const std::vector<std::byte> record = client::encode_status(row);
  std::vector<std::byte> bytes;
  append_le(bytes, std::uint64_t{5});
  append_le(bytes, std::uint64_t{record.size()});
  bytes.insert(bytes.end(), record.begin(), record.end());
  testing::memory_files disk;
  REQUIRE(disk.make_directory("/d").has_value());
  REQUIRE(storage::replace_file(disk, "/d/routes", bytes).has_value());
  CHECK(read_saved_routes(disk, "/d").value().at(node_id(5)).routes == row.routes);
}

} // namespace quorumd::daemon::routes_file_test
