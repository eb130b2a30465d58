#include "daemon/server/routes_file.hpp"

#include "daemon/client/cluster_status.hpp"

#include <boost/endian/conversion.hpp>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <span>
#include <utility>

namespace quorumd::daemon {
namespace {

constexpr std::chrono::milliseconds routes_poll{500};
constexpr std::chrono::seconds routes_retry{60};
constexpr std::size_t routes_bytes_max = std::size_t{16} << 20U;
constexpr std::size_t routes_number_bytes = 8;

bool guards_default(const client::member_routes& r) {
  return r.default_closed || r.asks_certificates || !r.domains.empty() ||
         std::ranges::any_of(r.ports, [](const client::port_route& p) { return !p.keyspace.empty(); });
}

std::vector<std::byte> encode_routes(const node::cluster_routes& all) {
  std::vector<std::byte> out;
  const auto add_number = [&](std::uint64_t n) {
    boost::endian::native_to_little_inplace(n);
    for (const std::byte b : std::as_bytes(std::span(&n, 1))) out.push_back(b);
  };
  for (const auto& [id, its] : all.others) {
    if (!its || !guards_default(*its)) continue;
    client::status_row row;
    row.routes = its;
    const std::vector<std::byte> bytes = client::encode_status(row);
    add_number(id.value());
    add_number(bytes.size());
    out.insert(out.end(), bytes.begin(), bytes.end());
  }
  return out;
}

/// Returns false if the bytes are damaged.
bool learn_routes(std::span<const std::byte> rest, node::route_table& table) {
  const auto take_number = [&] {
    std::uint64_t n = 0;
    std::ranges::copy(rest.first(routes_number_bytes), std::as_writable_bytes(std::span(&n, 1)).begin());
    rest = rest.subspan(routes_number_bytes);
    return boost::endian::little_to_native(n);
  };
  while (rest.size() >= 2 * routes_number_bytes) {
    const node_id id{take_number()};
    const std::uint64_t size = take_number();
    if (size > rest.size() || size % routes_number_bytes != 0) return false;
    auto row = client::decode_status(rest.first(size));
    if (!row.has_value()) return false;
    if (row->routes) row->routes->default_certificates.clear(); // the restart may be meant to withdraw one
    table.learn(id, row->routes);
    rest = rest.subspan(size);
  }
  return rest.empty();
}

} // namespace

void routes_file::load() {
  const auto bytes = storage::read_small_file(files_, path_, routes_bytes_max);
  if (!bytes && bytes.error().code == storage::error_code::not_found) return;
  if (bytes) saved_ = *bytes;
  if (!bytes || !learn_routes(saved_, table_))
    spdlog::warn("{}. This member lacks the routes of the others until they connect",
                 bytes ? path_ + " is damaged" : bytes.error().message());
}

coro::task<void> routes_file::run_saving(coro::loop* l, coro::worker* w) {
  for (std::uint64_t seen = 0;;) {
    co_await l->timers().sleep_for(routes_poll);
    const std::uint64_t changes = table_.changes();
    if (std::exchange(seen, changes) == changes) continue;
    std::vector<std::byte> bytes = encode_routes(*table_.now());
    if (bytes == saved_) continue;
    auto job = [files = &files_, path = path_, bytes] { return storage::replace_file(*files, path, bytes); };
    const storage::result<void> written = co_await coro::run_on(*w, *l, std::move(job));
    if (written) {
      saved_ = std::move(bytes);
      continue;
    }
    spdlog::warn("cannot save the routes of the other members: {}", written.error().message());
    seen = 0;
    co_await l->timers().sleep_for(routes_retry);
  }
}

} // namespace quorumd::daemon
