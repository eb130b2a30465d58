#include "daemon/server/routes_file.hpp"

#include "consensus/types/crc32c.hpp"
#include "consensus/types/little_endian.hpp"
#include "daemon/protocol/cluster_status.hpp"
#include "daemon/telemetry/logging.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

namespace quorumd::daemon {
namespace {

constexpr std::chrono::milliseconds routes_poll{500};
constexpr std::chrono::seconds routes_retry{60};
constexpr std::size_t routes_bytes_max = std::size_t{16} << 20U;
constexpr std::size_t routes_number_bytes = 8;
constexpr std::string_view routes_head = "quorumd-routes-2";

std::string routes_path(const std::string& data_dir) {
  return storage::join(data_dir, "routes");
}

bool guards_default(const client::member_routes& r) {
  return r.default_closed || r.asks_certificates || !r.domains.empty() ||
         std::ranges::any_of(r.ports, [](const client::port_route& p) { return !p.keyspace.empty(); });
}

std::vector<std::byte> encode_routes(const node::routes_by_member& all) {
  const auto head = std::as_bytes(std::span(routes_head));
  std::vector<std::byte> out(head.begin(), head.end());
  for (const auto& [id, its] : all) {
    if (!guards_default(its.routes)) continue;
    client::status_row row;
    row.routes = its.routes;
    const std::vector<std::byte> bytes = client::encode_status(row);
    append_le(out, id.value());
    append_le(out, its.data.value());
    append_le(out, std::uint64_t{bytes.size()});
    out.insert(out.end(), bytes.begin(), bytes.end());
  }
  append_le(out, crc32c(out));
  return out;
}

std::optional<node::routes_by_member> decode_route_records(std::span<const std::byte> rest, bool have_incarnations) {
  const auto take_number = [&] {
    return load_le<std::uint64_t>(std::exchange(rest, rest.subspan(routes_number_bytes)).data());
  };
  node::routes_by_member all;
  while (!rest.empty()) {
    if (rest.size() < 3 * routes_number_bytes) return std::nullopt;
    node::told_routes& its = all[node_id(take_number())];
    if (have_incarnations) its.data = incarnation(take_number());
    const std::uint64_t size = take_number();
    if (size > rest.size() || size % routes_number_bytes != 0) return std::nullopt;
    const auto row = client::decode_status(rest.first(size));
    if (!row.has_value() || !row->routes) return std::nullopt;
    its.routes = *row->routes;
    rest = rest.subspan(size);
  }
  return all;
}

/// Returns nothing if the bytes are damaged. The first format has no head, no incarnations and no checksum.
std::optional<node::routes_by_member> decode_routes(std::span<const std::byte> bytes) {
  const auto head = std::as_bytes(std::span(routes_head));
  if (bytes.size() < head.size() + sizeof(std::uint32_t)) return std::nullopt;
  if (!std::ranges::equal(bytes.first(head.size()), head)) return decode_route_records(bytes, false);
  const auto checked = bytes.first(bytes.size() - sizeof(std::uint32_t));
  if (crc32c(checked) != load_le<std::uint32_t>(bytes.subspan(checked.size()).data())) return std::nullopt;
  return decode_route_records(checked.subspan(head.size()), true);
}

} // namespace

storage::result<node::routes_by_member> read_saved_routes(storage::file_system& files, const std::string& data_dir) {
  const std::string path = routes_path(data_dir);
  const auto bytes = storage::read_small_file(files, path, routes_bytes_max);
  if (!bytes && bytes.error().code == storage::error_code::not_found) return node::routes_by_member();
  if (!bytes) return bytes.error();
  if (auto all = decode_routes(*bytes)) return *std::move(all);
  return storage::error(storage::error_code::corrupt, path, "the file is damaged");
}

storage::result<void> save_routes(storage::file_system& files, const std::string& data_dir,
                                  const node::routes_by_member& all) {
  return storage::replace_file(files, routes_path(data_dir), encode_routes(all));
}

void routes_file::load() {
  const auto all = read_saved_routes(files_, data_dir_);
  if (all)
    saved_ = encode_routes(*all);
  else
    telemetry::warn("routes_lost",
                    "{error}. This member closes the keyspace 'default' to unlisted clients until all members have "
                    "told it their routes",
                    all.error().message());
  table_.restore(all ? std::optional(*all) : std::nullopt);
  was_closed_ = table_.now()->common.default_closed;
}

coro::task<void> routes_file::run_saving(coro::loop* l, coro::worker* w) {
  for (std::uint64_t seen = 0;;) {
    co_await l->timers().sleep_for(routes_poll);
    const std::uint64_t changes = table_.changes();
    if (std::exchange(seen, changes) == changes) continue;
    const auto now = table_.now();
    if (std::exchange(was_closed_, now->common.default_closed) && !now->common.default_closed)
      telemetry::warn("default_opened",
                      "the keyspace 'default' is no longer closed, because no member has keyspaces.default_closed");
    if (now->are_lost) continue; // the next start must find the damage too
    std::vector<std::byte> bytes = encode_routes(now->others);
    if (bytes == saved_) continue;
    auto job = [files = &files_, folder = data_dir_, now] { return save_routes(*files, folder, now->others); };
    const storage::result<void> written = co_await coro::run_on(*w, *l, std::move(job));
    if (written) {
      saved_ = std::move(bytes);
      continue;
    }
    telemetry::warn("routes_not_saved", "cannot save the routes of the other members: {error}",
                    written.error().message());
    seen = 0;
    co_await l->timers().sleep_for(routes_retry);
  }
}

} // namespace quorumd::daemon
