#include "daemon/cli/cluster/backup_download.hpp"

#include "config/exit_codes.hpp"
#include "consensus/storage/backup_file.hpp"
#include "daemon/cli/framework/access/command_context.hpp"

#include <chrono>
#include <format>
#include <utility>
#include <vector>

namespace quorumd::cli {
namespace {

constexpr auto wait_interval = std::chrono::milliseconds(200);
/// The command fails if a node fails to take a snapshot for this long.
constexpr auto failing_max = std::chrono::seconds(15);
/// Each needs another process to answer, so only a proxy or a crash loop uses them up.
constexpr int openings_max = 20;

coro::task<backup_download::failure> sink_outcome(storage::result<void> r) {
  co_return r ? backup_download::failure() : r.error();
}

coro::task<backup_download::failure> sink_outcome(coro::task<archive::result<>> work) {
  const archive::result<> r = co_await std::move(work);
  co_return r ? backup_download::failure() : error(config::exit_code::unavailable, r.error().text);
}

} // namespace

backup_download::backup_download(command_context& s, bool stale, sink to)
    : backup_download(s, stale, slow_sink([to = std::move(to)](std::string_view bytes, double share) {
                        return sink_outcome(to(bytes, share));
                      })) {}

/// The first group comes last, because it claims the certificate of a keyspace before the keyspace exists.
coro::task<backup_download::failure> backup_download::run(bool wants_all) {
  std::vector<std::uint64_t> sizes;
  for (group_ = group_id(wants_all ? 2 : 1);; group_ = group_.value() < opened_.groups ? group_.next() : group_id(1)) {
    failure failed = co_await fetch_group();
    if (failed) co_return failed;
    sizes.push_back(opened_.total);
    if (opened_.groups == 0) break;
  }
  if (sizes.size() == 1) co_return std::nullopt;
  const std::string index = storage::backup_index(sizes);
  co_return co_await sink_(index, 1);
}

coro::task<backup_download::failure> backup_download::fetch_group() {
  for (int n = 0; n != openings_max; ++n) {
    failure failed = co_await open();
    if (failed) co_return failed;
    if (opened_.handle == 0) continue; // another node answers now
    is_keyspace_ = opened_.total == 0 || !session_.options.keyspace.empty();
    co_return co_await copy();
  }
  co_return error(config::exit_code::unavailable,
                  std::format("{}: another process answers each time. Ask one member directly", node_));
}

/// Waits until the node has a snapshot of everything that was acknowledged before. Without a handle, the caller must
/// try again.
coro::task<backup_download::failure> backup_download::open() {
  if (!stale_) {
    client::client_body body = client::range_read{
        .request = {.key = std::string_view("\0", 1), .count_only = true, .skip_count = true}, .serializable = false};
    const client::call_result answer = co_await session_.call(std::move(body));
    // A user for backups may not read keys. The node says so only when it is up to date, which is all that counts.
    if (answer.has_error() && answer.error().store().code() != kv::errc::permission_denied) co_return answer.error();
    node_ = session_.client.endpoint();
  }
  // Another process at the same address may lag: after a restart, or through a proxy.
  const boot_id confirmed = session_.client.server().boot;
  std::optional<coro::time_point> failing;
  for (log_index wanted;;) {
    client::client_body body =
        client::snapshot_request{.handle = 0, .offset = 0, .at_least = wanted, .group = group_, .stale = stale_};
    const client::call_result answer = co_await session_.call(std::move(body));
    const auto* reply = body_of<client::snapshot_reply>(answer);
    if (reply == nullptr) co_return failure_of(session_, answer);
    opened_ = {.handle = reply->handle,
               .index = reply->index,
               .total = reply->total,
               .bytes = {},
               .note = {},
               .groups = reply->groups};
    const bool has_moved = std::exchange(node_, session_.client.endpoint()) != session_.client.endpoint();
    if ((has_moved || session_.client.server().boot != confirmed) && !stale_) {
      opened_.handle = 0;
      co_return std::nullopt;
    }
    if (reply->handle != 0) co_return std::nullopt;
    wanted = reply->index;
    if (reply->note.empty())
      failing.reset();
    else if (!failing)
      failing = session_.loop.now();
    if (failing && session_.loop.now() - *failing > failing_max)
      co_return error(config::exit_code::unavailable,
                      std::format("{}: the node cannot take a snapshot: {}", node_, reply->note));
    // The client asks again instead of waiting at the node, because a snapshot may take longer than any deadline.
    co_await session_.loop.timers().sleep_for(wait_interval);
  }
}

coro::task<backup_download::failure> backup_download::copy() {
  std::uint64_t& total = opened_.total;
  for (std::uint64_t copied = 0; total == 0 || copied < total;) {
    client::client_body body = client::snapshot_request{
        .handle = opened_.handle, .offset = copied, .at_least = {}, .group = group_, .for_archive = is_for_archive_};
    const client::call_result answer = co_await session_.call(std::move(body));
    const auto* piece = body_of<client::snapshot_reply>(answer);
    if (piece == nullptr) co_return failure_of(session_, answer);
    if (total == 0) total = piece->total;
    if (is_keyspace_ && piece->bytes.empty()) continue; // the node still converts
    if (piece->bytes.empty() || piece->total != total)
      co_return error(config::exit_code::unavailable, std::format("{}: the snapshot ends after {} of {} bytes",
                                                                  session_.client.endpoint(), copied, total));
    copied += piece->bytes.size();
    const double share = static_cast<double>(copied) / static_cast<double>(total);
    failure failed = co_await sink_(piece->bytes, share);
    if (failed) co_return failed;
  }
  co_return std::nullopt;
}

coro::task<archive::result<>> download_for_archive(command_context* s, archive::archiver::backup_sink to) {
  backup_download one(*s, false, [&](std::string_view bytes, double) { return sink_outcome(to(bytes)); });
  one.set_for_archive();
  const backup_download::failure failed = co_await one.run(true);
  if (!failed) co_return archive::result<>();
  co_return archive::unavailable(std::visit([](const auto& e) { return e.message(); }, *failed));
}

} // namespace quorumd::cli
