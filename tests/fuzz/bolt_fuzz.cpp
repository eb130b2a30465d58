// Any file in etcd's format gives a store or an error. Files without a digest are accepted, so changes reach the tree.
#include "consensus/types/invariant.hpp"
#include "daemon/etcd_files/etcd_import.hpp"
#include "tests/support/memory_files.hpp"

#include <vector>

using namespace quorumd;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto given = std::as_bytes(std::span(data, size));
  std::vector<std::byte> bytes(given.begin(), given.end());
  bytes.resize((size + 511) / 512 * 512);
  testing::memory_files files;
  files.make_directory("/saved").value();
  const auto file = files.open("/saved/db", storage::file_system::mode::create).value();
  file->write(0, bytes).value();
  if (const auto state = etcd_files::read_etcd_snapshot(*file, {}))
    QUORUMD_INVARIANT(state->store->content_hash() == state->store->recompute_content_hash(),
                      "the store is consistent");
  return 0;
}
