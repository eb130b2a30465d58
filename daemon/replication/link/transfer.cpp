#include "daemon/replication/link/transfer.hpp"

#include "consensus/types/invariant.hpp"

#include <algorithm>

namespace quorumd::link {
namespace {

/// The home keeps the revision of a long transfer for this time after each page.
constexpr std::chrono::seconds kept_for{60};

pass first_pass(const std::optional<mark>& m, revision position, bool was_refused) {
  using enum pass::step;
  if (m && m->pass && !was_refused) return *m->pass;
  const revision since = !m ? revision() : m->pass ? m->pass->since : m->whole ? position : revision();
  const pass::step doing = !m ? fill : was_refused ? sweep : m->whole ? changes : values;
  return {.doing = doing, .since = since, .first = since, .at = m && m->pass ? m->pass->at : since, .next = {}};
}

} // namespace

transfer::transfer(source& home, replica& copy, const key_span& keys, revision position, bool was_refused)
    : home_(home)
    , copy_(copy)
    , keys_(keys)
    , pass_(first_pass(copy.mark(), position, was_refused))
    , floats_(was_refused || !copy.mark() || !copy.mark()->pass)
    , is_new_(floats_ && pass_.doing != pass::step::sweep) {
  if (!pass_.next.starts_with(keys_.prefix)) pass_.next = keys_.prefix;
  if (!was_refused || !copy.mark()) return;
  shorter_.emplace();
  refused_ = copy.mark()->pass;
  if (refused_ && (refused_->doing == pass::step::sweep || !refused_->next.starts_with(keys_.prefix))) refused_.reset();
}

/// The usual delta has one page. Pins for those would use up the home's.
client::range_read transfer::next_page() const {
  return {.request = {.key = pass_.next,
                      .range_end = keys_.end,
                      .revision = floats_ ? revision() : pass_.at,
                      .page_bytes_max = std::min(home_.bytes_a_call(), copy_.limits().bytes_max)},
          .keep = is_new_ && pass_.doing == pass::step::changes ? std::chrono::seconds(0) : kept_for};
}

coro::task<std::optional<page>> transfer::read(client::range_read r) {
  std::optional<page> found = co_await home_.read(r);
  if (!found) {
    if (floats_ && pass_.doing != pass::step::changes)
      throw trouble{"the source says that its present revision is compacted"};
    floats_ = true;
    if (pass_.doing == pass::step::changes) pass_.doing = pass::step::values;
    co_return found;
  }
  if (floats_ && found->keys().revision < pass_.at) throw start_over{}; // the next check says why
  if (std::exchange(floats_, false)) pass_.at = found->keys().revision;
  if (std::exchange(is_new_, false)) pass_.first = pass_.at;
  co_return found;
}

coro::task<void> transfer::write_part(std::string next) {
  pass so_far = pass_;
  so_far.next = std::move(next);
  return copy_.write_part(take_rest(), std::move(so_far));
}

coro::task<bool> transfer::copy_page() {
  client::range_read r = next_page();
  if (pass_.since) r.request.min_mod_revision = pass_.since.next();
  if (pass_.doing == pass::step::changes) r.request.kind = kv::range_kind::changes;
  const bool repeats = refused_ && pass_.next < refused_->next;
  if (repeats) {
    r.request.range_end = refused_->next;
    r.request.min_mod_revision = std::max(pass_.since, refused_->first).next();
  }
  const std::optional<page> found = co_await read(r);
  if (!found) co_return false;
  for (const kv::key_value_view& one : found->keys().kvs) {
    if (!has_room(one.key.size() + one.value.size())) co_await write_part(std::string(one.key));
    staged_.add(std::string(one.key), replication::change::of_key(one.version == 0, std::string(one.value)));
  }
  pass_.next = found->next();
  if (!repeats || !pass_.next.empty()) co_return true;
  pass_.next = std::exchange(refused_, std::nullopt)->next;
  if (copy_.mark()->pass && copy_.mark()->pass->next != pass_.next) co_await write_part(pass_.next);
  co_return true;
}

coro::task<bool> transfer::sweep_page() {
  client::range_read r = next_page();
  r.request.keys_only = true;
  const std::optional<page> wanted = co_await read(r);
  if (!wanted) co_return false;
  if (!swept_from_) swept_from_ = pass_.at;
  const std::string end = wanted->next();
  if (!end.empty()) r.request.range_end = end;
  r.request.revision = {};
  r.request.page_bytes_max = copy_.limits().bytes_max;
  r.keep = {};
  const page held = co_await copy_.read(r);
  for (const kv::key_value_view& one : held.keys().kvs) {
    const auto at_home = std::ranges::equal_range(wanted->keys().kvs, one.key, {}, &kv::key_value_view::key);
    if (!at_home.empty()) {
      if (shorter_ && may_be_shorter(at_home.front())) shorter_->suspect(at_home.front());
      continue;
    }
    if (!has_room(one.key.size())) co_await write_part(std::string(one.key));
    staged_.add(std::string(one.key), {.what = replication::change::kind::erase});
  }
  pass_.next = held.keys().more ? held.next() : end;
  co_return true;
}

bool transfer::may_be_shorter(const kv::key_value_view& at_home) const {
  const revision copied = refused_ && at_home.key < refused_->next ? refused_->first : revision();
  return at_home.mod_revision > std::max({pass_.since, copied, copy_.shortened()});
}

/// The marks show a pass of values that has not begun, so any link can continue.
coro::task<void> transfer::shorten_page() {
  if (shorter_->needs_page()) {
    client::range_read r = next_page();
    shorter_->narrow(r.request);
    const std::optional<page> found = co_await read(r);
    if (!found) co_return;
    shorter_->take(*found);
  }
  std::vector<shorter_values::pair> shorter = co_await shorter_->compare(&copy_);
  for (shorter_values::pair& one : shorter) {
    if (!has_room(one.first.size() + one.second.size())) co_await write_part(keys_.prefix);
    staged_.add(std::move(one.first), replication::change::of_key(false, std::move(one.second)));
  }
  if (!shorter_->is_done()) co_return;
  if (staged_.size() != 0) co_await write_part(keys_.prefix);
  copy_.set_shortened(swept_from_);
  shorter_.reset();
}

coro::task<bool> transfer::step() {
  if (shorter_ && pass_.doing == pass::step::values) {
    co_await shorten_page();
    co_return false;
  }
  auto reading = pass_.doing == pass::step::sweep ? sweep_page() : copy_page();
  const bool was_read = co_await std::move(reading);
  if (!was_read) co_return false;
  QUORUMD_INVARIANT(!floats_, "the pass knows the revision of each page that it has read");
  // A whole copy stays whole as long as it can. Any other records its progress with each page.
  bool writes = !copy_.mark() || !copy_.mark()->whole;
  if (pass_.next.empty()) {
    if (pass_.doing != pass::step::values && pass_.first == pass_.at) co_return true;
    if (pass_.doing == pass::step::values) {
      pass_.doing = pass::step::sweep;
    } else { // the keys are of several revisions. The next sweep must see the staged ones
      pass_ = {.doing = pass::step::values, .since = pass_.first, .first = pass_.at, .at = pass_.at, .next = {}};
      writes = true;
    }
    pass_.next = keys_.prefix;
  }
  if (writes && staged_.size() != 0) co_await write_part(pass_.next); // a full quota refuses a mark alone
  co_return false;
}

} // namespace quorumd::link
