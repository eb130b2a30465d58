#include "daemon/api/auth/early_writes.hpp"

#include "daemon/node/keyspace/keyspace.hpp"

#include <algorithm>

namespace quorumd::api {
namespace {

void fail_early(node::keyspace& space, const node::reply_to& to, node::request_errc why, const char* text) {
  if (to.sink == nullptr) return;
  to.sink->failed(to, why, text);
  space.flush_later(*to.sink);
}

} // namespace

std::shared_ptr<early_writes> early_writes::for_connection(node::keyspace_host& host,
                                                           std::shared_ptr<const keyspace_pass> pass) {
  if (!pass || !pass->is_provisional()) return nullptr;
  return std::make_shared<early_writes>(host, std::move(pass));
}

void early_writes::submit(std::vector<node::write_request>& writes) {
  under_way_ += writes.size();
  const auto batch = std::make_shared<std::vector<node::write_request>>(std::exchange(writes, {}));
  host_.call([self = shared_from_this(), batch](node::keyspace& space) {
    const bool has_asked = !self->waiting_.empty();
    for (node::write_request& w : *batch) self->waiting_.push_back(std::move(w));
    if (!has_asked) self->ask(space);
  });
}

void early_writes::ask(node::keyspace& space) {
  if (is_confirmed_) return decide(space, node::request_errc::none);
  const node::write_request& first = waiting_.front();
  node::action_request current{.by = node::of_the_member(),
                               .what = kv::action::open_stream,
                               .deadline = std::min(first.deadline, first.leader_by),
                               .to = first.to};
  current.linearizable = pass_->may_be_listed();
  space.accounts().gate().judge(std::move(current), [self = shared_from_this(), &space](const node::verdict& v) {
    self->decide(space, v.undecided);
  });
}

void early_writes::decide(node::keyspace& space, node::request_errc failure) {
  if (failure != node::request_errc::none) { // the other writes have deadlines of their own
    fail_early(space, waiting_.front().to, failure, "");
    waiting_.pop_front();
    --under_way_;
    if (!waiting_.empty()) ask(space);
    return;
  }
  const std::size_t count = waiting_.size();
  std::vector<node::write_request> writes;
  for (node::write_request& w : std::exchange(waiting_, {}))
    if (is_in_its_keyspace(space, *pass_, w.to)) writes.push_back(std::move(w));
  // A witness checks each write, because the cluster may get its first keyspace later.
  is_confirmed_ = writes.size() == count && !space.is_witness();
  host_.submit(writes);
  under_way_ -= count;
}

bool is_in_its_keyspace(node::keyspace& space, const keyspace_pass& pass, const node::reply_to& to) {
  if (pass.has_certificate() && space.accounts().view().is_blind())
    fail_early(space, to, node::request_errc::not_leader,
               "a witness does not know the keyspace of a certificate; ask another member");
  else if (const auto why = pass.misplacement())
    fail_early(space, to, node::request_errc::refused, describe(*why));
  else
    return true;
  return false;
}

} // namespace quorumd::api
