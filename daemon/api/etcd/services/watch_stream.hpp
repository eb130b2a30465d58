#pragma once

#include "daemon/api/etcd/calls/response_stream.hpp"
#include "daemon/api/etcd/encoding/event_encoder.hpp"
#include "daemon/api/etcd/encoding/message_writer.hpp"
#include "daemon/kv/watch.hpp"
#include "daemon/node/state/watches.hpp"

#include <absl/container/flat_hash_map.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::api::etcd {

/// Decides which watch of a stream may send. A response in parts has the stream for itself until its last part, because
/// etcd's clients join the parts and drop other responses between them. Other messages wait.
///
/// A turn begins with the first part. After its end, nothing is sent before go_on(), so that the waiting messages come
/// first.
class response_turn {
 public:
  /// Whether the watch may send a response now.
  [[nodiscard]] bool admits(std::int64_t watch) const { return of_ ? *of_ == watch : !over_; }
  [[nodiscard]] bool is_of(std::int64_t watch) const { return of_ == watch; }
  /// The watch whose turn it is. There must be one.
  [[nodiscard]] std::int64_t whose() const { return *of_; }
  /// Whether messages outside of a response in parts may be sent now.
  [[nodiscard]] bool is_free() const { return !of_ && !over_; }
  void begin(std::int64_t watch) { of_ = watch; }
  void end() {
    of_.reset();
    over_ = true;
  }
  /// Whether a turn has ended and go_on() must be called.
  [[nodiscard]] bool is_over() const { return over_; }

  /// go_on() calls these functions in their order.
  void wait(std::function<void()> act) { waiting_.push_back(std::move(act)); }
  [[nodiscard]] std::size_t waiting() const { return waiting_.size(); }
  void go_on() {
    of_.reset();
    over_ = false;
    for (const std::function<void()>& act : std::exchange(waiting_, {})) act();
  }

 private:
  std::optional<std::int64_t> of_;
  bool over_ = false;
  std::vector<std::function<void()>> waiting_;
};

/// The fields of etcd's WatchCreateRequest.
struct watch_create {
  std::string key;
  std::string range_end;
  std::int64_t start_revision = 0;
  std::int64_t id = 0; ///< 0: the stream chooses one
  bool progress_notify = false;
  bool no_put = false;
  bool no_delete = false;
  bool prev_kv = false;
  bool fragment = false;
};

/// The watches of one call of etcd's Watch. Events that the client does not read are not kept for it. A blocked
/// watch continues later from the history, and is cancelled if that was compacted.
///
/// The events of one revision may take several deliveries. A watch with `fragment` gets them as a response in parts.
/// For other watches they are joined here, up to joined_bytes_max. Beyond that the watch is cancelled as if the
/// revision were compacted. So its client lists the keys again and does not ask for that revision any more.
class watch_stream final : public response_stream, private node::watch_client {
 public:
  /// progress_interval is the time between progress notifications to a watch without events. Streams add up to a tenth
  /// of it.
  struct options {
    std::chrono::milliseconds progress_interval{600'000};
    unsigned number = 0; ///< spreads the streams over that tenth
    std::size_t unsent_bytes_max = std::size_t{4} * 1024 * 1024;
    std::size_t joined_bytes_max = 0; ///< for one revision's events, for a watch without `fragment`
    bool needs_leader = false;        ///< the stream ends if there is no leader for long
    node::credentials_ref by{};       ///< the caller
  };
  watch_stream(reply_outbox& outbox, admission_control::long_call_slot slot, event_encoder& events, const options& o)
      : response_stream(outbox, std::move(slot), o.unsent_bytes_max)
      , options_(o)
      , encoder_(events) {}

  // On the group's loop.
  void begin();
  /// Runs `act`, which calls create(), cancel_watch() or ask_progress(). It runs at once, or after a response in parts
  /// that is being sent. If `act` cancels the watch of that response, whose id is `cancels`, it runs at once.
  void ask(std::function<void()> act, std::optional<std::int64_t> cancels = {});
  void create(const watch_create& w);
  void cancel_watch(std::int64_t id);
  /// Answers the client's request for progress once all watches have caught up.
  void ask_progress();

 private:
  struct watch {
    kv::watch_id id;
    revision starts; ///< 0: at the current revision
    reservation memory;
    reservation counted; ///< among the watches of its client
    bool progress_notify = false;
    bool fragment = false;
    bool quiet = true; ///< nothing was sent since the last progress notification
  };

  // response_stream
  void leave_group() override;
  void resume() override;
  // kv::watch_sink
  [[nodiscard]] bool has_room(std::uint64_t tag, std::size_t bytes) override;
  [[nodiscard]] bool has_room_for_part(std::uint64_t tag, std::size_t bytes) override;
  void deliver(const kv::delivery& d, std::span<const std::uint64_t> tags) override;
  void cancelled(std::uint64_t tag, revision floor) override;
  [[nodiscard]] std::string_view name() const override { return outbox().session().client; }
  // node::watch_client
  void time_came(coro::time_point now) override;
  void leader_lost() override;
  void state_lost() override;
  void rights_lost() override;

  /// The fields of a WatchResponse.
  struct notice {
    std::uint64_t revision = 0; ///< in the header
    std::int64_t id = 0;
    bool created = false;
    bool canceled = false;
    std::uint64_t compact_revision = 0;
    std::string_view reason{};
    bool fragment = false;
    std::span<const std::byte> events{};
  };
  void respond(const notice& n);
  void refuse(std::string_view reason);
  [[nodiscard]] kv::result<void> allows(std::string_view key, std::string_view range_end);
  void end_watch(std::int64_t id, const std::string& reason);
  [[nodiscard]] std::int64_t name_for(std::int64_t asked);
  /// False: so many bytes of events must wait.
  [[nodiscard]] bool try_promise(std::int64_t id, std::size_t bytes, bool in_parts);
  void deliver_to(std::int64_t id, watch& w, const kv::delivery& d, std::span<const std::byte> events);
  [[nodiscard]] bool join(std::span<const std::byte> events, revision of);
  void drop_joined();
  void end_turn();
  [[nodiscard]] std::vector<std::int64_t> sorted_ids() const;

  void cancel_too_large();

  void answer_progress(coro::time_point now);
  void send_progress(coro::time_point now);
  void wake_again();
  [[nodiscard]] coro::duration interval();
  [[nodiscard]] std::uint64_t current() const;

  const options options_;
  event_encoder& encoder_;
  message_writer writer_;
  absl::flat_hash_map<std::int64_t, watch> watches_;
  std::optional<kv::identity> who_; ///< the stream outlives its token, but not its user or the password
  std::int64_t next_id_ = 0;
  response_turn turn_;
  wire::byte_buffer joined_{0};   ///< events that are being joined for the current watch
  std::optional<revision> large_; ///< a revision with too many events for the current watch, which must be cancelled
  reservation joined_memory_;
  bool progress_asked_ = false;
  std::optional<std::int64_t> unnotified_; ///< the first watch whose progress notification had to wait
  coro::time_point ask_again_ = coro::time_point::max();
  coro::time_point next_progress_ = coro::time_point::max();
};

} // namespace quorumd::api::etcd
