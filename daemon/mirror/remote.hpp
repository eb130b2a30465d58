#pragma once

#include "daemon/mirror/grpc_line.hpp"
#include "daemon/mirror/mirror.hpp"

#include "rpc.pb.h"

#include <memory>
#include <string>

namespace quorumd::mirror {

namespace pb = etcdserverpb;

/// The work under way is void, and the mirror must read the mark again.
struct start_over {
  bool lacks_history = false; ///< the source cannot tell the changes since the mark
};

[[nodiscard]] inline bool mentions(const grpc_status& s, std::string_view part) {
  return s.text.find(part) != std::string::npos;
}
[[nodiscard]] inline bool is_too_large(const grpc_status& s) {
  return mentions(s, "too large") || mentions(s, "larger than max");
}

/// Calls a cluster. After the first answer it repeats calls for ever, through lost leaders, endpoints and tokens. So
/// every call must be safe to repeat.
class remote {
 public:
  explicit remote(const side& s)
      : side_(s) {}

  /// Returns only outcomes that another attempt would not change.
  [[nodiscard]] grpc_status attempt(const char* method, const google::protobuf::MessageLite& request,
                                    google::protobuf::MessageLite& answer);
  /// Throws unless the call succeeded: start_over for a compacted revision, otherwise failure.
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

  /// Known after the first call.
  [[nodiscard]] std::uint64_t cluster() const { return cluster_; }
  [[nodiscard]] std::string name() const { return coro::to_string(endpoint()); }

 private:
  [[nodiscard]] const coro::endpoint& endpoint() const { return side_.endpoints[turn_ % side_.endpoints.size()]; }
  [[nodiscard]] std::unique_ptr<grpc_line> dial() const;
  [[nodiscard]] grpc_status connect();
  [[nodiscard]] grpc_status exchange(const char* method, const google::protobuf::MessageLite& request,
                                     google::protobuf::MessageLite& answer);
  [[nodiscard]] bool may_pass(const grpc_status& s) const;

  const side& side_;
  std::size_t turn_ = 0;
  std::unique_ptr<grpc_line> line_;
  std::string token_;
  coro::duration patience_ = side_.timeout;
  std::uint64_t cluster_ = 0;
};

} // namespace quorumd::mirror
