#include "daemon/replication/standby/verifier.hpp"

#include "config/phrases/phrases.hpp"
#include "daemon/kv/key_ranges.hpp"
#include "daemon/replication/standby/source_changes.hpp"

#include <algorithm>
#include <chrono>
#include <format>

namespace quorumd::standby {
namespace {

/// Events wait while a page is compared, so it is small.
constexpr std::uint64_t page_keys = 1000;
constexpr std::uint64_t page_bytes = std::uint64_t{512} * 1024;
constexpr std::size_t bound_bytes_max = 4096;
/// The pause after a page, in times of that page. So the source spends at most a twentieth of one CPU.
constexpr int pause_factor = 19;
constexpr auto pause_after_compaction = std::chrono::milliseconds(100);
constexpr auto pause_between_rounds = std::chrono::seconds(10);

bool is_equal(const kv::source_record& a, const kv::key_value_view& b) {
  return a.key == b.key && a.create == b.create_revision && a.mod == b.mod_revision && a.version == b.version &&
         a.lease == b.lease && a.value == b.value.text();
}

/// Whether the source's key can be what became of the standby's after that revision. `own` is null if it has none.
bool may_descend(const kv::source_record& theirs, const kv::key_value_view* own, revision since) {
  if (theirs.create > since) return true;
  if (own == nullptr) return false;
  return theirs.mod <= since ? is_equal(theirs, *own)
                             : theirs.create == own->create_revision && theirs.version > own->version;
}

} // namespace

/// The standby's page bounds the source's, because etcd walks over all keys of a range even for a few.
verifier::verdict verifier::compare_page(const std::string& from, const std::string& end, source_at when) {
  const revision at = target_.current();
  const client::call_result answer = target_.call(client::range_read{.request = {.key = from,
                                                                                 .range_end = end,
                                                                                 .limit = page_keys,
                                                                                 .revision = at,
                                                                                 .page_bytes_max = page_bytes,
                                                                                 .skip_count = true}});
  if (answer.has_error() && answer.error().store().code() == kv::errc::compacted)
    throw start_over{}; // another replicator runs
  const auto& page = target_.body_in<kv::range_reply>(answer);
  verdict v;
  if (page.more && !page.kvs.empty()) v.next_key = std::string(page.kvs.back().key) + '\0';

  mirror::pb::RangeRequest range;
  range.set_key(from);
  // A request has no space for two of the longest keys.
  const bool is_long = v.next_key && v.next_key->size() > bound_bytes_max;
  range.set_range_end(is_long ? kv::prefix_end(v.next_key->substr(0, bound_bytes_max)) : v.next_key.value_or(end));
  range.set_revision(when == source_at::same ? static_cast<std::int64_t>(at.value()) : 0);
  range.set_limit(static_cast<std::int64_t>(page.kvs.size()) + 1);
  const auto is_beyond = [&v](const std::string& key) { return v.next_key && key >= *v.next_key; };
  auto own = page.kvs.begin();
  for (bool more = true; more;) {
    mirror::pb::RangeResponse theirs;
    mirror::grpc_status s;
    while (mirror::is_too_large(s = source_.attempt("KV/Range", range, theirs)) && range.limit() > 1)
      range.set_limit(1);
    if (mirror::is_too_large(s)) throw obstacle("a value of the source is too large for quorumd");
    source_.check(s, theirs.header());
    target_.show_life();
    for (const mvccpb::KeyValue& pair : theirs.kvs()) {
      if (is_beyond(pair.key())) break;
      while (when == source_at::later && own != page.kvs.end() && own->key < pair.key()) ++own; // deleted since
      if (own != page.kvs.end() && own->key < pair.key()) return {.different = std::string(own->key)};
      const kv::key_value_view* const match = own != page.kvs.end() && own->key == pair.key() ? &*own++ : nullptr;
      if (!may_descend(record_of(pair), match, at)) return {.different = pair.key()};
    }
    more = theirs.more() && !theirs.kvs().empty() && !is_beyond(theirs.kvs().rbegin()->key());
    if (more) range.set_key(theirs.kvs().rbegin()->key() + '\0');
    if (theirs.ByteSizeLong() < page_bytes / 2)
      range.set_limit(std::min<std::int64_t>(2 * range.limit(), page_keys + 1));
  }
  if (when == source_at::same && own != page.kvs.end()) v.different = own->key;
  return v;
}

std::optional<std::string> verifier::compare_key(const std::string& key) {
  return compare_page(key, key + '\0', source_at::same).different;
}

std::optional<std::string> verifier::compare_all(source_at when) {
  verdict v{.next_key = std::string(kv::no_end)};
  while (v.next_key && !v.different) v = compare_page(*v.next_key, std::string(kv::no_end), when);
  return v.different;
}

void verifier::advance(bool hurries) {
  const coro::time_point began = target_.now();
  if (!hurries && began < due_) return;
  if (!next_key_) {
    next_key_ = kv::no_end;
    round_began_ = target_.current();
  }
  const std::uint64_t interruptions = source_.interruptions();
  verdict v;
  due_ = began + pause_after_compaction;
  if (!unless_compacted([&] { v = compare_page(*next_key_, std::string(kv::no_end), source_at::same); })) return;
  if (source_.interruptions() != interruptions) throw start_over{}; // the source may be a restored one now
  if (v.different)
    throw stopped(kv::standby_trouble::differs, std::format("the key {} differs between the source and the standby",
                                                            phrases::escaped_text(v.different->substr(0, 256))));
  next_key_ = v.next_key;
  due_ = target_.now() + (target_.now() - began) * pause_factor;
  if (next_key_) return;
  target_.report().verified = round_began_;
  due_ += pause_between_rounds;
}

} // namespace quorumd::standby
