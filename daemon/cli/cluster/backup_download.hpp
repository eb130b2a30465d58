#pragma once

#include "consensus/storage/storage_error.hpp"
#include "daemon/archive/archiver.hpp"
#include "daemon/cli/framework/access/command_context.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

namespace quorumd::cli {

/// Fetches the bytes of a backup file from a node. Unless it is stale, the backup has every write that was acknowledged
/// before it began.
class backup_download {
 public:
  /// Takes the file's next bytes. `share`: how much of the present group has arrived, from 0 to 1.
  using sink = std::function<storage::result<void>(std::string_view bytes, double share)>;
  /// Empty after a success.
  using failure = std::optional<std::variant<client::call_error, storage::error, error>>;

  /// The same for a sink that may wait.
  using slow_sink = std::function<coro::task<failure>(std::string_view bytes, double share)>;

  backup_download(command_context& s, bool stale, sink to);
  backup_download(command_context& s, bool stale, slow_sink to)
      : session_(s)
      , stale_(stale)
      , sink_(std::move(to)) {}

  /// See client::snapshot_request. Before run().
  void set_for_archive() { is_for_archive_ = true; }
  /// Once. Without `wants_all`, it fetches only the first group.
  [[nodiscard]] coro::task<failure> run(bool wants_all);

  /// The last entry of the first group's snapshot.
  [[nodiscard]] std::uint64_t index() const { return opened_.index.value(); }
  [[nodiscard]] const std::string& node() const { return node_; }
  /// Whether the node has sent one keyspace, in etcd's format. A port or a certificate may have selected it.
  [[nodiscard]] bool is_keyspace() const { return is_keyspace_; }

 private:
  [[nodiscard]] coro::task<failure> fetch_group();
  [[nodiscard]] coro::task<failure> open();
  [[nodiscard]] coro::task<failure> copy();

  command_context& session_;
  const bool stale_;
  const slow_sink sink_;
  group_id group_;
  client::snapshot_reply opened_; ///< without its texts. `groups` is 0 if the node sends the first group
  std::string node_;              ///< the node that answers
  bool is_keyspace_ = false;
  bool is_for_archive_ = false;
};

/// See archive::archiver::dependencies.
[[nodiscard]] coro::task<archive::result<>> download_for_archive(command_context* s, archive::archiver::backup_sink to);

} // namespace quorumd::cli
