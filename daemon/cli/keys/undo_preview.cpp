#include "daemon/cli/keys/undo_preview.hpp"

#include "config/exit_codes.hpp"
#include "daemon/cli/framework/escapes.hpp"
#include "daemon/cli/framework/node_settings.hpp"
#include "daemon/cli/framework/progress_bar.hpp"
#include "daemon/replication/mirror/mark.hpp"

namespace quorumd::cli {

coro::task<std::optional<client::call_error>> state_walk::read_page() {
  next_ = 0;
  if (file_ != nullptr) {
    page_ =
        file_->range({.key = rest_.key, .range_end = rest_.range_end, .limit = 1000, .skip_count = true}).value().kvs;
    has_more_ = !page_.empty();
    if (has_more_) rest_.key = std::string(page_.back().key) + '\0';
    co_return std::nullopt;
  }
  client::call_result answer = co_await pages_.next();
  if (!answer) co_return answer.error();
  bytes_ = answer->bytes;
  page_ = std::move(std::get<kv::range_reply>(answer->reply.body).kvs);
  has_more_ = !pages_.done();
  co_return std::nullopt;
}

/// A user who may not read the marks learns of a link's copy when the cluster refuses the write.
coro::task<std::optional<client::call_error>> undo_preview::find_copies() {
  for (const std::string_view folder : {kv::mark_keys, mirror::marks_prefix}) {
    state_walk marks(session_, {std::string(folder), kv::prefix_end(folder)}, {});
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

coro::task<int> undo_preview::compare(state_walk* old, state_walk* now) {
  auto failed = co_await find_copies();
  progress_bar bar("compared", session_.loop.now());
  for (std::uint64_t count = 0; !failed;) {
    if (state_walk* const empty = old->needs_page() ? old : now; empty->needs_page()) {
      bar.update(-1, count, session_.loop.now());
      failed = co_await empty->read_page();
      continue;
    }
    const kv::key_value_view* const a = old->front();
    const kv::key_value_view* const b = now->front();
    if (a == nullptr && b == nullptr) co_return config::exit_code::ok;
    const int order = a == nullptr ? 1 : b == nullptr ? -1 : a->key.compare(b->key);
    if (const auto taken = take(order <= 0 ? a : nullptr, order >= 0 ? b : nullptr); !taken)
      co_return complain(taken.error());
    if (order <= 0) old->pop();
    if (order >= 0) now->pop();
    ++count;
  }
  bar.clear();
  co_return complain(*failed);
}

storage::result<void> undo_preview::take(const kv::key_value_view* old, const kv::key_value_view* now) {
  if (now != nullptr && (only_deleted_ || (old != nullptr && old->value == now->value && old->lease == now->lease)))
    return {};
  undo_step step{std::string((old != nullptr ? old : now)->key), {}, now != nullptr ? now->mod_revision : revision()};
  if (const bool copied = is_copy(step.key);
      copied || (old != nullptr && old->lease) || (now != nullptr && now->lease)) {
    if (++(copied ? copies_ : leased_) <= shown_max_)
      shown_.emplace_back(copied ? "skip copy" : "skip leased", step.key);
    return {};
  }
  if (old != nullptr) step.value = old->value;
  const std::uint64_t number = ++(now == nullptr ? restores_ : old == nullptr ? deletes_ : reverts_);
  if (number <= shown_max_) shown_.emplace_back(step.action(), step.key);
  return draft_.add(step);
}

std::string undo_preview::text(const std::string& goal) const {
  if (session_.json) {
    json_writer w;
    w.begin_object()
        .text("goal", goal)
        .number("restore", restores_)
        .number("revert", reverts_)
        .number("delete", deletes_);
    w.number("leased", leased_).number("copies", copies_).key("changes").begin_array();
    for (const auto& [action, key] : shown_) w.begin_object().text("action", action).bytes("key", key).end_object();
    return w.end_array().end_object().line();
  }
  std::string out;
  for (const auto& [action, key] : shown_) out += std::string(action) + '\t' + escaped_text(key) + '\n';
  if (const std::uint64_t more = restores_ + reverts_ + deletes_ + leased_ + copies_ - shown_.size(); more != 0)
    out += "and " + grouped(more) + " more; --dry-run lists all\n";
  out += "back to " + goal + ": restore " + counted(restores_, "deleted key") + ", revert " +
         counted(reverts_, "changed key") + ", delete " + counted(deletes_, "new key") + '\n';
  if (leased_ != 0) out += "left out: " + counted(leased_, "leased key") + '\n';
  if (copies_ != 0) out += "left out: " + counted(copies_, "key") + " of copies and their checkpoints\n";
  return out;
}

} // namespace quorumd::cli
