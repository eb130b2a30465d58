#pragma once

#include "daemon/client/client.hpp"
#include "daemon/kv/standby_command.hpp"
#include "daemon/replication/mirror/mirror.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

/// Keeps a keyspace an exact copy of another store, and promotes it. docs/operating/standby.md says what it guarantees,
/// and docs/internals/standby.md why. Everything blocks, and throws mirror::failure if waiting would not help.
namespace quorumd::standby {

/// A keyspace of quorumd, by the native protocol.
struct native_side {
  coro::loop& loop; ///< runs on another thread
  coro::network& network;
  client::client_options options;
  coro::duration timeout{};
  std::function<void(const std::string&)> tell; ///< prints a note
  mirror::blocking_thread& thread = mirror::system_thread();
};

struct plan {
  mirror::side from;
  native_side native_from; ///< the same source. It is used only if that is quorumd
  native_side to;
  coro::network& plain;   ///< the network below TLS
  std::string scratch;    ///< a directory for a snapshot of the source, which has the passwords
  bool overwrite = false; ///< copy again instead of stopping
};

/// The standby may hold the only copy of some writes.
struct stopped : mirror::failure {
  stopped(kv::standby_trouble t, const std::string& text)
      : failure(text)
      , trouble(t) {}
  kv::standby_trouble trouble;
};

enum class stage : std::uint8_t {
  no_standby,
  copying,
  following,
  fenced,      ///< it was the source of a promotion, and no replicator has run since
  promoting,   ///< the source may be fenced
  awaits_stop, ///< it has everything, and opens when no member of etcd answers any more
  aborting,
  stopped,
  promoted,
};
[[nodiscard]] const char* name_of(stage s);

struct standing {
  stage is = stage::no_standby;
  revision current{};
  std::uint64_t keys = 0;
  kv::standby_report report{};
  std::uint64_t lag_ms = 0;    ///< an upper bound, by this machine's clock
  bool has_replicator = false; ///< one has reported lately
  bool source_is_etcd = false;
  std::vector<std::string> members{};  ///< etcd's addresses, while it awaits their stop
  std::vector<std::string> blockers{}; ///< why a promotion cannot begin
};

/// Returns once the standby is promoted.
[[nodiscard]] standing run(const plan& p);
[[nodiscard]] standing status(const native_side& standby);

/// Asks the replicator for a promotion, and waits for its end. Calls `stop_source` once if etcd must be stopped.
[[nodiscard]] standing promote(const native_side& standby, const std::function<void(const standing&)>& stop_source);
/// Asks the replicator to open the source again, and waits for that.
[[nodiscard]] standing abort_promotion(const native_side& standby);
/// Opens the standby without its source, and skips so many revisions.
[[nodiscard]] standing force_promotion(const native_side& standby, std::uint64_t raise);

} // namespace quorumd::standby
