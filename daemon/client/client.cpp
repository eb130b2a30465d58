#include "daemon/client/client.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/kv/validate_command.hpp"

#include <boost/system/system_error.hpp>

#include <algorithm>
#include <format>
#include <stdexcept>
#include <utility>

namespace quorumd::client {
namespace {

using std::chrono::milliseconds;

milliseconds until(coro::time_point deadline, coro::time_point now) {
  return std::chrono::duration_cast<milliseconds>(deadline - now);
}

/// Minimum time that must be left to repeat a command. With less, the answer could arrive after the deadline, and a
/// command that certainly had no effect would end as unknown.
milliseconds least_for_another(milliseconds total) {
  return std::min(total / 10, milliseconds(200));
}

/// Additional time for an answer, after the time that the server has to find a leader.
constexpr milliseconds silence_margin{250};
constexpr milliseconds share_min{50};
constexpr milliseconds probe_limit{500};
constexpr unsigned witness_redials_max = 4;

/// Whether the error proves that nothing was changed.
bool says_why(const call_error& e) {
  return e.code() != request_errc::none && e.code() != request_errc::unknown && e.code() != request_errc::timeout;
}

/// Whether the request exceeds the limit of all nodes. A server may have a lower one.
bool is_too_large(const client_body& body) {
  const auto* c = std::get_if<kv::command>(&body);
  if (c == nullptr) return false;
  const auto valid = kv::validate(*c, kv::widest_limits);
  return !valid && valid.error().code() == kv::errc::request_too_large;
}

/// Whether the request may change something, so that its outcome can be unknown.
bool may_change(const client_body& body) {
  if (const auto* p = std::get_if<password_request>(&body)) return p->what != password_use::log_in;
  const auto* c = std::get_if<kv::command>(&body);
  const auto is_admin_change = []<class Request>(const Request& r) {
    if constexpr (admin_request<Request>) return r.rules().changes;
    return false;
  };
  if (c == nullptr) return std::visit(is_admin_change, body);
  const auto* t = std::get_if<kv::txn>(c);
  return t == nullptr || !kv::only_reads(*t);
}

/// The token has ended, or authentication was off at the last log-in.
bool needs_log_in(kv::errc code) {
  return code == kv::errc::token_unknown || code == kv::errc::user_needed;
}

std::string describe(const client_error& e) {
  std::string out = e.code == request_errc::store ? "" : std::string(name_of(e.code));
  const std::string detail = !e.text.empty()                 ? std::string(e.text)
                             : e.code == request_errc::store ? e.store.message()
                                                             : std::string();
  if (!out.empty() && !detail.empty()) out += ": ";
  return out + detail + std::string(advice_for(e.detail));
}

} // namespace

void throw_exception_from_error(const call_error& e, const boost::source_location&) {
  throw std::runtime_error(e.message());
}

/// Returns a call's record, however its coroutine ends.
class client::call_scope {
 public:
  call_scope(client& owner, client_call& c)
      : owner_(owner)
      , call_(c) {}
  call_scope(const call_scope&) = delete;
  call_scope& operator=(const call_scope&) = delete;
  ~call_scope() {
    if (call_.encoded && call_.end == call_end::none) --owner_.in_flight_;
    owner_.calls_.close(call_);
  }

 private:
  client& owner_;
  client_call& call_;
};

/// The next step after the end of an attempt.
struct client::verdict {
  bool succeeded = false;
  bool again = false;
  call_error error;
};

client::client(coro::loop& l, coro::network& n, coro::entropy& e, client_options o)
    : loop_(l)
    , network_(n)
    , entropy_(e)
    , options_(std::move(o))
    , tasks_(l)
    , demand_(l)
    , output_(l)
    , sweep_wanted_(l)
    , reader_(client_reply_frame_max) {
  QUORUMD_INVARIANT(!options_.endpoints.empty(), "a client has an endpoint");
  tasks_.spawn(run_connection());
  tasks_.spawn(run_writer());
  tasks_.spawn(run_sweeper());
}

client::~client() {
  QUORUMD_INVARIANT(calls_.open_count() == 0, "a client ends after its calls");
}

coro::task<void> client::stop() {
  stopped_ = true;
  tasks_.cancel();
  co_await tasks_.join();
  lose_connection("the client was stopped");
  calls_.for_each_open([this](client_call& c) { complete(c, call_end::stopped); });
  wake_ready();
}

coro::task<call_result> client::call(client_body body, coro::time_point deadline, repeat r, kv::session_call as) {
  loop_.assert_here();
  if (is_too_large(body))
    co_return call_error(
        request_errc::too_large, "",
        std::format("too large: the request's keys and values take more than {} bytes. It was not sent",
                    kv::widest_limits.bytes));
  client_call* const c = &calls_.open(deadline);
  const call_scope scope(*this, *c);
  c->command = may_change(body);
  c->once = c->command && r == repeat::certain;
  const milliseconds least = c->once ? least_for_another(until(deadline, loop_.now())) : milliseconds(0);
  call_error learned; // the last answer with a reason, or that the outcome is unknown
  for (unsigned attempt = 0;; ++attempt) {
    if (!connected()) co_await wait_for_connection(c);
    const std::uint64_t token_used = token_changes_;
    if (c->end == call_end::none) {
      // A member without a quorum sees no changes. Its hello says so, and costs no commit.
      if (server_.hotstuff && options_.lasting && !redials() && std::holds_alternative<watch_request>(body))
        repeat_hello();
      encode(*c, body, as);
      co_await c->done.wait(loop_);
    }
    verdict v = judge(*c);
    if (v.succeeded) {
      redirects_ = 0;
      co_return client_answer{std::move(*c->reply), std::move(c->bytes)};
    }
    const kv::errc said = v.error.store().code();
    if (said == kv::errc::answer_not_kept) co_return std::move(v.error); // the outcome is known after all
    if (std::holds_alternative<watch_request>(body) && v.error.code() == request_errc::refused)
      v.again = options_.endpoints.size() > 1 || (redials() && attempt < witness_redials_max); // a witness
    // A later attempt without an answer must not hide an earlier reason. An unknown outcome of an earlier attempt stays
    // unknown.
    const bool unknown = v.error.code() == request_errc::unknown;
    if (unknown || says_why(v.error)) learned = unknown || learned.code() != request_errc::unknown ? v.error : learned;
    if (learned.code() != request_errc::none) v.error = learned;
    if (c->end == call_end::replied) {
      const auto& e = std::get<client_error>(c->reply->body);
      if (needs_owner(e))
        move_to(owner_);
      else if (e.code == request_errc::not_leader && !e.leader.empty() && !options_.far)
        follow(e.leader);
      else if (v.again && e.code != request_errc::overloaded)
        move_on();
    }
    if (needs_log_in(said) && v.again) move_to(std::nullopt); // the next connection has another token
    if (needs_log_in(said) && options_.user.empty()) {
      refresh_token();
      v.again = token_changes_ != token_used;
    }
    if (options_.lasting && c->end == call_end::expired && c->sent) move_on();
    if (!v.again) co_return std::move(v.error);
    co_await back_off(attempt, deadline);
    if (loop_.now() >= deadline || until(deadline, loop_.now()) < least) co_return std::move(v.error);
    ++counters_.retries;
    if (unknown) ++counters_.repeats;
    calls_.renew(*c);
  }
}

/// Returns when there is a connection, and renews the call. Otherwise the call's end has the reason.
coro::task<void> client::wait_for_connection(client_call* c) {
  while (!connected()) {
    calls_.renew(*c);
    if (stopped_) {
      c->end = call_end::stopped;
      co_return;
    }
    demand_.set();
    sweep_wanted_.set();
    co_await c->done.wait(loop_);
    if (c->end != call_end::connected) co_return;
  }
  calls_.renew(*c);
}

client::verdict client::judge(client_call& c) const {
  switch (c.end) {
  case call_end::replied: {
    const auto* e = std::get_if<client_error>(&c.reply->body);
    if (e == nullptr) return {.succeeded = true};
    if (owner_ && needs_owner(*e))
      return {.again = true,
              .error = call_error(request_errc::not_applied, owner_->name(),
                                  "this member is unavailable, and no other may use its lease or session")};
    const bool logged_out = e->code == request_errc::store && needs_log_in(e->store.code());
    const bool again = worth_retrying(e->code) || (e->code == request_errc::unknown && !c.once) ||
                       (logged_out && !options_.user.empty());
    return {.again = again, .error = call_error(e->code, endpoint_name_, describe(*e), e->store)};
  }
  case call_end::unsent:
    return {.again = true, .error = call_error(request_errc::not_applied, endpoint_name_, why_lost_)};
  case call_end::lost:
    if (!c.command) return {.again = true, .error = call_error(request_errc::timeout, endpoint_name_, why_lost_)};
    return {.again = !c.once,
            .error = call_error(request_errc::unknown, endpoint_name_,
                                std::format("the outcome is unknown: the request was on its way when {}", why_lost_))};
  case call_end::expired:
    if (c.encoded && !c.sent)
      return {.error =
                  call_error(request_errc::timeout, endpoint_name_,
                             "the connection accepted no more data before the deadline. The request was not sent")};
    if (c.encoded && c.command)
      return {.error = call_error(request_errc::unknown, endpoint_name_,
                                  "the outcome is unknown: no reply before the deadline")};
    if (c.encoded) return {.error = call_error(request_errc::timeout, endpoint_name_, "no reply before the deadline")};
    return {.error = call_error(request_errc::none, "",
                                last_failure_.empty() ? "no connection before the deadline" : last_failure_, {},
                                last_causes_)};
  case call_end::stopped:
    return {.error = call_error(request_errc::none, endpoint_name_, "the client was stopped")};
  default:
    return {.error = call_error(turned_away_, "", last_failure_, log_in_error_, last_causes_)};
  }
}

coro::task<void> client::back_off(unsigned attempt, coro::time_point deadline) {
  if (attempt == 0) co_return;
  const auto longest = std::min(options_.backoff_max, options_.backoff_min * (1 << std::min(attempt - 1, 10u)));
  const auto half = std::chrono::duration_cast<std::chrono::microseconds>(longest) / 2;
  const auto jitter = std::chrono::microseconds(entropy_.next() % static_cast<std::uint64_t>(half.count() + 1));
  const coro::time_point until = std::min(deadline, loop_.now() + half + jitter);
  co_await loop_.timers().sleep_until(until);
}

coro::task<boost::system::result<void, call_error>> client::connect(coro::time_point deadline) {
  loop_.assert_here();
  client_call* const c = &calls_.open(deadline);
  const call_scope scope(*this, *c);
  co_await wait_for_connection(c);
  if (c->end == call_end::none) co_return boost::system::result<void, call_error>();
  co_return judge(*c).error;
}

bool client::submit(const client_body& body, coro::time_point deadline, std::uint64_t tag) {
  loop_.assert_here();
  if (!connected()) return false;
  client_call& c = calls_.open(deadline);
  c.direct = true;
  c.command = may_change(body);
  c.once = true; // submit() repeats nothing
  c.tag = tag;
  encode(c, body);
  return true;
}

coro::task<void> client::take_completions(std::vector<completion>& out) {
  while (completions_.empty()) co_await completed_.wait(loop_);
  completed_.reset();
  out.insert(out.end(), completions_.begin(), completions_.end());
  completions_.clear();
}

void client::encode(client_call& c, const client_body& body, const kv::session_call& as) {
  const std::size_t before = out_.size();
  const coro::time_point now = loop_.now();
  c.time_limit = c.deadline - now;
  request_limits limits(wire::remaining_behind(until(c.deadline, now)));
  if (!c.direct && !options_.far && has_alternative()) {
    limits.leader_wait = share_of(until(c.deadline, now));
    c.sent_at = now;
    const auto* watch = options_.lasting ? std::get_if<watch_request>(&body) : nullptr;
    const milliseconds held = watch == nullptr ? limits.leader_wait : std::max(limits.leader_wait, watch->wait);
    c.leave_at = now + (held + silence_margin) * patience();
  }
  if (const auto* command = std::get_if<kv::command>(&body))
    encode_request(out_, c.id, limits, *command, as);
  else
    std::visit([&](const auto& b) { encode_request(out_, c.id, limits, b); }, body);
  c.frame_bytes = out_.size() - before;
  enqueued_bytes_ += c.frame_bytes;
  c.frame_end = enqueued_bytes_;
  c.encoded = true;
  ++in_flight_;
  ++counters_.frames_out;
  if (!waking_now_) output_.set();
  if (in_flight_ == 1) sweep_wanted_.set();
}

void client::complete(client_call& c, call_end how) {
  if (c.end != call_end::none) return;
  c.end = how;
  if (c.encoded) --in_flight_;
  if (c.direct) {
    completions_.push_back({c.tag, c.code});
    calls_.close(c);
  } else {
    ready_.push_back(c.id);
  }
}

/// Resumes all callers whose calls have ended, and sends their next requests in one write.
void client::wake_ready() {
  if (std::exchange(waking_now_, true)) return;
  while (!ready_.empty()) {
    waking_.swap(ready_);
    for (const std::uint64_t id : waking_)
      if (client_call* const c = calls_.find(id); c != nullptr) c->done.fire();
    waking_.clear();
  }
  if (const auto leader = std::exchange(sent_away_, std::nullopt)) {
    if (leader->empty())
      move_on();
    else
      follow(*leader);
  }
  if (!completions_.empty()) completed_.fire();
  waking_now_ = false;
  if (stream_ != nullptr && !out_.empty() && !flush(*stream_)) output_.set();
}

/// Bytes have crossed the line if they were read, or if the other machine has acknowledged them.
void client::follow_progress(coro::time_point now) {
  const std::uint64_t crossed = counters_.bytes - stream_->undelivered_bytes();
  if (std::exchange(crossed_bytes_, crossed) == crossed) return;
  calls_.for_each_open([now](client_call& c) {
    if (c.encoded) c.deadline = std::max(c.deadline, now + c.time_limit);
  });
}

void client::sweep() {
  const coro::time_point now = loop_.now();
  if (options_.far && up_) follow_progress(now);
  bool half_written = false;
  calls_.for_each_open([&](client_call& c) {
    if (c.end != call_end::none || c.deadline > now) return;
    c.sent = c.encoded && c.frame_end <= written_bytes_;
    if (c.encoded && !c.sent && !take_back(c)) half_written = true;
    given_up_ = given_up_ || c.sent;
    if (c.direct) c.code = c.sent ? request_errc::unknown : request_errc::not_applied;
    complete(c, call_end::expired);
  });
  if (stream_ != nullptr) {
    if (hello_deadline_ && *hello_deadline_ <= now) {
      leave("the server did not answer the hello");
    } else if (half_written) { // the rest must not follow, because the caller was told that the request had no effect
      leave("the server accepted only a part of a request before the deadline");
    } else if (up_ && is_silent(now)) {
      end_silence(now);
    }
  }
  wake_ready();
  finish_move();
}

/// Removes the request from the output buffer. Returns false if a part of it was written already.
bool client::take_back(const client_call& c) {
  const std::uint64_t begin = c.frame_end - c.frame_bytes;
  if (begin < written_bytes_) return false;
  out_.erase(begin - written_bytes_, c.frame_bytes);
  enqueued_bytes_ -= c.frame_bytes;
  calls_.for_each_open([&](client_call& other) {
    if (other.encoded && other.frame_end > c.frame_end) other.frame_end -= c.frame_bytes;
  });
  return true;
}

/// The factor for the time that a server may be silent. If the client has left all servers because they were silent,
/// they may only be slow, for example because of slow disks. So each further round takes twice as long, until a server
/// answers well in time.
unsigned client::patience() const {
  constexpr std::size_t rounds_max = 5;
  return 1U << std::min(silences_ / options_.endpoints.size(), rounds_max);
}

/// Whether the server has been silent for so long that the client must leave it. In that time, a working server would
/// have answered that it finds no leader. False while a command is in flight that must not be sent twice.
bool client::is_silent(coro::time_point now) {
  if (in_flight_ == 0 || !has_alternative()) return false;
  bool due = false;
  bool held = false;
  calls_.for_each_open([&](client_call& c) {
    if (!c.encoded || c.end != call_end::none) return;
    held = held || c.once;
    due = due || (c.leave_at <= now && (moving_ || heard_at_ + (c.leave_at - c.sent_at) <= now));
  });
  return due && !held;
}

/// Whether no other server would do better than a slow one. If half of the HotStuff members are slow, the commits
/// are probably slow at all of them.
bool client::is_worth_waiting() const {
  const std::size_t minority = std::max<std::size_t>((options_.endpoints.size() - 1) / 2, 1);
  return redials() || owner_ == current_ || (server_.hotstuff && silences_ >= minority);
}

/// Leaving a slow server may only waste its work. Then the client first repeats the hello, which a server answers at
/// once unless it is frozen.
void client::end_silence(coro::time_point now) {
  if (is_worth_waiting() && !moving_) {
    if (!probe_deadline_) {
      repeat_hello();
      probe_deadline_ = now + probe_limit * patience();
    }
    if (now < *probe_deadline_) return;
  }
  ++silences_;
  leave(redials() ? "the server did not answer, so the client dialed again"
                  : "the server did not answer, so the client moved to another endpoint");
}

void client::remember_owner() {
  if (server_.hotstuff) owner_ = current_;
}

bool client::needs_owner(const client_error& e) const {
  return owner_ && owner_ != current_ &&
         (e.code == request_errc::denied ||
          (e.code == request_errc::store && e.store.code() == kv::errc::session_unknown));
}

void client::hang_up() {
  if (up_) leave("the client gave up the connection");
}

void client::leave(const std::string& why) {
  why_lost_ = why;
  close_stream();
}

/// With requests in flight, resets the connection. Otherwise the server could still read and apply them after requests
/// that the client has sent elsewhere.
void client::close_stream() {
  if (in_flight_ != 0 || given_up_)
    stream_->abort();
  else
    stream_->close();
}

/// How much of the remaining time one endpoint gets. The others share the rest.
milliseconds client::share_of(milliseconds left) const {
  constexpr std::size_t usual_members = 3;
  const auto parts = static_cast<milliseconds::rep>((redials() ? usual_members : options_.endpoints.size()) + 1);
  return std::min(std::max(left / parts, share_min), options_.connect_timeout);
}

coro::task<void> client::run_sweeper() {
  const milliseconds interval(options_.far ? 100 : 10);
  for (;;) {
    while (calls_.open_count() == 0 && !hello_deadline_) co_await sweep_wanted_.wait();
    co_await loop_.timers().sleep_for(interval);
    sweep();
  }
}

} // namespace quorumd::client
