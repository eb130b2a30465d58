#include "daemon/replication/mirror/remote.hpp"

#include <absl/cleanup/cleanup.h>

#include <algorithm>
#include <format>
#include <numeric>
#include <utility>

namespace quorumd::mirror {

using google::protobuf::MessageLite;

constexpr std::size_t reasons_told_max = 8;
/// A slow answer lengthens the timeout for ten times its own duration.
constexpr int slow_answer_lasts = 10;
constexpr const char* belongs_to_another = " belongs to another cluster than before. Check the endpoints";

std::unique_ptr<grpc_line> remote::dial() const {
  return std::make_unique<grpc_line>(side_, endpoint());
}

std::unique_ptr<grpc_line> remote::open_stream(const char* method, const MessageLite& request) {
  auto line = dial();
  if (expected_) {
    if (const auto [s, is_expected] = ask_identity(*line, token_); !is_expected && !is_denied(s)) {
      line_.reset(); // the next call finds an endpoint that still leads to the cluster
      ++interruptions_;
      throw start_over{};
    }
  }
  line->begin(std::string("/etcdserverpb.") + method, framed(request.SerializeAsString()), token_);
  return line;
}

std::vector<grpc_reply> remote::exchange(const char* method, std::vector<std::string> bodies) {
  const coro::time_point began = side_.loop.now();
  auto replies = line_->exchange(std::string("/etcdserverpb.") + method, std::move(bodies), token_, patience_);
  if (!std::ranges::all_of(replies, &std::optional<grpc_reply>::has_value))
    patience_ = std::min(patience_ + side_.timeout / 2, 12 * side_.timeout); // the server may need that long
  else if (const coro::duration took = side_.loop.now() - began; took > side_.timeout)
    slow_answer_ = {.patience = std::min(patience_, 2 * took), .until = side_.loop.now() + slow_answer_lasts * took};
  std::vector<grpc_reply> all;
  for (auto& r : replies)
    all.push_back(std::move(r).value_or(grpc_reply{{grpc_code::unavailable, "it did not answer in time"}}));
  return all;
}

grpc_status remote::parse(const grpc_reply& reply, MessageLite& answer) {
  if (reply.status.code == grpc_code::ok && (reply.messages.empty() || !answer.ParseFromString(reply.messages[0])))
    return {grpc_code::data_loss, "its answer is not etcd's"};
  return reply.status;
}

outcome<bool> remote::ask_identity(grpc_line& line, const std::string& token) const {
  pb::StatusRequest request;
  request.mutable_quorumd_history();
  const auto reply =
      line.exchange("/etcdserverpb.Maintenance/Status", {framed(request.SerializeAsString())}, token, patience_)
          .front();
  if (!reply) return {{grpc_code::unavailable, "it did not answer in time"}};
  pb::StatusResponse answer;
  const grpc_status s = parse(*reply, answer);
  return {s, s.code == grpc_code::ok && identity_in(answer) == expected_};
}

/// A stranger that tells its id without a log-in does not get the password.
grpc_status remote::connect() {
  line_ = dial();
  if (!expected_) return log_in();
  const std::size_t at = turn_ % side_.endpoints.size();
  strangers_.erase(at);
  auto [s, is_expected] = ask_identity(*line_, {});
  const bool needs_user = refuses_user(s);
  if (is_expected || needs_user) s = log_in();
  if (needs_user && s.code == grpc_code::ok) {
    const outcome<bool> again = ask_identity(*line_, token_);
    if (is_denied(again.status)) return {}; // such a user can only read keys, and those answers name their cluster
    s = again.status;
    is_expected = again.answer;
  }
  if (!is_expected && refuses_user(s)) { // it may be a stranger, so the other endpoints get their turn
    refusal_ = {turn_, s};
    return {grpc_code::unavailable, s.text};
  }
  if (is_expected || s.code != grpc_code::ok) return s;
  strangers_.insert(at);
  if (strangers_.size() < side_.endpoints.size()) return {grpc_code::unavailable, "it belongs to another cluster"};
  strangers_.clear();
  line_.reset();
  throw replaced_cluster(name() + belongs_to_another);
}

void remote::forget_cluster() {
  expected_.reset();
  cluster_ = 0;
  line_.reset();
  ++interruptions_;
}

grpc_status remote::log_in() {
  token_ = side_.token ? side_.token() : std::string();
  if (side_.user.empty()) return {};
  pb::AuthenticateRequest request;
  request.set_name(side_.user);
  request.set_password(side_.password);
  pb::AuthenticateResponse answer;
  const grpc_status s = parse(exchange("Auth/Authenticate", {framed(request.SerializeAsString())}).front(), answer);
  token_ = answer.token();
  return mentions(s, "is not enabled") ? grpc_status() : s;
}

bool remote::may_pass(const grpc_status& s) const {
  using enum grpc_code;
  if (s.code == ok) return false;
  if (s.code == unauthenticated || mentions(s, "auth store is old") || mentions(s, "user name is empty"))
    return !side_.user.empty() || (side_.token && side_.token() != token_);
  return s.code == unavailable || s.code == deadline_exceeded || s.code == canceled || s.code == unknown ||
         s.code == internal || mentions(s, "too many requests") ||
         (outwaits_alarm_ && mentions(s, "corrupt cluster")) || mentions(s, "for learner");
}

grpc_status remote::attempt(const char* method, const MessageLite& request, MessageLite& answer) {
  return parse(attempt_bodies(method, {framed(request.SerializeAsString())}).front(), answer);
}

grpc_status remote::attempt_despite_alarm(const char* method, const MessageLite& request, MessageLite& answer) {
  outwaits_alarm_ = false;
  const absl::Cleanup ends = [this] { outwaits_alarm_ = true; };
  return attempt(method, request, answer);
}

std::vector<grpc_reply> remote::attempt_bodies(const char* method, const std::vector<std::string>& bodies) {
  const std::uint64_t interruptions = interruptions_;
  std::vector<grpc_reply> replies = insist(method, bodies);
  if (interruptions_ == interruptions || !after_interruption_ || is_after_interruption_) return replies;
  is_after_interruption_ = true;
  const absl::Cleanup ends = [this] { is_after_interruption_ = false; };
  after_interruption_(std::exchange(shown_, {}));
  return replies;
}

std::vector<grpc_reply> remote::insist(const char* method, const std::vector<std::string>& bodies) {
  const coro::time_point began = side_.loop.now();
  patience_ = began < slow_answer_.until ? slow_answer_.patience : side_.timeout;
  std::vector<grpc_reply> replies(bodies.size());
  std::vector<std::size_t> open(bodies.size());
  std::iota(open.begin(), open.end(), 0);
  std::set<std::string> told;
  refusal_.reset();
  for (std::size_t failed = 0; !open.empty(); ++turn_) {
    const grpc_status connected = line_ ? grpc_status() : connect();
    std::vector<grpc_reply> latest(open.size(), grpc_reply{connected});
    if (connected.code == grpc_code::ok) {
      std::vector<std::string> sent;
      for (const std::size_t n : open) sent.push_back(bodies[n]);
      latest = exchange(method, std::move(sent));
    }
    for (std::size_t n = 0; n != open.size(); ++n) replies[open[n]] = std::move(latest[n]);
    std::erase_if(open, [&](std::size_t n) { return !may_pass(replies[n].status); });
    if (!open.empty() || connected.code != grpc_code::ok || line_->is_broken()) line_.reset();
    if (open.empty()) {
      if (failed != 0 && cluster_ != 0 && line_) side_.tell(std::format("{} answers", name()));
      break;
    }
    const grpc_status& s = replies[open.front()].status;
    if (s.code != grpc_code::unauthenticated) ++interruptions_; // tokens expire every few minutes
    const bool has_waited = cluster_ == 0 && side_.loop.now() - began >= side_.timeout;
    const bool gives_up = ++failed >= side_.endpoints.size() && (has_waited || side_.gives_up);
    if (refusal_ && (gives_up || failed > side_.endpoints.size())) {
      turn_ = refusal_->first;
      for (const std::size_t n : open) replies[n].status = refusal_->second;
      break;
    }
    if (gives_up) break;
    if (cluster_ != 0 && !side_.gives_up && told.size() < reasons_told_max && told.insert(s.text).second)
      side_.tell(std::format("{}: {}. Trying until an endpoint answers", name(), s.text));
    side_.thread.sleep(std::chrono::milliseconds(std::min<std::size_t>(20 * failed, 500)));
    if (before_repetition_) before_repetition_();
  }
  return replies;
}

void remote::check(const grpc_status& s, const pb::ResponseHeader& h) {
  if (mentions(s, "has been compacted")) throw start_over{.lacks_history = true};
  if (mentions(s, "future revision")) throw start_over{.must_verify = true}; // the cluster was restored
  if (s.code != grpc_code::ok) throw failure(std::format("{}: {}", name(), s.text));
  if (cluster_ == 0) cluster_ = h.cluster_id();
  if (h.cluster_id() != cluster_) throw failure(name() + belongs_to_another);
  shown_ = {std::max(shown_.revision, h.revision()), std::max(shown_.term, h.raft_term()), side_.loop.now()};
}

std::optional<pb::StatusResponse> status_of(remote& cluster, kv::history_point point) {
  pb::StatusRequest request;
  request.mutable_quorumd_history()->set_timeline(point.timeline.value());
  request.mutable_quorumd_history()->set_revision(point.at.value());
  pb::StatusResponse answer;
  const grpc_status s = cluster.attempt("Maintenance/Status", request, answer);
  if (is_denied(s)) return std::nullopt;
  cluster.check(s, answer.header());
  return answer;
}

} // namespace quorumd::mirror
