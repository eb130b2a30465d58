#include "daemon/node/hotstuff/saved_charter.hpp"

#include "consensus/hotstuff/byte_cursor.hpp"

#include <span>

namespace quorumd::node {
namespace {

constexpr const char* saved_charter_name = "charter.last";

} // namespace

std::optional<ledger::charter> read_saved_charter(storage::file_system& files, const hotstuff::crypto& tools,
                                                  const std::string& data_dir) {
  const auto file =
      storage::read_small_file(files, storage::join(data_dir, saved_charter_name), 2 * ledger::charter_bytes_max);
  if (!file) return std::nullopt;
  hotstuff::byte_reader r(*file);
  const auto encoded = r.blob(ledger::charter_bytes_max);
  r.require(r.next<hotstuff::digest>() == tools.hash(encoded));
  return r.whole() ? ledger::decode_charter(encoded) : std::nullopt;
}

storage::result<void> save_charter(storage::file_system& files, const hotstuff::crypto& tools,
                                   const std::string& data_dir, const ledger::charter& c) {
  const auto saved = read_saved_charter(files, tools, data_dir);
  if (c.serial <= (saved ? saved->serial : 1)) return {};
  const hotstuff::bytes encoded = ledger::encode(c);
  return storage::replace_file(files, storage::join(data_dir, saved_charter_name),
                               hotstuff::byte_writer().put(std::span(encoded), tools.hash(encoded)).view());
}

} // namespace quorumd::node
