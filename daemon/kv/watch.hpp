#pragma once

#include "daemon/kv/history.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace quorumd::kv {

using watch_id = strong_u64<struct watch_id_tag>;

/// The options of a watch. The views are only needed during the call.
struct watch_options {
  std::string_view key;        ///< empty: the lowest key, one zero byte
  std::string_view range_end;  ///< as for all ranges (see command.hpp)
  revision start;              ///< the first revision to deliver; 0: the next one
  std::uint32_t start_sub = 0; ///< skip this many changes of the first revision
  bool no_put = false;
  bool no_delete = false;
  bool prev_kv = false; ///< deliver each event with the version before it
};

/// Events for watchers with equal options. The views are valid during the call.
struct delivery {
  /// The matching changes of one or several revisions, in order.
  std::span<const event> events;
  /// The last revision is incomplete, and its rest follows. Happens only if a single revision exceeds
  /// watch_hub_options::batch_bytes_max.
  bool more = false;
  /// After this delivery, the watchers have everything up to this revision.
  revision through;
  /// Deliveries with the same number have the same content, so their encoding can be reused. They come one after the
  /// other, except for watchers that catch up between two slices. An event is the same in all deliveries of its
  /// revision, except for `prev`, which is present only if asked for.
  std::uint64_t number = 0;
};

/// Receives the events of its watchers, which it knows by the tags that it gave them. Must not call the hub meanwhile.
class watch_sink {
 public:
  virtual ~watch_sink() = default;
  /// Whether the watcher can take a delivery of this size (see event_bytes()). If not, it gets none until
  /// watch_hub::resume(). The hub asks before every delivery, for many watchers before it delivers to them. Before it
  /// looks for events, it asks with 0 bytes; then perhaps no delivery follows. A sink that holds nothing must have
  /// room.
  [[nodiscard]] virtual bool has_room(std::uint64_t tag, std::size_t bytes) = 0;
  /// The same for a delivery with `more`. A sink may accept these from one watcher at a time.
  [[nodiscard]] virtual bool has_room_for_part(std::uint64_t tag, std::size_t bytes) { return has_room(tag, bytes); }
  virtual void deliver(const delivery& d, std::span<const std::uint64_t> tags) = 0;
  /// The watcher has ended, because the next changes that it needs were compacted. The sink may add it again from
  /// `floor` on.
  virtual void cancelled(std::uint64_t tag, revision floor) = 0;
  /// The client's address, for people. Empty if unknown.
  [[nodiscard]] virtual std::string_view name() const { return {}; }
};

/// The watches of one range. The views are valid until the hub changes.
struct watched_range {
  std::string_view key;
  std::string_view range_end;
  std::uint64_t watches = 0;
  std::vector<std::string_view> clients; ///< watch_sink::name() of some of them, without duplicates
};

} // namespace quorumd::kv
