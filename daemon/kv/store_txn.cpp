#include "daemon/kv/store_walk.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace quorumd::kv {
namespace {

template <class T>
bool stands(compare_relation relation, const T& found, const T& operand) {
  switch (relation) {
  case compare_relation::equal:
    return found == operand;
  case compare_relation::greater:
    return operand < found;
  case compare_relation::less:
    return found < operand;
  case compare_relation::not_equal:
    return found != operand;
  }
  return false;
}

/// The number that a compare reads of a version, unless it compares the value.
std::uint64_t number_of(compare_target target, const version& v) {
  switch (target) {
  case compare_target::version:
    return v.number();
  case compare_target::create:
    return v.create().value();
  case compare_target::mod:
    return v.mod.value();
  case compare_target::lease:
    return v.lease().value();
  case compare_target::value:
    break;
  }
  return 0;
}

/// One byte beyond the operand decides every relation. So a compare costs no more than its own size for each key.
bool holds_for_value(const compare& c, const version& v) {
  if (v.delta().empty()) return stands(c.relation, v.base().stored(), c.value);
  std::string first(std::min(v.size(), c.value.size() + 1), '\0');
  v.copy_value_to(first);
  return stands(c.relation, std::string_view(first), c.value);
}

bool holds_for(const compare& c, const version& v) {
  if (c.target == compare_target::value) return holds_for_value(c, v);
  return stands(c.relation, static_cast<std::int64_t>(number_of(c.target, v)), c.number);
}

const std::vector<operation>& chosen(const txn& t, bool succeeded) {
  return succeeded ? t.success : t.failure;
}

/// The result of a compare over an empty range: it compares a record of zeros; a compare of values is false.
bool holds_for_none(const compare& c) {
  return c.target != compare_target::value && holds_for(c, version::none);
}

} // namespace

bool store::holds_for_one(const compare& c, revision at) const {
  const record* r = index_.find(c.key);
  const version* v = r == nullptr ? nullptr : r->at(at);
  return v == nullptr ? holds_for_none(c) : holds_for(c, *v);
}

sliced<bool> store::holds(const compare& c, run_state& s) const {
  bool any = false;
  walk w(tree_, c.key, c.range_end);
  for (;;) {
    if (!s.work.spend()) co_await w.pause(s.work);
    const record* r = w.next(exact(s.at));
    if (r == nullptr) break;
    const version* v = r->at(s.at);
    if (v == nullptr) continue;
    if (!look(s)) co_return false;
    any = true;
    if (c.target == compare_target::value) s.work.charge(std::min(v->size(), c.value.size()));
    if (!holds_for(c, *v)) co_return false;
  }
  co_return any || holds_for_none(c);
}

/// Returns false if the command has failed.
sliced<bool> store::decide(const txn& t, path& decided, run_state& s) const {
  bool succeeded = true;
  for (const compare& c : t.compares) {
    if (!s.work.spend()) co_await s.work.pause();
    if (c.range_end.empty()) {
      succeeded = holds_for_one(c, s.at);
    } else {
      const bool held = co_await holds(c, s);
      succeeded = held;
    }
    if (!succeeded) break;
  }
  if (s.failed) co_return false;
  decided.push_back(succeeded);
  for (const operation& o : chosen(t, succeeded)) {
    const txn* nested = std::get_if<txn>(&o.what);
    if (nested == nullptr) continue;
    const bool well = co_await decide(*nested, decided, s);
    if (!well) co_return false;
  }
  co_return true;
}

result<void> store::check(const txn& t, path::const_iterator& decided, const run_state& s) const {
  for (const operation& o : chosen(t, *decided++)) {
    result<void> ok;
    if (const put* p = std::get_if<put>(&o.what)) ok = check(*p);
    if (const range_request* r = std::get_if<range_request>(&o.what)) ok = check_readable(r->revision, s.floor, s.at);
    if (const txn* nested = std::get_if<txn>(&o.what)) ok = check(*nested, decided, s);
    if (!ok) return ok;
  }
  return {};
}

/// Undoes all changes of the command.
sliced<bool> store::undo(run_state& s) {
  change& c = *s.making;
  for (; c.subs != 0; --c.subs) {
    if (!s.work.spend()) co_await s.work.pause();
    record& r = changes_.of(changes_.size() - 1);
    changes_.pop_back();
    meter_.end_life(r.newest());
    forget(r.newest());
    const bool was_live = r.live();
    const lease_id was_of = r.newest().lease();
    copies_.subtract(r);
    r.pop_newest();
    meter_.begin_life(r.newest());
    copies_.add(r);
    if (was_of != r.newest().lease()) leases_.take_back(r, r.newest().lease(), was_of);
    if (was_live && !r.live()) tree_.became_dead(tree_.lower_bound(r.key()));
    if (!was_live && r.live()) tree_.became_live(tree_.lower_bound(r.key()));
    copies_.note(r, tree_);
    if (r.size() == 0) remove(r);
  }
  changed_ = now_;
  making_ = {};
  leases_.settle();
  co_return true;
}

sliced<result<reply>> store::execute(const txn& t) {
  path decided;
  const bool few = co_await decide(t, decided, *state_);
  if (!few) co_return error(*state_->failed);
  if (copies() != nullptr)
    if (const result<void> ok = copies_.check(t, {decided.data(), decided.size()}); !ok) co_return ok.error();
  path::const_iterator at = decided.begin();
  if (const result<void> ok = check(t, at, *state_); !ok) co_return ok.error();
  at = decided.begin();
  start_change();
  txn_reply done;
  const bool well = co_await run(t, done, at, *state_);
  if (!well) {
    co_await undo(*state_);
    co_return error(*state_->failed);
  }
  complete(making_);
  co_return reply{current_, std::move(done)};
}

sliced<result<reply>> store::execute_reads(const txn& t, run_state& s) {
  path decided;
  const bool few = co_await decide(t, decided, s);
  if (!few) co_return error(*s.failed);
  path::const_iterator at = decided.begin();
  if (const result<void> ok = check(t, at, s); !ok) co_return ok.error();
  at = decided.begin();
  txn_reply done;
  const bool well = co_await run(t, done, at, s);
  if (!well) co_return error(*s.failed);
  co_return reply{s.at, std::move(done)};
}

/// Reads of the current revision see earlier changes of the transaction.
sliced<bool> store::run(const range_request& r, range_reply& done, run_state& s) const {
  const revision latest = s.making == nullptr ? s.at : s.making->main;
  done.revision = s.making == nullptr || s.making->subs == 0 ? s.at : latest;
  const bool well = co_await read(r, r.revision ? r.revision : latest, done, s);
  co_return well;
}

sliced<bool> store::run(const txn& t, txn_reply& done, path::const_iterator& decided, run_state& s) {
  done.succeeded = *decided++;
  const std::vector<operation>& list = chosen(t, done.succeeded);
  done.responses.reserve(list.size());
  for (const operation& o : list) {
    if (!s.work.spend()) co_await s.work.pause();
    bool well = true;
    if (const txn* nested = std::get_if<txn>(&o.what)) {
      auto& to = std::get<txn_reply>(done.responses.emplace_back(operation_reply{txn_reply()}).what);
      well = co_await run(*nested, to, decided, s);
    } else if (const put* p = std::get_if<put>(&o.what)) {
      auto& to = std::get<put_reply>(done.responses.emplace_back(operation_reply{put_reply()}).what);
      well = run(*p, to, s);
    } else if (const delete_range* d = std::get_if<delete_range>(&o.what)) {
      auto& to = std::get<delete_range_reply>(done.responses.emplace_back(operation_reply{delete_range_reply()}).what);
      ++operations_.deletions;
      if (d->range_end.empty())
        well = erase_one(*d, to, s);
      else
        well = co_await run(*d, to, s);
    } else {
      auto& to = std::get<range_reply>(done.responses.emplace_back(operation_reply{range_reply()}).what);
      ++operations_.ranges;
      well = co_await run(std::get<range_request>(o.what), to, s);
    }
    if (!well) co_return false;
  }
  co_return true;
}

} // namespace quorumd::kv
