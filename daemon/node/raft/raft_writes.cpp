#include "daemon/node/raft/raft_writes.hpp"

#include <optional>
#include <string>

namespace quorumd::node {

raft_writes::raft_writes(const raft_context& c, feature_levels& levels)
    : context_(c)
    , levels_(levels)
    , replies_(c.outside.transport, c.core, c.machine.queues())
    , forwards_({.group = c.options.raft.group,
                 .loop = c.loop,
                 .transport = c.outside.transport,
                 .sinks = c.sinks,
                 .failures = c.failures,
                 .stages = c.stages},
                c.first_id(), c.options.answers_held_max)
    , path_({.loop = c.loop,
             .core = c.core,
             .soft = c.soft,
             .wal = c.outside.wal,
             .transport = c.outside.transport,
             .state = c.machine.queues(),
             .pending = c.machine.pending(),
             .forwards = forwards_,
             .sinks = c.sinks,
             .failures = c.failures,
             .stages = c.stages},
            c.options, c.options.raft.uncommitted_bytes_max) {
  c.queues.set(waits_for::leader, forwards_);
  c.queues.set(waits_for::proposal, path_);
}

/// A leader answers questions about leases itself, and enables the features that a write needs before it takes it.
void raft_writes::propose() {
  path_.begin_turn();
  while (const write_request* r = path_.next()) {
    const bool leads = context_.leads();
    if (leads && r->question) {
      context_.machine.answer_question(path_.remove());
    } else if (leads && context_.state.store().level() < r->level) {
      const std::string why = levels_.raise(r->level, context_.clock.ticks());
      if (why.empty())
        path_.hold(); // until the level is applied
      else
        refuse_next(why);
    } else if (!leads && r->level != 0 && !levels_.leader_supports(r->level)) {
      refuse_next(levels_.why_not_at_leader(r->level));
    } else {
      path_.take();
    }
  }
  path_.propose();
}

void raft_writes::retry() {
  path_.retry();
  context_.machine.retry_reads();
  if (path_.size() != 0) context_.wake.set();
}

void raft_writes::stop_leading(coro::duration passes_on_for) {
  passes_on_until_ = context_.loop.now() + passes_on_for;
  path_.stop_leading();
}

void raft_writes::take(node_id from, wire::forward_request m) {
  const reply_to to = replies_.answer_to(from, m.id);
  const bool is_ours = m.group == context_.options.raft.group;
  auto r = is_ours ? forwarded_write(std::move(m), to, context_.loop.now()) : std::nullopt;
  if (!r) return context_.sinks.failed(to, request_errc::invalid);
  // Writes that were on their way during a hand-over go on to the next leader. Later, the member may ask another one.
  if (!context_.leads() && !passes_on()) return context_.sinks.failed(to, request_errc::not_leader);
  context_.machine.admit(std::move(*r));
}

void raft_writes::take(node_id from, wire::forward_reply m) {
  context_.core.learn_commit(m.applied, m.applied_term);
  replies_.leader_applied(m.applied, m.applied_term);
  if (m.error == request_errc::invalid && m.text.empty()) { // this node found it valid before it forwarded it
    m.error = request_errc::refused;
    m.text = context_.peers[from].name + " runs a version that does not know this request: upgrade it first";
  }
  forwards_.answered(from, std::move(m), context_.machine.queues());
}

} // namespace quorumd::node
