#include "daemon/replication/mirror/replica.hpp"

#include "coro/entropy.hpp"

#include <algorithm>
#include <format>
#include <variant>
#include <vector>

namespace quorumd::mirror {
namespace {

using namespace std::chrono_literals;

/// Bounds of the transactions that are under way together.
constexpr std::size_t round_steps_max = 256;
constexpr std::size_t round_bytes_max = std::size_t{2} * 1024 * 1024;
/// A larger copy is not scanned for each write, because the target visits every key for a scan.
constexpr std::int64_t always_scanned_keys = 10'000;

/// A replication::checkpointed_write() in etcd's API.
pb::TxnRequest message_of(const kv::txn& from) {
  pb::TxnRequest t;
  for (const kv::compare& c : from.compares) {
    pb::Compare& to = *t.add_compare();
    to.set_key(std::string(c.key));
    to.set_target(c.target == kv::compare_target::value ? pb::Compare::VALUE : pb::Compare::VERSION);
    if (c.target == kv::compare_target::value)
      to.set_value(std::string(c.value));
    else
      to.set_version(c.number);
  }
  for (const kv::operation& op : from.success) {
    if (const auto* put = std::get_if<kv::put>(&op.what)) {
      pb::PutRequest& to = *t.add_success()->mutable_request_put();
      to.set_key(std::string(put->key));
      to.set_value(std::string(put->value));
      to.set_lease(static_cast<std::int64_t>(put->lease.value()));
      to.set_ignore_value(put->ignore_value);
    } else if (const auto* erase = std::get_if<kv::delete_range>(&op.what)) {
      pb::DeleteRangeRequest& to = *t.add_success()->mutable_request_delete_range();
      to.set_key(std::string(erase->key));
      to.set_range_end(std::string(erase->range_end));
    } else {
      *t.add_success()->mutable_request_txn() = message_of(std::get<kv::txn>(op.what));
    }
  }
  for (const kv::operation& op : from.failure)
    t.add_failure()->mutable_request_range()->set_key(std::string(std::get<kv::range_request>(op.what).key));
  return t;
}

/// A transaction that runs the one of these that expects the current mark. They are sorted by that mark.
pb::TxnRequest whichever_fits(std::span<const pb::TxnRequest> sorted) {
  if (sorted.size() == 1) return sorted.front();
  const std::size_t half = sorted.size() / 2;
  pb::TxnRequest t;
  *t.add_compare() = sorted[half].compare(0);
  t.mutable_compare(0)->set_result(pb::Compare::LESS);
  *t.add_success()->mutable_request_txn() = whichever_fits(sorted.first(half));
  *t.add_failure()->mutable_request_txn() = whichever_fits(sorted.subspan(half));
  return t;
}

pb::TxnRequest then_read(pb::TxnRequest first, const std::string& key) {
  pb::TxnRequest t;
  *t.add_success()->mutable_request_txn() = std::move(first);
  t.add_success()->mutable_request_range()->set_key(key);
  return t;
}

} // namespace

bool replica::load() {
  staged_ = {};
  return read_mark();
}

bool replica::read_mark() {
  pb::RangeRequest r;
  r.set_key(mark_key_);
  const auto before = text_;
  const auto answer = keys_.cluster().call<pb::RangeResponse>("KV/Range", r);
  take_mark(answer);
  if (answer.header().revision() != revision_) last_of_others_ = revision_ = answer.header().revision();
  return text_ != before;
}

void replica::take_mark(const pb::RangeResponse& r) {
  const auto text = r.kvs().empty() ? std::nullopt : std::optional(r.kvs(0).value());
  has_moved_ |= revision_ != 0 && text != text_;
  text_ = text;
  mark_ = text ? mark::parse(*text) : std::nullopt;
  marked_at_ = text ? r.kvs(0).mod_revision() : 0;
}

bool replica::may_erase(const std::string& first, const std::string& last) const {
  return std::ranges::all_of(left_out, [&](std::string_view own) {
    return keys_.prefix() + last < own || keys_.prefix() + first >= kv::prefix_end(own);
  });
}

void replica::stage(std::string name, change c, mark::phase between) {
  if (!fits(staged_.size() + 1, staged_.bytes() + name.size() + c.text.size())) flush(between);
  staged_.add(std::move(name), std::move(c));
}

void replica::flush(mark::phase between) {
  mirror::mark next = mark_.value_or(mirror::mark());
  if (next.state == mark::phase::following || next.has_ended()) next.whole_at = marked_at_;
  if (next.source != source_) next.revision = 0;
  if (between == mark::phase::copying) note_part(next);
  next.state = between;
  commit(next);
}

/// `next` still has the state and the source of the present mark.
void replica::note_part(mirror::mark& next) const {
  if (aim_.revision <= 0) throw failure("the source's answers name no revision, so they are not etcd's");
  const mark::origin now{.after = revision_, .revision = aim_.revision};
  const bool is_first_copy = next.source != source_ || aim_.revision < next.latest(); // only --overwrite goes back
  if (is_first_copy) {
    next.revision = 0;
    next.unix_ms = aim_.unix_ms;
  }
  if (is_first_copy || next.state != mark::phase::copying) next.parts = {now, now};
  if (!next.parts) return; // a copy that 0.7.0 began has keys of unknown origin
  if (next.parts->last.revision != aim_.revision) next.parts->last = now;
  next.timeline = aim_.timeline;
}

mark replica::signed_mark(mirror::mark next) const {
  next.source = source_;
  next.write = coro::system_entropy().next();
  next.shares_leases = shares_leases_ || (mark_ && mark_->source == source_ && mark_->shares_leases);
  return next;
}

pb::TxnRequest replica::transaction(const delta& changes, const std::optional<std::string>& before,
                                    const mirror::mark& next) const {
  delta keyed;
  for (auto [name, c] : changes.changes()) {
    if (c.what == change::kind::erase && !c.text.empty()) c.text.insert(0, keys_.prefix());
    keyed.add(keys_.prefix() + name, std::move(c));
  }
  return message_of(replication::checkpointed_write(keyed, mark_key_, before, next.text()));
}

/// Throws unless the target took the transaction, and learns its limits.
void replica::check(const grpc_status& s, const pb::ResponseHeader& h, std::size_t changes, std::size_t bytes) {
  if (mentions(s, "lease not found") || mentions(s, "key not found")) throw start_over{}; // a lease has ended there
  const bool too_many = mentions(s, "too many operations");
  if (!too_many && !is_too_large(s)) return keys_.cluster().check(s, h);
  using excess = replication::delta_limits::excess;
  if (!limits_.lower(too_many ? excess::operations : excess::bytes, changes, bytes))
    throw failure(std::format(
        "{}: {}, with one change of {} bytes. Raise the target's limit (--max-request-bytes, limits.request_bytes_max)",
        keys_.cluster().name(), s.text, bytes));
  throw start_over{};
}

/// No mirror of this copy has written after `since`, up to `until`. Only a whole copy must keep all its keys, because
/// others may have leases.
void replica::object_to_clients(std::int64_t since, std::int64_t until, bool is_whole) {
  const coro::time_point began = loop_.now();
  if (overwrite_ || until <= since || began < next_scan_) return;
  try {
    const std::int64_t keys = keys_.count(until);
    if (keys_.has_newer(since, until) || (is_whole && keys_.count(since) != keys))
      throw objection{"a client writes to the copy in the target"};
    if (keys > always_scanned_keys) next_scan_ = loop_.now() + (loop_.now() - began) * 20;
  } catch (const start_over& why) {
    if (!why.lacks_history) throw; // after a compaction only the next verification finds a deletion
  }
}

void replica::look_before_writing() {
  if (overwrite_) return;
  if (read_mark()) throw start_over{};
  object_to_clients(marked_at_, revision_, mark_ && mark_->state == mark::phase::following);
}

void replica::commit(mirror::mark next) {
  look_before_writing();
  const std::int64_t looked_at = revision_;
  const bool was_whole = mark_ && mark_->state == mark::phase::following;
  next = signed_mark(next);
  pb::TxnResponse answer;
  const grpc_status s = keys_.cluster().attempt("KV/Txn", transaction(staged_, text_, next), answer);
  check(s, answer.header(), staged_.size(), staged_.bytes());
  staged_ = {};
  if (answer.succeeded()) {
    text_ = next.text();
    mark_ = next;
    marked_at_ = answer.header().revision();
    has_moved_ = true;
  } else {
    if (!answer.responses().empty()) take_mark(answer.responses(0).response_range());
    if (!mark_ || mark_->write != next.write) throw start_over{};
  }
  own_write_ = next.write;
  revision_ = marked_at_;
  if (marked_at_ != looked_at + 1) last_of_others_ = marked_at_ - 1;
  if (!next.has_ended()) object_to_clients(looked_at, marked_at_ - 1, was_whole);
}

/// Sends as many transactions as steps take part. Each step needs the mark of the one before, so no step can overtake
/// another. If `is_in_order`, each transaction has one step. Otherwise all are alike, and take whichever step is next.
replica::round replica::commit_round(std::span<const delta> steps, bool is_in_order) {
  std::vector<pb::TxnRequest> chain;
  std::vector<std::uint64_t> writes;
  std::size_t changes = 0;
  std::size_t bytes = 0;
  for (std::optional<std::string> before = text_; const delta& step : steps) {
    const std::size_t more = step.bytes() + limits_.checkpoint_bytes;
    if (!chain.empty() &&
        (is_in_order ? bytes > round_bytes_max
                     : !fits_in_order(changes + step.size(), bytes + more) || bytes * chain.size() > round_bytes_max))
      break;
    const mirror::mark next = signed_mark(*mark_);
    chain.push_back(transaction(step, std::exchange(before, next.text()), next));
    chain.back().clear_failure();
    writes.push_back(next.write);
    changes += step.size();
    bytes += more;
  }
  if (!is_in_order) {
    std::sort(chain.begin(), chain.end(),
              [](const auto& a, const auto& b) { return a.compare(0).value() < b.compare(0).value(); });
    const pb::TxnRequest any = whichever_fits(chain);
    chain.assign(chain.size(), any);
  }
  for (pb::TxnRequest& t : chain) t = then_read(std::move(t), mark_key_);

  const auto outcomes = keys_.cluster().attempt_all<pb::TxnResponse>("KV/Txn", chain);
  for (std::size_t n = 0; n != outcomes.size(); ++n) {
    const auto& [status, answer] = outcomes[n];
    check(status, answer.header(), is_in_order ? steps[n].size() : changes, is_in_order ? steps[n].bytes() : bytes);
    if (answer.responses_size() != 2)
      throw failure(std::format("{}: its answer is not etcd's", keys_.cluster().name()));
    if (answer.header().revision() <= revision_) continue;
    last_of_others_ = revision_ = answer.header().revision();
    take_mark(answer.responses(1).response_range());
    if (mark_ && std::ranges::contains(writes, mark_->write)) own_write_ = mark_->write;
  }
  const auto last = std::find(writes.begin(), writes.end(), own_write_);
  if (last == writes.end() || !is_own()) throw start_over{};
  return {.sent = writes.size(), .applied = static_cast<std::size_t>(last - writes.begin()) + 1};
}

/// quorumd applies the writes of a connection in their order, and etcd in any order.
void replica::commit_in_order(std::span<const delta> steps) {
  const coro::time_point began = loop_.now();
  if (read_mark()) throw start_over{};
  // Without an order the bytes of a round grow with the square of its steps, so only a slow line gets many.
  const auto unordered_max = std::clamp<std::size_t>(static_cast<std::size_t>((loop_.now() - began) / 1ms), 8, 32);
  object_to_clients(marked_at_, revision_, false);
  for (bool is_in_order = true; !steps.empty();) {
    const std::size_t tried = std::min(is_in_order ? round_steps_max : unordered_max, steps.size());
    const round done = commit_round(steps.first(tried), is_in_order);
    is_in_order &= done.applied == done.sent;
    steps = steps.subspan(done.applied);
  }
}

} // namespace quorumd::mirror
