#include "daemon/node/raft/writes/forward_replies.hpp"

#include "tests/daemon/node/node_world.hpp"

namespace quorumd::node::test::forward_replies_test {

// The member that asked holds the answer until it has applied that index.
TEST_CASE("forward_replies: a former leader passes on the new leader's index, not its own") {
  core_world w;
  fake_transport transport;
  forward_replies replies(transport, w.core, w.queues);
  const auto answer = [&] {
    replies.wrote(replies.answer_to(n3, 1), kv::reply{.revision = revision(1), .body = kv::put_reply{}});
    replies.flush();
    return transport.take<wire::forward_reply>().at(0);
  };
  CHECK(answer().applied == w.state.applied());
  replies.leader_applied(log_index(141), term(5));
  replies.leader_applied(log_index(), term()); // an earlier version names none
  const wire::forward_reply passed_on = answer();
  CHECK(passed_on.applied == log_index(141));
  CHECK(passed_on.applied_term == term(5));
}

} // namespace quorumd::node::test::forward_replies_test
