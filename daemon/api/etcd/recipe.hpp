#pragma once

#include "coro/event.hpp"
#include "coro/task.hpp"
#include "daemon/api/etcd/carrier.hpp"
#include "daemon/api/etcd/event_encoder.hpp"
#include "daemon/api/etcd/grpc_status.hpp"
#include "daemon/api/etcd/methods.hpp"
#include "daemon/api/etcd/staging.hpp"
#include "daemon/api/etcd/watch_stream.hpp"
#include "daemon/api/service.hpp"
#include "daemon/client/queue_place.hpp"

#include <cstdint>
#include <deque>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace google::protobuf {
class MessageLite;
}
namespace etcdserverpb {
class RangeResponse;
class ResponseHeader;
class SnapshotRequest;
class TxnResponse;
} // namespace etcdserverpb
namespace grpc::health::v1 {
class HealthCheckRequest;
}
namespace v3electionpb {
class CampaignRequest;
class LeaderKey;
class LeaderRequest;
class ProclaimRequest;
class ResignRequest;
} // namespace v3electionpb
namespace v3lockpb {
class LockRequest;
class UnlockRequest;
} // namespace v3lockpb

namespace quorumd::api::etcd {

/// A call that takes several steps: etcd's Lock, Election and Snapshot, and gRPC's Health.Watch. Each step is a request
/// as etcd's own clients send it. client::queue_place has the rules of locks and elections. Belongs to the connection's
/// loop.
class recipe {
 public:
  struct parts {
    service& asks;
    carrier& by;
    event_encoder& events;
    std::int32_t id = 0;         ///< the call's id
    node::credentials_ref who{}; ///< the caller, for each of its steps
  };
  recipe(const parts& p, coro::time_point deadline);

  /// The memory that a call takes while it runs. The name is in its key and in its requests.
  [[nodiscard]] static std::size_t bytes_of(std::size_t message_bytes);
  /// Runs the call until it is answered or given up. Then returns the place that the caller took with
  /// service::take_lasting_place(), with bytes_of() bytes.
  [[nodiscard]] static coro::task<void> run(std::shared_ptr<recipe> self, method what, std::string message);
  /// Takes an answer to a step.
  void take(const staged& s);
  /// The current step was refused.
  void refused(const grpc_status& s);
  void fail(const grpc_status& s);
  /// The client has given up. The call deletes its key.
  void cancel();
  /// Checks deadline and lease regularly.
  void look(coro::time_point now);

 private:
  // write() and read() begin a step. answered() waits for its answer, and returns false if the call has failed.
  void write(const kv::command& c);
  void read(const kv::range_request& r);
  [[nodiscard]] coro::task<bool> answered();
  template <class Message>
  [[nodiscard]] bool parse(Message& m);

  [[nodiscard]] coro::task<void> serve(method what, std::string message);
  [[nodiscard]] coro::task<void> lock(const v3lockpb::LockRequest& r);
  [[nodiscard]] coro::task<void> unlock(const v3lockpb::UnlockRequest& r);
  [[nodiscard]] coro::task<void> campaign(const v3electionpb::CampaignRequest& r);
  [[nodiscard]] coro::task<void> proclaim(const v3electionpb::ProclaimRequest& r);
  [[nodiscard]] coro::task<void> resign(const v3electionpb::ResignRequest& r);
  [[nodiscard]] coro::task<void> leader(const v3electionpb::LeaderRequest& r);
  [[nodiscard]] coro::task<void> observe(const v3electionpb::LeaderRequest& r);

  [[nodiscard]] coro::task<void> watch_health(const grpc::health::v1::HealthCheckRequest& r);
  void say_health(int status);
  // Snapshot (recipe_snapshot.cpp).
  [[nodiscard]] coro::task<void> copy_snapshot(const etcdserverpb::SnapshotRequest& r);
  [[nodiscard]] coro::task<bool> ask_snapshot(client::snapshot_request r);
  [[nodiscard]] coro::task<bool> pause(coro::duration so_long);
  [[nodiscard]] coro::task<bool> say_blob(std::string_view bytes, std::uint64_t remaining);

  [[nodiscard]] coro::task<bool> have_lease(std::int64_t asked);
  [[nodiscard]] coro::task<bool> stand(std::string name, std::string value);
  [[nodiscard]] coro::task<bool> wait_for_others(std::string lost);
  [[nodiscard]] coro::task<bool> changed();
  [[nodiscard]] coro::task<bool> renew();
  [[nodiscard]] coro::task<bool> room();
  [[nodiscard]] bool over() const { return cancelled_ || failed_; }
  /// A key or range to watch.
  struct interest {
    std::string_view key;
    std::string_view end{};
    std::int64_t from = 0;
    bool no_put = false;
    bool no_delete = false;
  };
  void watch(std::initializer_list<interest> all);
  void end_watch();
  void say(const google::protobuf::MessageLite& m);
  void finish(const google::protobuf::MessageLite& m);
  void take_back();

  service& service_;
  carrier& carrier_;
  event_encoder& events_;
  const std::int32_t id_;
  const node::credentials_ref who_;
  const coro::time_point deadline_;

  coro::event changed_; ///< any of the following state changed
  std::optional<std::string> answer_;
  std::optional<grpc_status> failed_;
  bool asks_health_ = false; ///< a refused step counts as an empty answer
  bool says_codes_ = false;  ///< a refusal has its own code, and not that of etcd's Lock and Election
  bool cancelled_ = false;
  bool renewal_due_ = false;

  std::shared_ptr<watch_stream> watch_;
  std::int64_t first_id_ = 1; ///< the first watch id of the current stream; earlier ones are stale
  std::int64_t next_id_ = 1;
  std::deque<std::string> changes_; ///< responses of the watch that have events
  bool watch_ended_ = false;        ///< the watch ended by itself, so the keys must be read again

  std::optional<client::queue_place> place_; ///< for a Lock or Campaign
  bool has_key_ = false;                     ///< to be deleted if the call fails
  std::string header_;                       ///< the header of the answer that gave it the name
  lease_id lease_;
  bool own_lease_ = false; ///< the call created the lease itself
  coro::time_point renewed_;
};

} // namespace quorumd::api::etcd
