#include "daemon/api/service.hpp"

#include "consensus/types/planted.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/validate_command.hpp"
#include "daemon/kv/version.hpp"
#include "daemon/link/marks/copy_report.hpp"
#include "daemon/node/state/audit_events.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <string>
#include <utility>

namespace quorumd::api {
namespace {

/// The memory of a request besides its keys and values: its record, and its places in tables and queues.
constexpr std::size_t request_overhead = 256;
/// Each client may ask for so much although others use all memory. It is enough for health and status.
constexpr std::size_t least_asked = 1024;
/// A guest may send a request of this size although guests use their whole share.
constexpr std::size_t least_for_guests = 4096;

constexpr const char* still_joining = "this member has joined the cluster and is still catching up; ask another one";

std::size_t range_bytes(const client::range_read& r) {
  return r.request.key.size() + r.request.range_end.size() + 1;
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

service::service(const parts& p, const session_options& o, protocol& by, std::string client)
    : pass_(p.pass)
    , loop_(p.loop)
    , node_(p.node)
    , limiter_(p.limiter)
    , memory_(p.memory)
    , metrics_(p.measured)
    , options_(o)
    , protocol_(by)
    , client_(std::move(client))
    , channel_(p.loop, [this] { protocol_.replies_came(); }) {}

service::time_limits service::limits(std::chrono::milliseconds remaining, std::chrono::milliseconds leader_wait) const {
  if (remaining.count() <= 0) remaining = options_.timeout_default;
  remaining = std::min(remaining, options_.timeout_max);
  const auto wait = leader_wait.count() > 0 ? std::min(leader_wait, remaining) : remaining;
  return {.deadline = read_at_ + remaining, .leader_by = read_at_ + wait};
}

bool service::is_within_level(std::uint64_t id, const kv::any_request& what) {
  if (!options_.admin || kv::decide(*options_.admin, what)) return true;
  node::audit_record r = node::audit_of(what);
  r.user = options_.own->name;
  r.from = options_.own->from;
  r.missing = kv::decide(kv::admin_level::operate, what) ? "the level operate" : "the level all";
  node_.audit(r);
  protocol_.refuse(id, node::request_errc::refused,
                   r.user + " needs " + r.missing + " in admin.users or admin.groups for this");
  return false;
}

/// False: the command was refused.
bool service::is_good(std::uint64_t id, const kv::command& c, const kv::session_call& call, const kv::caller& by) {
  const auto refuse = [&](const auto&... why) {
    protocol_.refuse(id, why...);
    return false;
  };
  if (kv::is_members_own(c)) return refuse(node::request_errc::invalid, "only members propose this command");
  if (auto numbers = kv::validate(call); !numbers) return refuse(numbers.error());
  if (auto valid = kv::validate(c, {options_.request_bytes_max, options_.txn_operations_max}); !valid) {
    if (valid.error().code() != kv::errc::request_too_large) return refuse(valid.error());
    return refuse(node::request_errc::too_large,
                  "the request's keys and values are larger than limits.request_bytes_max, which is " +
                      std::to_string(options_.request_bytes_max) + " bytes");
  }
  if (auto fits = kv::check_encodable(c, call, by); !fits) return refuse(fits.error());
  return is_within_level(id, &c);
}

/// The caller to write into the log: nobody, as long as the cluster never had a user. A token of a log-in shows that it
/// has some, also to a witness and to a member that lags.
kv::caller service::named(const node::credentials_ref& by) const {
  if (!by) return {};
  const node::auth_view& auth = node_.auth();
  const bool may_be_user = by->how == kv::caller::kind::user && !auth.known();
  return by->token_at || auth.knows_users() || may_be_user ? by->view() : kv::caller();
}

void service::examine(const node::credentials_ref& by) {
  ++lasting_;
  const node::action_request r{.by = by, .what = kv::action::log_in, .deadline = {}}; // it waits only for a late log-in
  node_.call([this, r](node::keyspace& space) {
    space.accounts().gate().judge(r, [this, &space, by = r.by](const node::verdict&) {
      node::access_guard& guard = space.accounts().guard();
      guest_.examined(guard.store().accounts().enabled() && !guard.is_guest(by->view()));
      release(space, {.sink = this, .slot = lasting_slot});
    });
  });
}

bool service::awaits_its_standing() const {
  constexpr std::size_t lasting_call_bytes = std::size_t{16} * 1024; // more than the usual one takes
  return guest_.is_examined() && (left_in(memory_.watches) < lasting_call_bytes || !limiter_.has_place_for_guests());
}

bool service::has_room_for(std::size_t more, std::size_t held) {
  if (more > memory_.requests.left()) return false;
  // A client must be able to log in while guests use their whole share.
  if (held + more <= least_for_guests) return true;
  const bool is_examined = guest_.is_examined(); // first, because the verdict may come meanwhile
  if (more <= left_in(memory_.requests)) return true;
  // A user's first request arrives together with its token.
  if (!is_examined || more > memory_.requests.left_for_examined()) return false;
  borrowed_ = true;
  return true;
}

void service::write(std::uint64_t id, std::uint32_t slot, time_limits until, const node::credentials_ref& by,
                    const kv::command& c, const kv::session_call& call) {
  // Under a charter, a leader could take a drawn id first. There the members derive it together.
  if (const auto* g = std::get_if<kv::grant_lease>(&c); g != nullptr && !g->id && !node_.self().by_charter) {
    const lease_id drawn = draw_lease_id(node_.self().boot, loop_.now(), client_, id);
    return write(id, slot, until, by, kv::grant_lease{.id = drawn, .ttl_s = g->ttl_s}, call);
  }
  const kv::caller who = named(by);
  if (!is_good(id, c, call, who) || !admit(id)) return;
  const auto* t = std::get_if<kv::txn>(&c);
  const bool about_auth = std::holds_alternative<kv::auth_question>(c);
  if ((t != nullptr && kv::only_reads(*t)) || about_auth) {
    read_transaction(id, slot, until, by, kv::encode_command(arena_, c, call)).about_auth = about_auth;
    return;
  }
  proposal command = kv::encode_command(arena_, c, call, who);
  const std::size_t bytes = std::as_const(command).payload().size();
  writes_.push_back({.to = answer(id, slot, bytes),
                     .deadline = until.deadline,
                     .leader_by = until.leader_by,
                     .command = std::move(command),
                     .grows = node::may_grow(c),
                     .answers = node::answers_much(c),
                     .bulk = bulk_,
                     .question = std::holds_alternative<kv::lease_question>(c),
                     .level = kv::needed_level(c, call, who),
                     .by = node_.auth().needs_users() ? by : nullptr});
}

void service::password(std::uint64_t id, std::uint32_t slot, time_limits until, const node::credentials_ref& by,
                       node::password_request r) {
  const kv::command change = kv::auth_command{kv::set_password{.name = r.name, .password = {}}};
  if (r.what != node::password_request::kind::log_in && !is_within_level(id, &change)) return;
  const std::size_t held = r.name.size() + r.password.size();
  // Anybody may open a stream, but only after this member has caught up.
  call(id, slot, held, false, {by, early_ ? kv::action::open_stream : kv::action::log_in},
       [this, until, by, r = std::move(r)](node::keyspace& space, const node::reply_to& to) {
         if (!pass_ || is_in_its_keyspace(space, *pass_, to)) space.accounts().take_password(to, until.deadline, by, r);
       });
}

void service::write_for_nobody(const node::credentials_ref& by, const kv::command& c) {
  if (options_.admin && !kv::decide(*options_.admin, &c)) return;
  if (pass_ && pass_->objection_to_request(false).text != nullptr) return;
  submit(); // the earlier requests come first
  read_at_ = loop_.now();
  const time_limits until = limits({});
  writes_.push_back({.to = {},
                     .deadline = until.deadline,
                     .leader_by = until.leader_by,
                     .command = kv::encode_command(arena_, c, {}, named(by)),
                     .grows = node::may_grow(c),
                     .level = kv::needed_level(c, {}, named(by))});
  for (node::write_request& w : writes_) w.arrival = {.received = read_at_, .handed = read_at_};
  submit_writes();
}

/// The transaction never enters the log. Any node answers it from its own state, which is at least as new as the
/// request.
node::read_request& service::read_transaction(std::uint64_t id, std::uint32_t slot, time_limits until,
                                              const node::credentials_ref& by, const proposal& encoded) {
  node::read_request read;
  read.to = answer(id, slot, encoded.payload().size());
  read.deadline = until.deadline;
  read.leader_by = until.leader_by;
  read.hold = encoded.chunk();
  read.transaction = encoded.payload();
  read.bulk = bulk_;
  read.by = by;
  return reads_.emplace_back(std::move(read));
}

node::read_request& service::read_range(const node::reply_to& to, time_limits until, const node::credentials_ref& by,
                                        const client::range_read& r, std::string_view after) {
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
  chunk_arena::piece piece = arena_.allocate(range_bytes(r) + after.size());
  std::byte* at = piece.data;
  read.range.key = copy_into(at, r.request.key);
  read.range.range_end = copy_into(at, r.request.range_end);
  read.paging.after = copy_into(at, after);
  read.hold = std::move(piece.chunk);
  return reads_.emplace_back(std::move(read));
}

void service::range(std::uint64_t id, std::uint32_t slot, time_limits until, const node::credentials_ref& by,
                    const client::range_read& r, bool urgent) {
  if (auto valid = kv::validate(r.request); !valid) return protocol_.refuse(id, valid.error());
  if (!admit(id, urgent, urgent)) return;
  node::read_request& read = read_range(answer(id, slot, range_bytes(r)), until, by, r);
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
  if (auto valid = kv::validate(r.request); !valid) return protocol_.refuse(id, valid.error());
  if (!admit(id)) return;
  read_range(answer(id, slot, range_bytes(r)), until, by, r).paging = how;
}

void service::list(std::uint64_t id, std::uint32_t slot, time_limits until, const node::credentials_ref& by,
                   const kv::command& txn, bool serializable, const kv::paging& how) {
  if (!is_good(id, txn, {}, {}) || !admit(id)) return;
  node::read_request& read = read_transaction(id, slot, until, by, kv::encode_command(arena_, txn, {}));
  read.stale = serializable;
  read.paging = how;
  read.answers = how.measure != nullptr; // a dry run sends no keys
}

void service::next_page(std::uint64_t id, std::uint32_t slot, const node::credentials_ref& by,
                        const client::range_read& r, std::string_view after) {
  const coro::time_point until = loop_.now() + options_.timeout_max;
  limiter_.enter_again();
  node::reply_to to = answer(id, slot, range_bytes(r) + after.size());
  to.continues = true;
  read_range(to, {.deadline = until, .leader_by = until}, by, r, after);
}

void service::resize_cursor(std::size_t before, std::size_t after) {
  request_bytes_ = request_bytes_ - before + after;
  memory_.requests.take(after);
  memory_.requests.give(before);
}

void service::list_ended(std::uint64_t id) {
  node_.call([to = node::reply_to{.sink = this, .id = id}](node::keyspace& space) { space.answer_ended(to); });
}

bool service::call(std::uint64_t id, std::uint32_t slot, std::size_t held, bool urgent, access a, question ask) {
  const bool for_all = a.what == kv::action::see_health || a.what == kv::action::join_cluster;
  if (!is_within_level(id, a.what) || !admit(id, urgent, for_all)) return false;
  ++inflight_;
  const node::reply_to to = answer(id, slot, held);
  const auto patience = a.timeout.count() > 0 ? std::min(a.timeout, options_.timeout_max) : options_.timeout_default;
  node::action_request r{.by = std::move(a.by),
                         .what = a.what,
                         .deadline = loop_.now() + patience,
                         .to = to,
                         .linearizable = a.linearizable};
  node_.call([this, r = std::move(r), ask = std::move(ask)](node::keyspace& space) {
    space.accounts().gate().judge(r, [this, &space, to = r.to, ask](const node::verdict& v) {
      if (v) return ask(space, to);
      if (v.refusal)
        wrote(to, *v.refusal);
      else
        failed(to, v.undecided, space.is_joining() && v.undecided == node::request_errc::timeout ? still_joining : "");
      space.flush_later(*this);
    });
  });
  return true;
}

std::optional<node::reply_to> service::hold_place(std::uint64_t id, std::size_t held) {
  if (!is_welcome(id, false) || !admit_lasting(id, held)) return std::nullopt;
  return node::reply_to{.sink = this, .slot = lasting_slot, .id = id, .held_bytes = static_cast<std::uint32_t>(held)};
}

bool service::take_lasting_place(std::uint64_t id, std::size_t held) {
  return is_welcome(id, true) && admit_lasting(id, held); // each of its steps is a request
}

void service::leave_lasting_place(std::size_t held) {
  memory_.watches.give(held);
  --lasting_;
  protocol_.room_came();
}

bool service::admit_lasting(std::uint64_t id, std::size_t held) {
  if (held > left_in(memory_.watches)) {
    protocol_.refuse(
        id, node::request_errc::overloaded,
        node_.keyspace_id()
            ? "the watches and waiting calls of this keyspace use all memory that this member allows them"
            : "the watches and waiting calls of all clients use all memory that limits.watches_bytes_max allows");
    return false;
  }
  memory_.watches.take(held);
  ++lasting_;
  return true;
}

bool service::take_place(std::uint64_t id) {
  if (!admit(id, false, true)) return false;
  ++inflight_;
  return true;
}

void service::leave_place() {
  --inflight_;
  limiter_.leave(1);
  protocol_.room_came();
}

void service::submit() {
  const std::size_t batch = writes_.size() + reads_.size();
  if (batch == 0) return;
  const node::arrival came{.received = read_at_, .handed = loop_.now()};
  for (node::write_request& w : writes_) w.arrival = came;
  for (node::read_request& r : reads_) r.arrival = came;
  metrics_.receive.record(came.handed - came.received, batch);
  metrics_.batch.record(batch);
  inflight_ += batch;
  if (!writes_.empty()) submit_writes();
  if (!reads_.empty()) node_.submit(reads_);
}

void service::submit_writes() {
  if (early_ && early_->is_over()) early_.reset();
  if (early_) return early_->submit(writes_);
  node_.submit(writes_);
}

const char* service::eviction() const {
  return pass_ ? pass_->objection() : nullptr;
}

/// False: the request was refused.
bool service::is_welcome(std::uint64_t id, bool for_all) {
  const keyspace_pass::refusal no = pass_ ? pass_->objection_to_request(for_all) : keyspace_pass::refusal();
  if (no.text != nullptr) protocol_.refuse(id, no.code, no.text);
  return no.text == nullptr;
}

bool service::may_ask() const {
  const auto own = [this](const shared_pool& pool) {
    return std::max(std::min(options_.queue_bytes_max / 2, left_in(pool)), least_asked);
  };
  if (request_bytes_ >= own(memory_.requests)) return false;
  if (replies_.held() < own(memory_.replies)) return true;
  return replies_.has_headroom() && (!guest_.is_guest() || memory_.replies.left_for_guests() != 0);
}

bool service::admit(std::uint64_t id, bool urgent, bool for_all) {
  if (!is_welcome(id, for_all)) return false;
  const std::size_t own = inflight_ + writes_.size() + reads_.size();
  const bool within_share = own == 0 || !guest_.is_guest() || limiter_.has_place_for_guests();
  if (own < options_.inflight_max && within_share && limiter_.enter(urgent)) return true;
  protocol_.refuse(id, node::request_errc::overloaded, node::describe(node::request_errc::overloaded));
  return false;
}

/// The request's bytes count until it is answered. The answer returns them through reply_to::held_bytes.
node::reply_to service::answer(std::uint64_t id, std::uint32_t slot, std::size_t request_bytes) {
  const std::size_t held = request_bytes + request_overhead;
  request_bytes_ += held;
  memory_.requests.take(held);
  return {.sink = this, .slot = slot, .id = id, .held_bytes = static_cast<std::uint32_t>(held)};
}

std::size_t service::take(wire::byte_buffer& out) {
  const answered came = channel_.take(out);
  inflight_ -= came.requests;
  lasting_ -= came.lasting;
  dropped_ += came.dropped;
  request_bytes_ -= came.request_bytes;
  memory_.requests.give(came.request_bytes);
  if (!gone_ || !planted(bug::keep_places)) limiter_.leave(came.requests);
  return came.requests;
}

void service::left(std::size_t reply_bytes) {
  replies_.give(reply_bytes);
  offer_room();
  protocol_.room_came();
}

void service::offer_room() {
  if (!replies_.take_wish()) return;
  node_.room_returned();
  protocol_.reply_room_came();
}

/// The group keeps the revision of a list for its later pages. A client that has left asks for none.
template <class Reply>
void service::encode_or_drop(const node::reply_to& to, const Reply& r) {
  if (gone_) return node_.the_keyspace().answer_ended(to);
  // As text, because the error names the home, and earlier clients do not know these codes.
  if (!r && r.error().code() >= kv::errc::is_copy) [[unlikely]]
    return protocol_.encode(staged_, to, node::request_errc::refused,
                            link::explain(r.error(), node_.the_keyspace().store()), {});
  protocol_.encode(staged_, to, r);
}

void service::wrote(const node::reply_to& to, const kv::result<kv::reply>& r) {
  if (const std::size_t more = node::unreserved_bytes(to, r); more != 0) {
    if (memory_.replies.is_overdrawn()) {
      node_.the_keyspace().answer_ended(to);
      return failed(to, node::request_errc::unknown, wire::reply_dropped);
    }
    replies_.expect(more);
  }
  encode_or_drop(to, r);
  answer_made(to);
}

void service::ranged(const node::reply_to& to, const kv::result<kv::range_reply>& r) {
  encode_or_drop(to, r);
  answer_made(to);
}

void service::failed(const node::reply_to& to, node::request_errc why, std::string_view detail) {
  const std::string_view text = detail.empty() ? node::describe(why) : detail;
  if (detail == wire::reply_dropped) ++staged_answers_.dropped; // here or by the leader
  const bool elsewhere = why == node::request_errc::not_leader;
  const std::string_view leader = elsewhere ? node_.the_keyspace().cluster().leader_address() : std::string_view();
  if (!gone_) protocol_.encode(staged_, to, why, text, leader);
  answer_made(to);
}

/// Called exactly once for each request, even if its client has left.
void service::answer_made(const node::reply_to& to) {
  if (to.slot == lasting_slot) {
    memory_.watches.give(to.held_bytes);
    ++staged_answers_.lasting;
    return;
  }
  replies_.unreserve(to.reserved);
  ++staged_answers_.requests;
  staged_answers_.request_bytes += to.held_bytes;
}

void service::flush() {
  replies_.settle(staged_.size());
  channel_.push(staged_, std::exchange(staged_answers_, {}));
}

bool service::has_room(const node::reply_to& to) const {
  if (to.continues) return memory_.replies.left() != 0; // page_sender bounds this client's pages
  return replies_.has_room(staged_.size());
}

bool service::has_spare_room(const node::reply_to& to, std::size_t bytes) const {
  if (to.continues) return false;
  if (bytes <= node::small_reply_bytes) return replies_.has_headroom_for(staged_.size(), bytes);
  return replies_.has_room(staged_.size(), reply_account::kind::pageable);
}

bool service::gone(const node::reply_to&) const {
  return gone_;
}

} // namespace quorumd::api
