#include "daemon/kv/codec/command_codec.hpp"
#include "tests/sim/clients.hpp"
#include "tests/sim/commands.hpp"

#include <utility>

// Clients that use sessions.
namespace quorumd::sim {

using namespace std::chrono_literals;

namespace {
/// A client gives up after this many attempts at a write.
constexpr unsigned tries_max = 12;
} // namespace

void clients::open_session(client& c, node_id at) {
  c.what = client::doing::opening;
  c.asked = at;
  watch(c);
  const kv::open_session open{.nonce = random_.next(),
                              .idle_ms_max = has_long_sessions(c) ? 3'600'000 : random_.between(1000, 4000)};
  if (at) return send_command(c, open);
  port_.open_session(line_of(c), {this, c.number, c.generation, 0}, c.deadline,
                     std::chrono::milliseconds(open.idle_ms_max));
}

/// Numbers the next command of the client's session.
void clients::number_command(client& c) {
  if (by_port(c))
    c.call = port_.next_command(c.number);
  else
    ++c.call.sequence;
}

/// Some clients close their session, and others just disappear.
void clients::maybe_leave_session(client& c) {
  if (!c.call || random_.below(40) != 0) return;
  const kv::command close = kv::close_session{std::exchange(c.call, {}).session};
  if (!random_.coin()) return;
  if (by_port(c))
    port_.close_session(c.number);
  else
    send_to_nobody(close, {});
}

/// Sends a command without waiting for the result.
void clients::send_to_nobody(const kv::command& command, const kv::session_call& call) {
  const node_id at = some_node();
  if (!at) return;
  std::vector<node::write_request> batch(1);
  batch[0].deadline = clock_.at_owner(at.value(), clock_.now() + 1s);
  batch[0].command = kv::encode_command(arena_, command, call, plan_.direct_caller());
  batch[0].grows = node::may_grow(command);
  batch[0].level = kv::needed_level(command, call);
  cluster_.the_node(at).the_group().submit(batch);
}

/// Repeats a command whose answer the client has, like an earlier attempt that was delayed.
void clients::send_settled(client& c) {
  if (!c.settled || c.settled->first.session != c.call.session || random_.below(8) != 0) return;
  send_to_nobody(command_of(history_[c.settled->second]), c.settled->first);
}

/// The outcome of the command is unknown. Returns whether the client sends it again with the same number in its
/// session.
bool clients::try_again(client& c) {
  if (!c.call || !history_[c.current].writes() || c.tries == tries_max) return false;
  ++c.tries;
  ++counters_[counter::repeated_commands];
  send_again_soon(c);
  return true;
}

coro::duration clients::operation_most() const {
  return plan_.load.deadline_most * (plan_.load.session_clients != 0 ? 1 + tries_max : 1);
}

void clients::send_again_soon(client& c) {
  ++c.generation; // answers to the earlier attempt are too late
  clock_.after(random_.between(coro::duration(1ms), coro::duration(200ms)),
               [this, n = c.number, g = c.generation] { send_again(n, g); });
}

void clients::send_again(std::uint32_t number, std::uint32_t generation) {
  client& c = clients_[number];
  if (c.generation != generation) return;
  const std::optional<node_id> at = whom(c);
  if (!at) {
    clock_.after(50ms, [this, number, generation] { send_again(number, generation); });
    return;
  }
  c.asked = *at;
  watch(c);
  clock_.record("again", at->value(), history_[c.current].id, c.tries);
  if (c.what == client::doing::asking_again)
    send_command(c, command_of(history_[c.current]));
  else
    send_write(c, history_[c.current]);
}

/// After an operation has ended, some clients repeat it although they have its answer. Returns whether this one does.
bool clients::ask_again(client& c) {
  const operation& o = history_[c.current];
  if (!c.call || !o.writes()) return false;
  if (o.result == outcome::ok && !stopped_ && random_.below(8) == 0) {
    c.what = client::doing::asking_again;
    send_again_soon(c);
    return true;
  }
  if (plan_.load.hoards_answers ? random_.below(64) == 0 : random_.below(4) != 0) {
    if (o.result == outcome::ok) c.settled.emplace(c.call, c.current);
    c.call.answered = c.call.sequence;
    if (by_port(c)) port_.answered(c.number);
  }
  return false;
}

/// A session was opened, or a repeated command was answered.
void clients::ended_in_session(client& c, const kv::result<kv::reply>& r) {
  if (c.what == client::doing::opening) {
    if (const auto* opened = r ? std::get_if<kv::open_session_reply>(&(*r).body) : nullptr) {
      c.call = {.session = opened->session};
      ++counters_[counter::sessions];
    }
    return rest(c);
  }
  const operation& o = history_[c.current];
  operation told = o;
  if (r && (!take_reply(*r, told) || told.revision != o.revision || told.succeeded != o.succeeded ||
            told.results != o.results))
    cluster_.complain("a repeated command of a session got another answer: " + describe(o) + ", then " +
                      describe(told));
  if (!r && r.error().code() != kv::errc::session_unknown && r.error().code() != kv::errc::answer_not_kept)
    cluster_.complain("a repeated command of a session failed: " + describe(o) + ": " + r.error().message());
  if (!r && r.error().code() == kv::errc::session_unknown) c.call = {};
  ++counters_[counter::answers_repeated];
  rest(c);
}

/// The store refused a command of a session.
void clients::refused_in_session(client& c, const kv::error& e) {
  if (e.code() == kv::errc::session_answered || e.code() == kv::errc::session_call)
    cluster_.complain("a session's command is refused: " + e.message());
  const bool ended = e.code() == kv::errc::session_unknown;
  if (ended && has_long_sessions(c)) cluster_.complain("a session has ended early");
  if (ended) c.call = {};
  const bool open = e.code() == kv::errc::answer_not_kept || (ended && c.tries != 0);
  close(c, open ? outcome::unknown : outcome::not_applied);
}

} // namespace quorumd::sim
