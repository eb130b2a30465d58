#include "daemon/mirror/replica.hpp"

#include "coro/entropy.hpp"

namespace quorumd::mirror {

bool replica::load() {
  staged_ = {};
  pb::RangeRequest r;
  r.set_key(mark_key_);
  const std::int64_t before = marked_at_;
  take_mark(keys_.cluster().call<pb::RangeResponse>("KV/Range", r));
  return marked_at_ != before;
}

void replica::take_mark(const pb::RangeResponse& r) {
  mark_ = r.kvs().empty() ? std::nullopt : mark::parse(r.kvs(0).value());
  marked_at_ = r.kvs().empty() ? 0 : r.kvs(0).mod_revision();
}

bool replica::fits(std::size_t changes, std::size_t bytes) const {
  const std::size_t mark_bytes = 512 + 3 * mark_key_.size();
  const std::size_t change_bytes = 24 + 2 * keys_.prefix().size();
  return changes <= 1 || (changes <= width_ * width_ && mark_bytes + bytes + changes * change_bytes <= bytes_max_);
}

bool replica::may_erase(const std::string& first, const std::string& last) const {
  return keys_.prefix() + last < marks_prefix || keys_.prefix() + first >= kv::prefix_end(marks_prefix);
}

void replica::stage(std::string name, change c) {
  if (!fits(staged_.size() + 1, staged_.bytes() + name.size() + c.text.size())) flush();
  staged_.add(std::move(name), std::move(c));
}

void replica::flush() {
  mirror::mark between = mark_.value_or(mirror::mark());
  if (std::exchange(between.state, mark::phase::copying) != mark::phase::copying) between.whole_at = marked_at_;
  if (between.source != source_) between.revision = 0;
  commit(between);
}

void replica::fill(pb::RequestOp& op, const std::string& name, const change& c) const {
  if (c.what == change::kind::erase) {
    op.mutable_request_delete_range()->set_key(keys_.prefix() + name);
    if (!c.text.empty()) op.mutable_request_delete_range()->set_range_end(keys_.prefix() + c.text);
    return;
  }
  pb::PutRequest& put = *op.mutable_request_put();
  put.set_key(keys_.prefix() + name);
  put.set_value(c.text);
  put.set_lease(c.lease);
  put.set_ignore_value(c.what == change::kind::attach);
}

pb::TxnRequest replica::transaction(const mirror::mark& next) const {
  pb::TxnRequest t;
  pb::Compare& unchanged = *t.add_compare();
  unchanged.set_key(mark_key_);
  unchanged.set_target(pb::Compare::MOD);
  unchanged.set_mod_revision(marked_at_);
  t.add_failure()->mutable_request_range()->set_key(mark_key_);
  pb::TxnRequest* nested = nullptr;
  for (std::size_t n = 0; const auto& [name, c] : staged_.changes()) {
    if (n++ % width_ == 0) nested = t.add_success()->mutable_request_txn();
    fill(*nested->add_success(), name, c);
  }
  pb::PutRequest& put = *t.add_success()->mutable_request_put();
  put.set_key(mark_key_);
  put.set_value(next.text());
  return t;
}

void replica::learn_limits(const grpc_status& s) {
  const bool too_many = mentions(s, "too many operations");
  if (!too_many && !is_too_large(s)) return;
  if (staged_.size() <= 1)
    throw failure(keys_.cluster().name() + ": " + s.text + ", with one change of " + std::to_string(staged_.bytes()) +
                  " bytes. Raise the target's limit (--max-request-bytes, limits.request_bytes_max)");
  if (too_many)
    width_ /= 2;
  else
    bytes_max_ = std::min(kv::request_bytes_max, bytes_max_ / 2);
  throw start_over{};
}

void replica::commit(mirror::mark next) {
  next.source = source_;
  next.write = coro::system_entropy().next();
  pb::TxnResponse answer;
  const grpc_status s = keys_.cluster().attempt("KV/Txn", transaction(next), answer);
  learn_limits(s);
  keys_.cluster().check(s, answer.header());
  staged_ = {};
  if (answer.succeeded()) {
    mark_ = next;
    marked_at_ = answer.header().revision();
    return;
  }
  if (!answer.responses().empty()) take_mark(answer.responses(0).response_range());
  if (!mark_ || mark_->write != next.write) throw start_over{};
}

} // namespace quorumd::mirror
