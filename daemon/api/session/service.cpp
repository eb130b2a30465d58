#include "daemon/api/session/service.hpp"

#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/key_ranges.hpp"
#include "daemon/kv/split_answer.hpp"
#include "daemon/kv/validate_command.hpp"
#include "daemon/kv/version.hpp"
#include "daemon/node/keyspace/keyspace.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <format>
#include <string>
#include <utility>

namespace quorumd::api {
namespace {

/// The memory of a request besides its keys and values: its record, and its entries in tables and queues.
constexpr std::size_t request_overhead = 256;
/// Small, because every idle connection keeps one.
constexpr std::size_t chunk_bytes = std::size_t{8} * 1024;

constexpr const char* still_joining = "this member has joined the cluster and is still catching up; ask another one";

std::size_t range_bytes(const client::range_read& r) {
  return r.request.key.size() + r.request.range_end.size() + r.after.size() + 1;
}

node::request_subject subject_of_read(const client::range_read& r) {
  return {"get", r.request.key, r.request.range_end};
}

/// The bytes of a renewal are not counted, so it must carry nothing else.
bool is_renewal(const kv::command& c) {
  const auto* q = std::get_if<kv::lease_question>(&c);
  return q != nullptr && q->what == kv::lease_question::kind::renew && !q->keys && q->after.empty();
}

std::string_view copy_into(std::byte*& at, std::string_view text) {
  if (!text.empty()) std::memcpy(at, text.data(), text.size());
  const std::string_view copy(reinterpret_cast<const char*>(at), text.size());
  at += text.size();
  return copy;
}

/// An id that no other cluster draws, so that a lease can move there. The store would derive one from the index of the
/// entry, which all clusters count alike. `request` distinguishes the requests of one client at one time.
lease_id draw_lease_id(boot_id boot, coro::time_point now, std::string_view client, std::uint64_t request) {
  const auto time = static_cast<std::uint64_t>(now.time_since_epoch().count());
  return lease_id(kv::hash_of(std::array{boot.value(), time, kv::hash_of_text(client), request}) >> 1 | 1);
}

} // namespace

service::service(const session_resources& r, const session_options& o, connection_events& owner, std::string client)
    : session_(r, o, std::move(client), owner)
    , arena_(chunk_bytes) {}

void service::attach(protocol_events& protocol, reply_encoder& encoder) {
  QUORUMD_INVARIANT(session_.protocol == nullptr, "a connection has one protocol");
  session_.protocol = &protocol;
  outbox_.encode_with(encoder);
}

service::time_limits service::limits(std::chrono::milliseconds remaining, std::chrono::milliseconds leader_wait) const {
  if (remaining.count() <= 0) remaining = session_.options.timeout_default;
  remaining = std::min(remaining, session_.options.timeout_max);
  const auto wait = leader_wait.count() > 0 ? std::min(leader_wait, remaining) : remaining;
  return {.deadline = session_.read_at + remaining, .leader_by = session_.read_at + wait};
}

bool service::is_good(std::uint64_t id, const kv::command& c, const kv::session_call& call, const kv::caller& by) {
  const auto refuse = [&](const auto&... why) {
    session_.protocol->refuse(id, why...);
    return false;
  };
  if (kv::is_members_own(c)) return refuse(node::request_errc::invalid, "only members propose this command");
  if (auto numbers = kv::validate(call); !numbers) return refuse(numbers.error());
  if (auto valid = kv::validate(c, {session_.options.request_bytes_max, session_.options.txn_operations_max}); !valid) {
    if (valid.error().code() != kv::errc::request_too_large) return refuse(valid.error());
    return refuse(
        node::request_errc::too_large,
        std::format("the request's keys and values are larger than limits.request_bytes_max, which is {} bytes",
                    session_.options.request_bytes_max));
  }
  if (auto fits = kv::check_encodable(c, call, by); !fits) return refuse(fits.error());
  return rights_.is_within_level(id, &c);
}

void service::write(std::uint64_t id, std::uint32_t slot, time_limits until, const node::credentials_ref& by,
                    const kv::command& c, const kv::session_call& call) {
  // Under a charter, a leader could take a drawn id first. There the members derive it together.
  if (const auto* g = std::get_if<kv::grant_lease>(&c); g != nullptr && !g->id && !session_.node.self().by_charter) {
    const lease_id drawn = draw_lease_id(session_.node.self().boot, session_.loop.now(), session_.client, id);
    return write(id, slot, until, by, kv::grant_lease{.id = drawn, .ttl_s = g->ttl_s}, call);
  }
  const kv::caller who = rights_.named(by);
  if (!is_good(id, c, call, who)) return;
  if (is_renewal(c) ? !admission_.admit_renewal(id) : !admission_.admit(id)) return;
  const auto* t = std::get_if<kv::txn>(&c);
  const bool about_auth = std::holds_alternative<kv::auth_question>(c);
  const bool about_standby = std::holds_alternative<kv::standby_question>(c);
  if ((t != nullptr && kv::only_reads(*t)) || about_auth || about_standby) {
    node::read_request& read = read_transaction(id, slot, until, by, c, call);
    read.about_auth = about_auth;
    read.about_standby = about_standby;
    return;
  }
  proposal command = kv::encode_command(arena_, c, call, who);
  const std::size_t bytes = std::as_const(command).payload().size();
  writes_.push_back({.to = answer(id, slot, bytes, by, node::subject_of(c), true),
                     .deadline = until.deadline,
                     .leader_by = until.leader_by,
                     .command = std::move(command),
                     .grows = node::may_grow(c),
                     .puts = node::count_puts(c),
                     .answers = node::answers_much(c),
                     .bulk = bulk_,
                     .question = std::holds_alternative<kv::lease_question>(c),
                     .level = kv::needed_level(c, call, who),
                     .by = session_.node.auth().needs_users() ? by : nullptr});
}

void service::password(std::uint64_t id, std::uint32_t slot, time_limits until, const node::credentials_ref& by,
                       node::password_request r) {
  const kv::command change = kv::auth_command{kv::set_password{.name = r.name, .password = {}}};
  if (r.what != node::password_request::kind::log_in && !rights_.is_within_level(id, &change)) return;
  const std::size_t held = r.name.size() + r.password.size();
  // Anybody may open a stream, but only after this member has caught up.
  call(id, slot, held, false, {by, early_ ? kv::action::open_stream : kv::action::log_in},
       [pass = session_.pass.get(), until, by, r = std::move(r)](node::keyspace& space, const node::reply_to& to) {
         if (pass == nullptr || is_in_its_keyspace(space, *pass, to))
           space.accounts().take_password(to, until.deadline, by, r);
       });
}

void service::write_for_nobody(const node::credentials_ref& by, const kv::command& c) {
  if (!rights_.may_write(c)) return;
  submit(); // the earlier requests come first
  session_.read_at = session_.loop.now();
  const time_limits until = limits({});
  writes_.push_back({.to = {},
                     .deadline = until.deadline,
                     .leader_by = until.leader_by,
                     .command = kv::encode_command(arena_, c, {}, rights_.named(by)),
                     .grows = node::may_grow(c),
                     .puts = node::count_puts(c),
                     .level = kv::needed_level(c, {}, rights_.named(by))});
  for (node::write_request& w : writes_) w.arrival = {.received = session_.read_at, .handed = session_.read_at};
  submit_writes();
}

/// The transaction never enters the log. Any node answers it from its own state, which is at least as new as the
/// request.
node::read_request& service::read_transaction(std::uint64_t id, std::uint32_t slot, time_limits until,
                                              const node::credentials_ref& by, const kv::command& c,
                                              const kv::session_call& call) {
  const proposal encoded = kv::encode_command(arena_, c, call);
  node::read_request read;
  read.to = answer(id, slot, encoded.payload().size(), by, node::subject_of(c));
  read.deadline = until.deadline;
  read.leader_by = until.leader_by;
  read.hold = encoded.chunk();
  read.transaction = encoded.payload();
  read.bulk = bulk_;
  read.by = by;
  return reads_.emplace_back(std::move(read));
}

node::read_request& service::read_range(const node::reply_to& to, time_limits until, const node::credentials_ref& by,
                                        const client::range_read& r) {
  node::read_request read{.to = to,
                          .deadline = until.deadline,
                          .leader_by = until.leader_by,
                          .hold = {},
                          .range = r.request,
                          .keep = r.keep,
                          .max_age = r.max_age,
                          .stale = r.serializable && r.max_age.count() == 0,
                          .bulk = bulk_,
                          .by = by};
  chunk_arena::piece piece = arena_.allocate(range_bytes(r));
  std::byte* at = piece.data;
  read.range.key = copy_into(at, r.request.key);
  read.range.range_end = copy_into(at, r.request.range_end);
  read.paging.after = copy_into(at, r.after);
  read.hold = std::move(piece.chunk);
  return reads_.emplace_back(std::move(read));
}

void service::range(std::uint64_t id, std::uint32_t slot, time_limits until, const node::credentials_ref& by,
                    const client::range_read& r, bool urgent) {
  if (auto valid = kv::validate(r.request); !valid) return session_.protocol->refuse(id, valid.error());
  // The read begins at `after`, and the caller's right is checked only for the range.
  if (!r.after.empty() && (r.after < r.request.key || !kv::below(r.after, r.request.range_end)))
    return session_.protocol->refuse(id, node::request_errc::invalid, "a page must continue after a key of its range");
  if (!admission_.admit(id, urgent, urgent)) return;
  node::read_request& read = read_range(
      answer(id, slot, range_bytes(r), by, urgent ? node::request_subject() : subject_of_read(r)), until, by, r);
  read.needs_data = !urgent;
  if (read.range.page_bytes_max == 0 || read.range.page_bytes_max > kv::reply_bytes_max)
    read.range.page_bytes_max = kv::reply_bytes_max;
}

void service::check_health(std::uint64_t id, std::uint32_t slot, time_limits until, const node::credentials_ref& by) {
  const kv::range_request no_key{.key = std::string_view("\0", 1), .count_only = true, .skip_count = true};
  range(id, slot, until, by, {.request = no_key, .serializable = false}, true);
}

void service::list(std::uint64_t id, std::uint32_t slot, time_limits until, const node::credentials_ref& by,
                   const client::range_read& r, const kv::paging& how) {
  if (auto valid = kv::validate(r.request); !valid) return session_.protocol->refuse(id, valid.error());
  if (!admission_.admit(id)) return;
  read_range(answer(id, slot, range_bytes(r), by, subject_of_read(r)), until, by, r).paging = how;
}

void service::list(std::uint64_t id, std::uint32_t slot, time_limits until, const node::credentials_ref& by,
                   const kv::command& txn, bool serializable, const kv::paging& how) {
  if (!is_good(id, txn, {}, {}) || !admission_.admit(id)) return;
  node::read_request& read = read_transaction(id, slot, until, by, txn);
  read.stale = serializable;
  read.paging = how;
}

void service::keep_history(std::uint64_t id, const kv::command& c) {
  const auto answer = node::answer_id::of({.sink = &outbox_, .id = id});
  session_.node.call(
      [answer, oldest = kv::oldest_read(c)](node::keyspace& space) { space.keep_history(answer, oldest); });
}

/// The command has taken effect, so nothing here may refuse its answer.
void service::list_answer(std::uint64_t id, std::uint32_t slot, const node::credentials_ref& by, const kv::command& c,
                          kv::reply outcome, const kv::paging& how) {
  const coro::time_point until = session_.loop.now() + session_.options.timeout_max;
  admission_.admit_continuation();
  node::read_request& read = read_transaction(id, slot, {.deadline = until, .leader_by = until}, by, c);
  read.paging = how;
  read.outcome = std::make_shared<const kv::reply>(std::move(outcome));
}

void service::next_page(std::uint64_t id, std::uint32_t slot, const node::credentials_ref& by,
                        const client::range_read& r) {
  const coro::time_point until = session_.loop.now() + session_.options.timeout_max;
  admission_.admit_continuation();
  node::reply_to to = answer(id, slot, range_bytes(r), by, {.key = r.request.key});
  to.continues = true;
  read_range(to, {.deadline = until, .leader_by = until}, by, r);
}

void service::list_ended(std::uint64_t id) {
  const auto ended = node::answer_id::of({.sink = &outbox_, .id = id}); // the call may outlive the outbox
  session_.node.call([ended](node::keyspace& space) { space.answer_ended(ended); });
}

bool service::call(std::uint64_t id, std::uint32_t slot, std::size_t held, bool urgent, access a, question ask) {
  const bool for_all = a.what == kv::action::see_health || a.what == kv::action::join_cluster;
  if (!rights_.is_within_level(id, a.what) || !admission_.admit(id, urgent, for_all)) return false;
  const node::reply_to to = answer(id, slot, held, a.by);
  const auto timeout =
      a.timeout.count() > 0 ? std::min(a.timeout, session_.options.timeout_max) : session_.options.timeout_default;
  node::action_request r{.by = std::move(a.by),
                         .what = a.what,
                         .deadline = session_.loop.now() + timeout,
                         .to = to,
                         .linearizable = a.linearizable};
  session_.node.call([out = &outbox_, r = std::move(r), ask = std::move(ask)](node::keyspace& space) mutable {
    space.accounts().gate().judge(r, [out, &space, to = r.to, ask = std::move(ask)](const node::verdict& v) {
      if (v) return ask(space, to);
      if (v.refusal)
        out->wrote(to, *v.refusal);
      else
        out->failed(to, v.undecided,
                    space.is_joining() && v.undecided == node::request_errc::timeout ? still_joining : "");
      space.flush_later(*out);
    });
  });
  return true;
}

void service::submit() {
  const std::size_t batch = writes_.size() + reads_.size();
  if (batch == 0) return;
  session_.loop.assert_here();
  const node::arrival came{.received = session_.read_at, .handed = session_.loop.now()};
  for (node::write_request& w : writes_) w.arrival = came;
  for (node::read_request& r : reads_) r.arrival = came;
  session_.measured.receive.record(came.handed - came.received, batch);
  session_.measured.batch.record(batch);
  if (!writes_.empty()) submit_writes();
  if (!reads_.empty()) session_.node.submit(reads_);
}

void service::submit_writes() {
  if (early_ && early_->is_over()) early_.reset();
  if (early_) return early_->submit(writes_);
  session_.node.submit(writes_);
}

/// The request's bytes count until it is answered. The answer returns them through reply_to::held_bytes.
node::reply_to service::answer(std::uint64_t id, std::uint32_t slot, std::size_t request_bytes,
                               const node::credentials_ref& by, const node::request_subject& about, bool is_write) {
  const std::size_t held = admission_.add_request_bytes(request_bytes + request_overhead);
  request_trace& t = session_.neighbours.traces.take();
  static_cast<node::stage_timer&>(t) = node::stage_timer(session_.read_at);
  t.operation = about.operation;
  t.by = node::caller_of(by) ? by : nullptr;
  t.request_bytes = about.operation != nullptr ? static_cast<std::uint32_t>(request_bytes) : 0;
  t.is_write = is_write;
  t.key.assign(about.key);
  t.range_end.assign(about.range_end);
  return {.sink = &outbox_, .slot = slot, .id = id, .held_bytes = static_cast<std::uint32_t>(held), .timer = &t};
}

void service::reply_bytes_freed() {
  unblock_replies();
  session_.connection.capacity_freed();
}

void service::unblock_replies() {
  if (!outbox_.backpressure().try_unblock()) return;
  session_.node.room_returned();
  session_.protocol->reply_capacity_freed();
}

reply_batch service::take(wire::byte_buffer& out) {
  session_.loop.assert_here();
  reply_batch came = outbox_.take(out);
  admission_.answered(came);
  session_.neighbours.sketch.add(came.traces, session_.profile, came.made_at);
  session_.neighbours.traces.give_back(came.traces);
  return came;
}

} // namespace quorumd::api
