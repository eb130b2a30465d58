#pragma once

#include "daemon/replication/mirror/grpc_line.hpp"
#include "daemon/replication/mirror/mirror.hpp"

#include "rpc.pb.h"

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::mirror {

namespace pb = etcdserverpb;

/// The work under way is void, and the mirror must read the mark again.
struct start_over {
  bool lacks_history = false; ///< the source cannot tell the changes since the mark
  bool must_verify = false;   ///< the copy may not be what its mark says
  bool is_too_large = false;  ///< the next event exceeds side::message_bytes_max
};

/// Calls `read`. False: the cluster has compacted the revision that it reads.
template <class Read>
[[nodiscard]] bool unless_compacted(Read read) {
  try {
    read();
    return true;
  } catch (const start_over& why) {
    if (!why.lacks_history) throw;
    return false;
  }
}

/// The copy is not what the mirror made of it. Only --overwrite may replace it.
struct objection {
  std::string why;
};

template <class Answer>
struct outcome {
  grpc_status status;
  Answer answer{};
};

[[nodiscard]] inline bool mentions(const grpc_status& s, std::string_view part) {
  return s.text.contains(part);
}
[[nodiscard]] inline bool is_denied(const grpc_status& s) {
  return s.code == grpc_code::permission_denied || mentions(s, "permission denied");
}
/// For a call whose own arguments are valid: the log-in has failed, or the user lacks the right.
[[nodiscard]] inline bool refuses_user(const grpc_status& s) {
  return is_denied(s) || s.code == grpc_code::unauthenticated || s.code == grpc_code::invalid_argument;
}
[[nodiscard]] inline bool is_too_large(const grpc_status& s) {
  return mentions(s, "too large") || mentions(s, "larger than max");
}

/// Which cluster a server belongs to. quorumd in etcd's place may have etcd's id.
struct cluster_identity {
  std::uint64_t id = 0;
  bool is_quorumd = false;
  bool operator==(const cluster_identity&) const = default;
};
/// The request must have asked for quorumd's history.
[[nodiscard]] inline cluster_identity identity_in(const pb::StatusResponse& r) {
  return {r.header().cluster_id(), r.has_quorumd_history()};
}

/// No endpoint leads to the expected cluster any more, as after its restore from a backup.
struct replaced_cluster : failure {
  using failure::failure;
};

class remote;

/// Asks for etcd's status. quorumd also says whether the point is in its past. Nothing: the user may not ask. The
/// member answers from its own state, so make a linearizable read first.
[[nodiscard]] std::optional<pb::StatusResponse> status_of(remote& cluster, kv::history_point point);

/// Calls a cluster. After the first answer it repeats calls for ever, through lost leaders, endpoints and tokens. So
/// every call must be safe to repeat.
class remote {
 public:
  explicit remote(const side& s)
      : side_(s) {}

  /// From now on, each new connection must first show that it leads to this cluster, because an address may move.
  /// Others count as down. If every endpoint leads elsewhere, a call throws replaced_cluster.
  void expect(cluster_identity only) { expected_ = only; }
  /// The next call accepts any cluster.
  void forget_cluster();

  /// The highest figures in the cluster's answers.
  struct progress {
    std::int64_t revision = 0;
    std::uint64_t term = 0;
    coro::time_point answered{};
  };
  [[nodiscard]] progress shown() const { return shown_; }
  /// A call that had to be repeated runs this before it returns, with the progress until then. shown() begins anew. The
  /// function may throw, and make calls, which do not run it again.
  void after_interruption(std::function<void(progress)> f) { after_interruption_ = std::move(f); }
  /// A call runs this before each repetition. The function may throw, which ends the call.
  void before_repetition(std::function<void()> f) { before_repetition_ = std::move(f); }

  /// Returns only outcomes that another attempt would not change.
  [[nodiscard]] grpc_status attempt(const char* method, const google::protobuf::MessageLite& request,
                                    google::protobuf::MessageLite& answer);
  /// Like attempt(), but it does not wait for the end of a CORRUPT alarm. It returns that refusal, as data_loss.
  [[nodiscard]] grpc_status attempt_despite_alarm(const char* method, const google::protobuf::MessageLite& request,
                                                  google::protobuf::MessageLite& answer);
  /// Like attempt(), for many calls in one round trip. The server may take them in any order.
  [[nodiscard]] std::vector<grpc_reply> attempt_bodies(const char* method, const std::vector<std::string>& bodies);
  template <class Answer, class Request>
  [[nodiscard]] std::vector<outcome<Answer>> attempt_all(const char* method, const std::vector<Request>& requests) {
    std::vector<std::string> bodies;
    for (const Request& r : requests) bodies.push_back(framed(r.SerializeAsString()));
    std::vector<outcome<Answer>> all;
    for (const grpc_reply& reply : attempt_bodies(method, bodies)) {
      outcome<Answer>& one = all.emplace_back();
      one.status = parse(reply, one.answer);
    }
    return all;
  }
  /// Throws unless the call succeeded: start_over for a revision that the cluster lacks, otherwise failure.
  void check(const grpc_status& s, const pb::ResponseHeader& h);
  template <class Answer>
  Answer call(const char* method, const google::protobuf::MessageLite& request) {
    Answer a;
    const grpc_status s = attempt(method, request, a);
    check(s, a.header());
    return a;
  }
  /// Begins a call on a connection of its own, with the endpoint and token that worked last.
  [[nodiscard]] std::unique_ptr<grpc_line> open_stream(const char* method,
                                                       const google::protobuf::MessageLite& request);

  [[nodiscard]] const side& settings() const { return side_; }
  /// Known after the first call.
  [[nodiscard]] std::uint64_t cluster() const { return cluster_; }
  /// How often a call had to be repeated. A cluster cannot be restored from a backup between two calls without that.
  [[nodiscard]] std::uint64_t interruptions() const { return interruptions_; }
  [[nodiscard]] std::string name() const { return coro::to_string(endpoint()); }

 private:
  [[nodiscard]] const coro::endpoint& endpoint() const { return side_.endpoints[turn_ % side_.endpoints.size()]; }
  [[nodiscard]] std::unique_ptr<grpc_line> dial() const;
  [[nodiscard]] grpc_status connect();
  [[nodiscard]] std::vector<grpc_reply> insist(const char* method, const std::vector<std::string>& bodies);
  [[nodiscard]] grpc_status log_in();
  /// The answer: whether the server belongs to the expected cluster.
  [[nodiscard]] outcome<bool> ask_identity(grpc_line& line, const std::string& token) const;
  [[nodiscard]] std::vector<grpc_reply> exchange(const char* method, std::vector<std::string> bodies);
  [[nodiscard]] static grpc_status parse(const grpc_reply& reply, google::protobuf::MessageLite& answer);
  [[nodiscard]] bool may_pass(const grpc_status& s) const;

  const side& side_;
  std::size_t turn_ = 0;
  std::unique_ptr<grpc_line> line_;
  std::string token_;
  coro::duration patience_ = side_.timeout;
  /// A timeout can void the work under way. Its next attempt would otherwise meet the same timeout, for ever.
  struct {
    coro::duration patience{};
    coro::time_point until{};
  } slow_answer_;
  std::uint64_t cluster_ = 0;
  progress shown_;
  std::function<void(progress)> after_interruption_;
  std::function<void()> before_repetition_;
  bool is_after_interruption_ = false; ///< that function runs
  bool outwaits_alarm_ = true;
  std::optional<cluster_identity> expected_;
  std::set<std::size_t> strangers_;                            ///< the endpoints whose last connection led elsewhere
  std::optional<std::pair<std::size_t, grpc_status>> refusal_; ///< the turn and status of a refused log-in
  std::uint64_t interruptions_ = 0;
};

} // namespace quorumd::mirror
