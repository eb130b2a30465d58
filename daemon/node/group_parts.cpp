#include "daemon/node/group_parts.hpp"

#include "daemon/node/state/audit_events.hpp"

#include <utility>

namespace quorumd::node {
namespace {
constexpr std::uint64_t goodbye_timeouts = 2; // election timeouts for a removed member to learn of its removal

/// A late answer to this node's earlier life must name none of the requests of this one.
std::uint64_t first_id(const wire::local_identity& self) {
  return self.boot.value() >> 1 | 1;
}
} // namespace

group_parts::group_parts(const group_options& o, const group_seams& s, coro::event& wake,
                         const raft::initial_state& recovered, applier::state first,
                         std::function<void(const std::string&)> judged,
                         std::function<void(std::function<void()>)> later)
    : core(o.raft, recovered)
    , soft(core.soft())
    , corrupt(o.corrupt)
    , leader(o.tick * o.raft.election_ticks)
    , tasks(s.loop)
    , fatal(s.fatal)
    , proposer(core, state)
    , view(core, o.raft.joined_at)
    , stages(s.loop)
    , timing(o.timing, o.raft,
             {.loop = s.loop, .core = core, .transport = s.transport, .peers = peers, .observer = s.observer})
    , failures(sinks, stages.metrics().writes_failed)
    , pending([this](const pending_table::record& r, request_errc why) { failures.fail(r.to, why); })
    , state(std::move(first), o.raft.witness, pending, sinks, s.observer, o.watches)
    , ready({.self = o.self.id,
             .data = o.self.incarnation,
             .recovered = recovered.commit,
             .joined = bool(o.raft.joined_at)},
            state)
    , watches(state.watches())
    , quota(state, s.observer)
    , replies(s.transport, core, state)
    , forwards({.group = o.raft.group,
                .loop = s.loop,
                .transport = s.transport,
                .sinks = sinks,
                .failures = failures,
                .stages = stages},
               first_id(o.self), o.answers_held_max)
    , writes({.loop = s.loop,
              .core = core,
              .soft = soft,
              .wal = s.wal,
              .transport = s.transport,
              .state = state,
              .quota = quota,
              .pending = pending,
              .forwards = forwards,
              .sinks = sinks,
              .failures = failures,
              .stages = stages},
             o, o.raft.uncommitted_bytes_max)
    , accounts(o.passwords, s.passwords,
               {.loop = s.loop,
                .state = state,
                .ready = ready,
                .soft = soft,
                .observer = s.observer,
                .sinks = sinks,
                .stages = stages,
                .wake = wake,
                .is_current = [this] { return levels.is_known(); },
                .is_closed = [this] { return door.is_closed(); },
                .read = [this](read_request r) { door.admit(std::move(r)); },
                .write = [this](write_request r) { door.admit(std::move(r)); },
                .later = std::move(later)})
    , leases({.loop = s.loop, .log = proposer, .sinks = sinks, .stages = stages, .wake = wake}, o.leases, o.tick)
    , reads({.loop = s.loop,
             .state = state,
             .accounts = accounts,
             .leases = leases,
             .sinks = sinks,
             .stages = stages,
             .wake = wake},
            recovered.commit, o.slice_cost, o.pins)
    , incarnations(
          {.self = o.self, .core = core, .state = state, .peers = peers, .log = proposer, .observer = s.observer})
    , admin({.loop = s.loop,
             .self = o.self,
             .core = core,
             .state = state,
             .peers = peers,
             .id_of = o.id_of,
             .wake = wake,
             .incarnations = incarnations,
             .bytes_after = [&wal = s.wal, group = o.raft.group](log_index i) { return wal.logged_since(group, i); }})
    , tracker({.joined_at = o.raft.joined_at,
               .recovered = recovered.commit,
               .goodbye_ticks = goodbye_timeouts * o.raft.election_ticks},
              {.self = o.self,
               .core = core,
               .soft = soft,
               .state = state,
               .admin = admin,
               .peers = peers,
               .observer = s.observer,
               .fatal = fatal,
               .refuse = s.refuse,
               .changed = s.members_changed})
    , relay(o.raft.group, s.transport, first_id(o.self))
    , successor({.clock = s.loop.timers().the_clock(),
                 .group = o.raft.group,
                 .self = o.raft.self,
                 .core = core,
                 .admin = admin,
                 .peers = peers,
                 .wal = s.wal,
                 .transport = s.transport,
                 .observer = s.observer,
                 .wake = wake,
                 .corrupt = corrupt})
    , status(o.self, o.raft.group, core, state, ready, s.wal, s.transport, admin, timing)
    , consistency(o.consistency, {.name = o.self.name, .status = status, .judged = std::move(judged)})
    , door({.loop = s.loop,
            .rights = accounts.gate(),
            .writes = writes,
            .reads = reads,
            .members = tracker,
            .corrupt = corrupt,
            .failures = failures,
            .sinks = sinks,
            .stages = stages,
            .wake = wake},
           o.raft.witness)
    , snapshots(o.snapshots, {.place = s.snapshots,
                              .loop = s.loop,
                              .worker = s.snapshot_worker,
                              .tasks = tasks,
                              .consensus = view,
                              .state = state,
                              .wal = s.wal,
                              .transport = s.transport,
                              .observer = s.observer,
                              .fatal = fatal,
                              .wake = wake,
                              .peers = peers,
                              .witnesses = tracker.witnesses(),
                              .corrupt = corrupt,
                              .transfers = o.transfers,
                              .store = o.store,
                              .slices = stages.metrics().snapshot_slice,
                              .sent = stages.metrics().snapshots_sent,
                              .witness = o.raft.witness})
    , log({.group = o.raft.group,
           .loop = s.loop,
           .wal = s.wal,
           .core = core,
           .transport = s.transport,
           .witnesses = tracker.witnesses(),
           .stages = stages,
           .pace = snapshots.pace(),
           .wake = wake,
           .tasks = tasks,
           .fatal = fatal})
    , lender(s.wal, s.transport, tasks)
    , levels({.self = o.raft.self,
              .core = core,
              .soft = soft,
              .state = state,
              .members = admin,
              .peers = peers,
              .log = proposer})
    , settings(o.initial, state, levels, proposer, s.observer, o.enforces_settings)
    , sessions(state, proposer, o.time_interval)
    , history(s.loop, state, proposer) {
  leases.attach(state.store());
  state.audit_after(recovered.commit);
  state.commit_saved(recovered.commit);
  (void)ready.look();
  accounts.applied();
  state.on_lost_rights([this] { watches.rights_lost(); });
  status.set_corrupt(corrupt);
  admin.begin(recovered.configurations, o.introduced);
}

group_parts::~group_parts() {
  reads.detach();
}

void group_parts::change_members(const client::member_change& c, const credentials_ref& by, coro::time_point deadline,
                                 member_admin::receiver done) {
  // The leader decides. Other members change nothing, and their answer says so.
  if (soft.role != raft::role::leader) return admin.change(c, deadline, std::move(done));
  accounts.gate().judge({.by = by, .what = kv::errand::change_cluster, .deadline = deadline},
                        [this, c, by, deadline, done = std::move(done)](const verdict& v) {
                          if (v) return admin.change(c, deadline, with_audit(by, audit_of(c), done));
                          if (!v.refusal)
                            return done({.error = v.undecided, .text = describe(v.undecided), .reply = {}});
                          done({.error = request_errc::denied, .text = v.refusal->message(), .reply = {}});
                        });
}

member_admin::receiver group_parts::with_audit(const credentials_ref& by, audit_record r, member_admin::receiver done) {
  return [this, by, r = std::move(r), done = std::move(done)](const member_answer& a) mutable {
    if (a.error != request_errc::none) r.error = a.text.empty() ? std::string(describe(a.error)) : a.text;
    if (a.error != request_errc::not_leader) accounts.guard().audit(by, r);
    done(a);
  };
}

} // namespace quorumd::node
