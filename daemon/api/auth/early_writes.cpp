#include "daemon/api/auth/early_writes.hpp"

#include "daemon/node/keyspace/keyspace.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace quorumd::api {
namespace {

void fail_early(node::keyspace& space, const node::reply_to& to, node::request_errc why, const char* text) {
  to.sink->failed(to, why, text);
  space.flush_later(*to.sink);
}

} // namespace

void early_writes::submit(std::vector<node::write_request>& writes) {
  // Later writes must not pass those that still wait.
  if (is_early_ && is_confirmed_ && under_way_ == 0) is_early_ = false;
  if (!is_early_) return host_.submit(writes);
  under_way_ += writes.size();
  const auto batch = std::make_shared<std::vector<node::write_request>>(std::exchange(writes, {}));
  host_.call([this, batch](node::keyspace& space) { wait(space, *batch); });
}

void early_writes::wait(node::keyspace& space, std::vector<node::write_request>& writes) {
  const bool has_asked = !waiting_.empty();
  for (node::write_request& w : writes) waiting_.push_back(std::move(w));
  if (has_asked) return;
  if (is_confirmed_) return decide(space, node::request_errc::none);
  const node::write_request& first = waiting_.front();
  node::action_request current{.by = node::of_the_member(),
                               .what = kv::action::open_stream,
                               .deadline = std::min(first.deadline, first.leader_by),
                               .to = first.to};
  current.linearizable = !space.is_witness();
  space.accounts().gate().judge(std::move(current),
                                [this, &space](const node::verdict& v) { decide(space, v.undecided); });
}

void early_writes::decide(node::keyspace& space, node::request_errc failure) {
  std::vector<node::write_request> writes = std::exchange(waiting_, {});
  const std::size_t count = writes.size();
  std::erase_if(writes, [&](const node::write_request& w) {
    if (failure == node::request_errc::none) return !is_in_its_keyspace(space, w.to);
    fail_early(space, w.to, failure, "");
    return true;
  });
  if (!writes.empty()) {
    if (!space.is_witness()) { // a witness checks each write, because the cluster may get its first keyspace later
      pass_->member_is_current();
      is_confirmed_ = true;
    }
    host_.submit(writes);
  }
  under_way_ -= count;
}

bool early_writes::is_in_its_keyspace(node::keyspace& space, const node::reply_to& to) const {
  if (pass_ == nullptr) return true;
  if (host_.auth().is_blind())
    fail_early(space, to, node::request_errc::not_leader,
               "a witness does not know the keyspace of a certificate; ask another member");
  else if (pass_->certificate_moved())
    fail_early(space, to, node::request_errc::refused,
               "the client's certificate selects another keyspace; connect again");
  else
    return true;
  return false;
}

} // namespace quorumd::api
