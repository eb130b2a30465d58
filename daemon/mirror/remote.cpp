#include "daemon/mirror/remote.hpp"

#include <algorithm>
#include <thread>

namespace quorumd::mirror {

using google::protobuf::MessageLite;

std::unique_ptr<grpc_line> remote::dial() const {
  return std::make_unique<grpc_line>(side_.loop, side_.network, endpoint(), side_.tls, side_.timeout);
}

std::unique_ptr<grpc_line> remote::open_stream(const char* method, const MessageLite& request) {
  auto line = dial();
  line->begin(std::string("/etcdserverpb.") + method, request.SerializeAsString(), token_);
  return line;
}

grpc_status remote::exchange(const char* method, const MessageLite& request, MessageLite& answer) {
  line_->begin(std::string("/etcdserverpb.") + method, request.SerializeAsString(), token_);
  const auto message = line_->next(patience_);
  if (message) (void)line_->next(patience_); // waits for the status
  const auto s = line_->outcome();
  if (!s) {
    patience_ = std::min(patience_ + side_.timeout / 2, 12 * side_.timeout); // the server may need that long
    return {grpc_code::unavailable, "it did not answer in time"};
  }
  if (s->code == grpc_code::ok && !(message && answer.ParseFromString(*message)))
    return {grpc_code::data_loss, "its answer is not etcd's"};
  return *s;
}

grpc_status remote::connect() {
  line_ = dial();
  token_ = side_.token;
  if (side_.user.empty()) return {};
  pb::AuthenticateRequest request;
  request.set_name(side_.user);
  request.set_password(side_.password);
  pb::AuthenticateResponse answer;
  const grpc_status s = exchange("Auth/Authenticate", request, answer);
  token_ = answer.token();
  return mentions(s, "is not enabled") ? grpc_status() : s;
}

bool remote::may_pass(const grpc_status& s) const {
  using enum grpc_code;
  if (s.code == unauthenticated || mentions(s, "auth store is old") || mentions(s, "user name is empty"))
    return !side_.user.empty();
  return s.code == unavailable || s.code == deadline_exceeded || s.code == canceled || s.code == unknown ||
         s.code == internal || mentions(s, "too many requests") || mentions(s, "corrupt cluster") ||
         mentions(s, "for learner");
}

grpc_status remote::attempt(const char* method, const MessageLite& request, MessageLite& answer) {
  const coro::time_point began = side_.loop.now();
  patience_ = side_.timeout;
  for (std::size_t failed = 0;; ++turn_) {
    grpc_status s = line_ ? grpc_status() : connect();
    if (s.code == grpc_code::ok) s = exchange(method, request, answer);
    if (s.code == grpc_code::ok) {
      if (failed != 0 && cluster_ != 0) side_.tell(name() + " answers");
      return s;
    }
    line_.reset();
    const bool unreachable =
        ++failed >= side_.endpoints.size() && cluster_ == 0 && side_.loop.now() - began >= side_.timeout;
    if (unreachable || !may_pass(s)) return s;
    if (failed == 1 && cluster_ != 0) side_.tell(name() + ": " + s.text + ". Trying until an endpoint answers");
    std::this_thread::sleep_for(
        std::chrono::milliseconds(std::min<std::size_t>(20 * failed, 500))); // not a loop's thread
  }
}

void remote::check(const grpc_status& s, const pb::ResponseHeader& h) {
  if (mentions(s, "has been compacted")) throw start_over{.lacks_history = true};
  if (s.code != grpc_code::ok) throw failure(name() + ": " + s.text);
  if (cluster_ == 0) cluster_ = h.cluster_id();
  if (h.cluster_id() != cluster_)
    throw failure(name() + " belongs to another cluster than before. Check the endpoints");
}

} // namespace quorumd::mirror
