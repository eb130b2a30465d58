#include "daemon/node/hotstuff/repair_files.hpp"

#include "consensus/hotstuff/byte_cursor.hpp"

#include <span>

namespace quorumd::node {
namespace {

constexpr const char* saved_charter_name = "charter.last";
constexpr const char* repair_height_name = "repair.height";

/// Empty if the file is missing or damaged.
hotstuff::bytes read_hashed(storage::file_system& files, const hotstuff::crypto& tools, const std::string& path) {
  const auto file = storage::read_small_file(files, path, 2 * ledger::charter_bytes_max);
  if (!file) return {};
  hotstuff::byte_reader r(*file);
  const auto content = r.blob(ledger::charter_bytes_max);
  r.require(r.next<hotstuff::digest>() == tools.hash(content));
  return r.whole() ? hotstuff::bytes(content.begin(), content.end()) : hotstuff::bytes();
}

storage::result<void> write_hashed(storage::file_system& files, const hotstuff::crypto& tools, const std::string& path,
                                   std::span<const std::byte> content) {
  return storage::replace_file(files, path, hotstuff::byte_writer().put(content, tools.hash(content)).view());
}

} // namespace

std::optional<ledger::charter> read_saved_charter(storage::file_system& files, const hotstuff::crypto& tools,
                                                  const std::string& data_dir) {
  return ledger::decode_charter(read_hashed(files, tools, storage::join(data_dir, saved_charter_name)));
}

storage::result<void> save_charter(storage::file_system& files, const hotstuff::crypto& tools,
                                   const std::string& data_dir, const ledger::charter& c) {
  const auto saved = read_saved_charter(files, tools, data_dir);
  if (c.serial <= (saved ? saved->serial : 1)) return {};
  return write_hashed(files, tools, storage::join(data_dir, saved_charter_name), ledger::encode(c));
}

hotstuff::block_height read_repair_height(storage::file_system& files, const hotstuff::crypto& tools,
                                          const std::string& data_dir) {
  const hotstuff::bytes content = read_hashed(files, tools, storage::join(data_dir, repair_height_name));
  return hotstuff::byte_reader(content).next<hotstuff::block_height>();
}

storage::result<void> save_repair_height(storage::file_system& files, const hotstuff::crypto& tools,
                                         const std::string& data_dir, hotstuff::block_height height) {
  const std::string path = storage::join(data_dir, repair_height_name);
  return height ? write_hashed(files, tools, path, hotstuff::byte_writer().put(height).view()) : files.remove(path);
}

} // namespace quorumd::node
