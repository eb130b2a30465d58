#include "daemon/undo/undo_writer.hpp"

namespace quorumd::client {

namespace {

kv::txn guarded_step(const undo_step& step) {
  kv::txn t;
  t.compares.push_back(
      {.key = step.key, .target = kv::compare_target::mod, .number = static_cast<std::int64_t>(step.seen.value())});
  t.success.push_back(step.value ? kv::operation{kv::put{.key = step.key, .value = *step.value}}
                                 : kv::operation{kv::delete_range{.key = step.key}});
  return t;
}

bool needs_smaller_batch(const call_error& e) {
  const kv::errc why = e.store().code();
  return e.code() == wire::request_errc::too_large || why == kv::errc::is_copy || why == kv::errc::request_too_large ||
         why == kv::errc::too_many_operations;
}

} // namespace

coro::task<undo_failure> undo_writer::run(revision current) {
  cluster_.loop.assert_here();
  failure failed = co_await follow_to(current);
  while (!failed) {
    const auto steps = plan_.next();
    if (!steps) co_return steps.error();
    if (steps->empty()) co_return undo_failure();
    failed = co_await write(*steps);
    if (failed) break;
    if (const auto marked = plan_.mark_done(std::exchange(too_large_, {})); !marked) co_return marked.error();
    observer_.progress(plan_.share_done(), report_.written);
  }
  co_return *failed;
}

coro::task<undo_writer::failure> undo_writer::follow_to(revision last) {
  for (std::chrono::milliseconds wait{0}; followed_.at <= last;) {
    if (wait > cluster_.timeout / 2)
      co_return call_error(wire::request_errc::timeout, cluster_.client.endpoint(), "the member lags");
    client_body body =
        watch_request{.key = keys_.key, .range_end = keys_.range_end, .start = followed_, .no_put = true, .wait = wait};
    const call_result answer = co_await cluster_.call(std::move(body));
    if (!answer && answer.error().store().code() == kv::errc::compacted) {
      if (!std::exchange(has_missed_deletions_, true)) observer_.deletions_missed();
      followed_ = {std::max(answer.error().store().bound(), followed_.at.next())};
      continue;
    }
    const auto* const changes = body_of<watch_reply>(answer);
    if (changes == nullptr) co_return failure_of(cluster_, answer);
    for (const kv::event& e : changes->events) deleted_.emplace(e.kv.key, e.kv.mod_revision);
    if (std::exchange(followed_, changes->next) == changes->next) wait = 2 * wait + std::chrono::milliseconds(1);
  }
  co_return std::nullopt;
}

/// The leader needs a moment to compact the history that these writes displace.
coro::task<call_result> undo_writer::commit(std::span<const undo_step> steps) {
  kv::txn all;
  for (const undo_step& step : steps) all.success.push_back({guarded_step(step)});
  const client_body body = kv::command(std::move(all));
  for (const coro::time_point deadline = cluster_.deadline();;) {
    call_result answer = co_await cluster_.call(body, client::repeat::idempotent);
    if (answer || answer.error().code() != wire::request_errc::no_space || cluster_.loop.now() > deadline)
      co_return answer;
    co_await cluster_.loop.timers().sleep_for(std::chrono::milliseconds(100));
  }
}

coro::task<undo_writer::failure> undo_writer::write(std::span<const undo_step> steps) {
  std::vector<undo_step> open;
  for (const undo_step& step : steps)
    if (step.value && deleted_.contains(step.key))
      leave(step);
    else
      open.push_back(step);
  failure failed;
  if (!open.empty()) failed = co_await write_some(open);
  co_return failed;
}

coro::task<undo_writer::failure> undo_writer::write_some(std::span<const undo_step> steps) {
  QUORUMD_INVARIANT(!steps.empty(), "a transaction of an undo has steps");
  const call_result answer = co_await commit(steps);
  failure failed;
  if (!answer && steps.size() > 1 && needs_smaller_batch(answer.error())) {
    failed = co_await write_some(steps.first(steps.size() / 2));
    if (!failed) failed = co_await write_some(steps.subspan(steps.size() / 2));
    co_return failed;
  }
  if (!answer && answer.error().store().code() == kv::errc::is_copy) {
    ++report_.copies;
    co_return failed;
  }
  if (!answer && needs_smaller_batch(answer.error())) {
    too_large_.push_back(steps.front());
    observer_.too_large(steps.front().key, answer.error());
    co_return failed;
  }
  const auto* const done = reply_of<kv::txn_reply>(answer);
  if (done == nullptr || done->responses.size() != steps.size()) co_return failure_of(cluster_, answer);
  const revision at = body_of<kv::reply>(answer)->revision;
  failed = co_await follow_to(at.prev());
  for (std::size_t i = 0; i != steps.size() && !failed; ++i) {
    if (const auto* const one = std::get_if<kv::txn_reply>(&done->responses[i].what);
        one == nullptr || !one->succeeded) {
      failed = co_await examine(&steps[i]);
      continue;
    }
    followed_ = std::max(followed_, kv::change_place{at.next()}); // that revision is this writer's
    if (const auto its = deleted_.find(steps[i].key); its == deleted_.end() || its->second >= at) {
      ++report_.written;
      continue;
    }
    leave(steps[i]);
    const undo_step back{steps[i].key, std::nullopt, at};
    const call_result taken_back = co_await commit({&back, 1});
    if (!taken_back) failed = taken_back.error();
  }
  co_return failed;
}

/// An earlier attempt may have written the key.
coro::task<undo_writer::failure> undo_writer::examine(const undo_step* refused) {
  client_body body = range_read{.request = {.key = refused->key}};
  const call_result answer = co_await cluster_.call(std::move(body));
  const auto* const found = body_of<kv::range_reply>(answer);
  if (found == nullptr) co_return failure_of(cluster_, answer);
  if (found->kvs.empty() ? !refused->value : refused->value == found->kvs.front().value && !found->kvs.front().lease)
    ++report_.written;
  else
    leave(*refused);
  co_return std::nullopt;
}

void undo_writer::leave(const undo_step& step) {
  constexpr std::uint64_t named_max = 100;
  if (++report_.newer <= named_max) report_.some_newer.push_back(step.key);
}

} // namespace quorumd::client
