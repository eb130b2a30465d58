#include "daemon/replication/link/replica.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>
#include <format>
#include <utility>

namespace quorumd::link {

replica::replica(cluster_end& target, const cluster_end& line, const home_calendar& calendar, const key_span& keys,
                 const line_options& o)
    : target_(target)
    , line_(line)
    , calendar_(calendar)
    , keys_(keys)
    , mark_key_(mark_key_of(keys.prefix))
    , limits_{.changes_max = o.changes_max, .bytes_max = o.bytes_max, .change_bytes = 96} {}

coro::task<moment> replica::time() {
  const client::client_answer answer = co_await target_.ask(client::health_request{}, "tell its time");
  const auto& health = target_.expect<client::health_reply>(answer.reply.body);
  const std::uint64_t unix_ms = health.unix_ms == 0 && mark_ ? mark_->as_of.unix_ms : health.unix_ms;
  const moment now{.unix_ms = unix_ms, .boot = target_.server().boot, .boot_ms = health.boot_ms};
  if (!health.serving) co_await target_.get(mark_key_); // a link needs only the quorum of its own group
  co_return now;
}

void replica::take_mark(const kv::range_reply& r) {
  if (r.kvs.empty() || text_ != r.kvs.front().value) shortened_ = {};
  text_ = r.kvs.empty() ? std::nullopt : std::optional<std::string>(r.kvs.front().value);
  mark_ = text_ ? mark::parse(*text_) : std::nullopt;
  is_rebased_ = false;
  marked_at_ = text_ ? r.kvs.front().mod_revision : revision();
}

coro::task<void> replica::load() {
  const page found = co_await target_.get(mark_key_);
  take_mark(found.keys());
  if (text_ && !mark_)
    throw trouble{std::format("{} has a checkpoint of {} that cannot be read. Run 'quorumd link reset' there",
                              target_.name(), keys_.prefix)};
  if (text_) co_return;
  client::client_body body = client::range_read{
      .request = {.key = keys_.prefix, .range_end = keys_.end, .revision = found.keys().revision, .count_only = true}};
  const client::client_answer counted = co_await target_.ask(std::move(body), std::format("read {}", keys_.prefix));
  if (target_.expect<kv::range_reply>(counted.reply.body).count != 0)
    throw trouble{
        std::format("{} has keys of its own under {}. To replace them by a copy, run 'quorumd link reset --force' "
                    "there. If they are the copy of another prefix, run 'quorumd link release' first",
                    target_.name(), keys_.prefix)};
}

void replica::set_home(std::string name, std::string id, kv::timeline_id timeline, std::uint64_t accepted_ms) {
  if (id != home_id_ || timeline != timeline_ || !timeline) shortened_ = {};
  home_ = std::move(name);
  home_id_ = std::move(id);
  timeline_ = timeline;
  accepted_ms_ = accepted_ms;
}

mark replica::next_mark(const replication::delta& changes, revision at) const {
  link::mark next = mark_.value_or(link::mark());
  next.home = home_;
  next.home_id = home_id_;
  next.timeline = timeline_;
  next.accepted_ms = std::max(next.accepted_ms, accepted_ms_);
  next.followed_ms = calendar_.unix_ms();
  next.diverged = false;
  if (changes.size() != 0 || !next.whole || (timeline_ && !next.changed.timeline)) next.changed = {timeline_, at};
  return next;
}

coro::task<void> replica::write_whole(replication::delta changes, revision at, std::optional<moment> as_of) {
  link::mark next = next_mark(changes, at);
  QUORUMD_INVARIANT(at && (!next.whole || at >= next.revision), "a whole copy shows a revision, and never goes back");
  next.as_of = as_of.value_or(next.as_of);
  next.revision = at;
  next.whole = true;
  next.whole_at = {};
  next.pass.reset();
  return write(std::move(changes), std::move(next));
}

coro::task<void> replica::write_part(replication::delta changes, pass so_far) {
  link::mark next = next_mark(changes, so_far.at);
  if (std::exchange(next.whole, false)) next.whole_at = marked_at_;
  QUORUMD_INVARIANT(so_far.at && so_far.since <= so_far.first && so_far.first <= so_far.at,
                    "the revisions of a pass are in order, so that any link can continue it");
  next.pass = std::move(so_far);
  return write(std::move(changes), std::move(next));
}

coro::task<void> replica::write_diverged(link::mark next) {
  next.diverged = true;
  return write({}, std::move(next));
}

kv::txn replica::transaction(const replication::delta& changes, const std::string& next) const {
  for (const auto& [key, c] : changes.changes())
    QUORUMD_INVARIANT(key.starts_with(keys_.prefix), "a link changes only the keys of its prefix");
  kv::txn t = replication::checkpointed_write(changes, mark_key_, text_, next);
  if (!text_) t.compares.push_back({.key = keys_.prefix, .range_end = keys_.end, .value = {}});
  return t;
}

void replica::learn_limits(const client::call_error& e, const replication::delta& changes) {
  using enum replication::delta_limits::excess;
  const kv::errc said = e.store().code();
  const bool too_many = said == kv::errc::too_many_operations;
  const bool too_large = said == kv::errc::request_too_large || e.code() == wire::request_errc::too_large;
  trouble refused = target_.refusal(std::format("write {}", keys_.prefix), e);
  refused.is_of_write = true;
  if (too_large) refused.what += ". Raise limits.request_bytes_max there: a value needs 8 KiB more than at its source";
  if ((!too_many && !too_large) || !limits_.lower(too_many ? operations : bytes, changes.size(), changes.bytes()))
    throw refused;
  throw start_over{};
}

coro::task<void> replica::write(replication::delta changes, link::mark next) {
  const std::uint64_t moved = line_.bytes_moved();
  next.bytes += moved - counted_;
  shortened_ = std::min(shortened(), next.pass ? next.pass->at : next.revision);
  const std::string text = next.text();
  client::client_body body = kv::command(transaction(changes, text));
  const client::call_result answer = co_await target_.move(std::move(body));
  if (!answer) learn_limits(answer.error(), changes);
  const auto& reply = target_.expect<kv::reply>(answer->reply.body);
  const auto& ran = target_.expect<kv::txn_reply>(reply.body);
  marked_at_ = reply.revision;
  written_ = true;
  if (!ran.succeeded) {
    if (ran.responses.empty()) throw target_.nonsense("an answer of the wrong kind");
    take_mark(target_.expect<kv::range_reply>(ran.responses.front().what));
    if (text_ != text) throw start_over{}; // otherwise an earlier attempt has taken effect
  }
  text_ = text;
  mark_ = std::move(next);
  is_rebased_ = false;
  counted_ = moved;
}

coro::task<page> replica::read(client::range_read r) {
  std::optional<page> found = co_await read_past(r);
  if (!found) throw target_.nonsense("that its present revision is compacted");
  co_return std::move(*found);
}

} // namespace quorumd::link
