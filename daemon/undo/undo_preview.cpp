#include "daemon/undo/undo_preview.hpp"

#include "daemon/replication/mirror/mark.hpp"

namespace quorumd::client {

coro::task<std::optional<call_error>> state_walk::read_page() {
  next_ = 0;
  if (file_ != nullptr) {
    page_ =
        file_->range({.key = rest_.key, .range_end = rest_.range_end, .limit = 1000, .skip_count = true}).value().kvs;
    has_more_ = !page_.empty();
    if (has_more_) rest_.key = std::string(page_.back().key) + '\0';
    co_return std::nullopt;
  }
  call_result answer = co_await pages_.next();
  if (!answer) co_return answer.error();
  bytes_ = answer->bytes;
  page_ = std::move(std::get<kv::range_reply>(answer->reply.body).kvs);
  has_more_ = !pages_.done();
  co_return std::nullopt;
}

/// A user who may not read the marks learns of a link's copy when the cluster refuses the write.
coro::task<std::optional<call_error>> undo_preview::find_copies() {
  for (const std::string_view folder : {kv::mark_keys, mirror::marks_prefix}) {
    state_walk marks(cluster_, {std::string(folder), kv::prefix_end(folder)}, {});
    while (marks.needs_page()) {
      auto failed = co_await marks.read_page();
      if (failed && failed->is_refusal()) break;
      if (failed) co_return failed;
      for (; marks.front() != nullptr; marks.pop()) {
        const auto mirrored = mirror::mark::parse(std::string(marks.front()->value));
        if (folder == kv::mark_keys || (mirrored && !mirrored->has_ended()))
          add_copy(marks.front()->key.substr(folder.size()));
      }
    }
  }
  for (const std::string_view folder : mirror::left_out) add_copy(folder);
  co_return std::nullopt;
}

/// No prefix in the set begins with another one.
void undo_preview::add_copy(std::string_view prefix) {
  if (is_copy(prefix)) return;
  auto next = std::next(copied_prefixes_.emplace(prefix).first);
  while (next != copied_prefixes_.end() && next->starts_with(prefix)) next = copied_prefixes_.erase(next);
}

bool undo_preview::is_copy(std::string_view key) const {
  const auto later = copied_prefixes_.upper_bound(key);
  return later != copied_prefixes_.begin() && key.starts_with(*std::prev(later));
}

coro::task<undo_failure> undo_preview::compare(state_walk* old, state_walk* now) {
  cluster_.loop.assert_here();
  auto failed = co_await find_copies();

  for (std::uint64_t count = 0; !failed;) {
    if (state_walk* const empty = old->needs_page() ? old : now; empty->needs_page()) {
      observer_.progress(-1, count);
      failed = co_await empty->read_page();
      continue;
    }
    const kv::key_value_view* const a = old->front();
    const kv::key_value_view* const b = now->front();
    if (a == nullptr && b == nullptr) co_return undo_failure();
    const int order = a == nullptr ? 1 : b == nullptr ? -1 : a->key.compare(b->key);
    if (const auto taken = take(order <= 0 ? a : nullptr, order >= 0 ? b : nullptr); !taken) co_return taken.error();
    if (order <= 0) old->pop();
    if (order >= 0) now->pop();
    ++count;
  }
  co_return *failed;
}

storage::result<void> undo_preview::take(const kv::key_value_view* old, const kv::key_value_view* now) {
  QUORUMD_INVARIANT(old != nullptr || now != nullptr, "one of the two states has the key");
  if (now != nullptr && (only_deleted_ || (old != nullptr && old->value == now->value && old->lease == now->lease)))
    return {};
  undo_step step{std::string((old != nullptr ? old : now)->key), {}, now != nullptr ? now->mod_revision : revision()};
  if (const bool copied = is_copy(step.key);
      copied || (old != nullptr && old->lease) || (now != nullptr && now->lease)) {
    if (++(copied ? summary_.copies : summary_.leased) <= examples_max_)
      summary_.examples.emplace_back(copied ? "skip copy" : "skip leased", step.key);
    return {};
  }
  if (old != nullptr) step.value = old->value;
  const std::uint64_t number = ++(now == nullptr   ? summary_.restores
                                  : old == nullptr ? summary_.deletes
                                                   : summary_.reverts);
  if (number <= examples_max_) summary_.examples.emplace_back(step.action(), step.key);
  return draft_.add(step);
}

} // namespace quorumd::client
