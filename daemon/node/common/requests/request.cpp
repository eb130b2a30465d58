#include "daemon/node/common/requests/request.hpp"

#include "consensus/types/invariant.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/split_answer.hpp"

#include <algorithm>
#include <atomic>
#include <utility>
#include <variant>
#include <vector>

namespace quorumd::node {
namespace {

/// The kinds of changes in all lists of a transaction.
struct txn_changes {
  bool deletions = false;
  std::size_t marks = 0;
  bool other_puts = false;
  put_counts puts{.all = 0};

  void add(const kv::txn& t) {
    for (const auto* list : {&t.success, &t.failure})
      for (const kv::operation& o : *list) {
        if (const auto* nested = std::get_if<kv::txn>(&o.what)) add(*nested);
        deletions = deletions || std::holds_alternative<kv::delete_range>(o.what);
        const auto* p = std::get_if<kv::put>(&o.what);
        if (p == nullptr) continue;
        puts = {puts.all + 1, puts.keep_values || p->ignore_value};
        const bool is_mark = p->key.starts_with(kv::mark_keys) && p->value.size() <= kv::mark_bytes_max;
        marks += is_mark ? 1 : 0;
        other_puts = other_puts || !is_mark;
      }
  }
};

bool may_grow(const kv::txn& t) {
  txn_changes all;
  all.add(t);
  return all.other_puts || all.marks > (all.deletions ? 1U : 0U);
}

/// A full standby must still follow deletions and compactions, report, and open.
bool may_grow(const kv::standby_step& s) {
  if (const auto* l = std::get_if<kv::steps::set_leases>(&s.what))
    return std::ranges::any_of(l->leases, [](const kv::source_lease& one) { return one.ttl_s > 0; });
  return !std::ranges::all_of(s.records(), &kv::source_record::deletion);
}

bool answers_much(const std::vector<kv::operation>& list);

struct much {
  bool operator()(const kv::put& p) const { return p.prev_kv; }
  bool operator()(const kv::delete_range& d) const { return d.prev_kv; }
  bool operator()(const kv::range_request& r) const { return !r.count_only; }
  bool operator()(const kv::lease_question& q) const { return q.keys || q.what == kv::lease_question::kind::list; }
  bool operator()(const kv::txn& t) const { return answers_much(t.success) || answers_much(t.failure); }
  template <class Other>
  bool operator()(const Other&) const {
    return false;
  }
};

bool answers_much(const std::vector<kv::operation>& list) {
  return std::any_of(list.begin(), list.end(), [](const kv::operation& o) { return std::visit(much(), o.what); });
}

/// The bytes of the keys and values in a reply.
struct weight {
  std::size_t operator()(const kv::key_values& all) const {
    std::size_t sum = 0;
    for (const kv::key_value_view& v : all) sum += kv::item_bytes(v);
    return sum;
  }
  std::size_t operator()(const kv::put_reply& p) const { return p.prev ? kv::item_bytes(*p.prev) : 0; }
  std::size_t operator()(const kv::delete_range_reply& d) const { return (*this)(d.prev); }
  std::size_t operator()(const kv::range_reply& r) const { return (*this)(r.kvs); }
  std::size_t operator()(const kv::txn_reply& t) const {
    std::size_t sum = 0;
    for (const kv::operation_reply& o : t.responses) sum += std::visit(*this, o.what);
    return sum;
  }
  template <class Other>
  std::size_t operator()(const Other&) const {
    return 0;
  }
};

std::uint64_t next_sink_id() {
  static std::atomic<std::uint64_t> next = 1;
  return next.fetch_add(1, std::memory_order_relaxed);
}

} // namespace

reply_sink::reply_sink()
    : id_(next_sink_id()) {}

read_under_way::read_under_way(kv::store& s, const read_request& r)
    : range_(r.range) {
  if (r.transaction.empty()) {
    reading_.emplace(s, range_, r.paging);
    return;
  }
  auto decoded = kv::decode_command(r.transaction);
  QUORUMD_INVARIANT(decoded && (r.outcome || std::holds_alternative<kv::txn>(decoded->what)),
                    "this node encoded the transaction itself");
  (r.outcome ? answered_ : transaction_) = std::move(decoded->what);
  if (r.outcome) {
    std::optional<kv::txn> reads = kv::reads_for_answer(answered_, *r.outcome);
    QUORUMD_INVARIANT(reads.has_value(), "the request's sender has checked the outcome");
    transaction_ = *std::move(reads);
  }
  reading_.emplace(s, std::get<kv::txn>(transaction_), r.paging);
}

bool answers_much(const kv::command& c) {
  return std::visit(much(), c);
}

std::size_t unreserved_bytes(const reply_to& to, const kv::result<kv::reply>& r) {
  constexpr std::size_t little = 4096;
  const std::size_t bytes = to.reserved != 0 && r ? std::visit(weight(), r->body) : 0;
  return bytes > to.reserved + little ? bytes - to.reserved : 0;
}

bool may_grow(const kv::command& c) {
  if (const auto* t = std::get_if<kv::txn>(&c)) return may_grow(*t);
  if (const auto* s = std::get_if<kv::standby_step>(&c)) return may_grow(*s);
  return std::holds_alternative<kv::put>(c) || std::holds_alternative<kv::grant_lease>(c);
}

put_counts count_puts(const kv::command& c) {
  if (const auto* p = std::get_if<kv::put>(&c)) return {.keep_values = p->ignore_value};
  if (const auto* s = std::get_if<kv::standby_step>(&c)) {
    const auto* const l = std::get_if<kv::steps::set_leases>(&s->what);
    return {.all = static_cast<std::uint32_t>(l != nullptr ? l->leases.size() : s->records().size())};
  }
  const auto* t = std::get_if<kv::txn>(&c);
  if (t == nullptr) return {};
  txn_changes all;
  all.add(*t);
  return all.puts;
}

const char* describe(request_errc code) {
  switch (code) {
  case request_errc::none:
    return "no error";
  case request_errc::not_leader:
    return "this node does not lead and cannot reach the leader; nothing was changed";
  case request_errc::overloaded:
    return "too many requests are waiting; nothing was changed, try again later";
  case request_errc::not_applied:
    return "the leader changed and the request was dropped; nothing was changed, try again";
  case request_errc::unknown:
    return "the outcome was not learned within the deadline or the leader was lost: it may or may not have been "
           "applied";
  case request_errc::timeout:
    return "the deadline passed before the request was served; nothing was changed";
  case request_errc::no_quorum:
    return "no leader with a quorum behind it was found in time; nothing was changed";
  case request_errc::no_space:
    return "out of space: only deletes and compactions are accepted until space is free";
  case request_errc::invalid:
    return "the request contradicts itself; nothing was changed";
  case request_errc::denied:
    return "not for these credentials";
  case request_errc::too_large:
    return "the request is beyond a limit; nothing was changed";
  case request_errc::shutting_down:
    return "this node is stopping; nothing was changed, ask another one";
  case request_errc::store:
    return "the store refused it";
  case request_errc::internal:
    return "this node cannot go on";
  case request_errc::refused:
    return "it would be unsafe or out of place now; nothing was changed";
  case request_errc::corrupt:
    return "this node's state differs from that of the other members: it serves nothing, ask another";
  }
  return "unknown error";
}

namespace {

struct subject_finder {
  request_subject found{};
  bool is_final = false;

  void take(const request_subject& s) {
    if (found.operation == nullptr) found = s;
  }
  void operator()(const kv::put& p) { take({"put", p.key}); }
  void operator()(const kv::range_request& r) { take({"get", r.key, r.range_end}); }
  void operator()(const kv::delete_range& d) {
    if (!d.range_end.empty() && !std::exchange(is_final, true)) found = {};
    take({"del", d.key, d.range_end});
  }
  void operator()(const kv::txn& t) {
    for (const kv::operation& o : t.success) std::visit(*this, o.what);
    for (const kv::operation& o : t.failure) std::visit(*this, o.what);
    if (!t.compares.empty()) take({"txn", t.compares.front().key, t.compares.front().range_end});
    found.operation = "txn";
  }
  void operator()(const kv::compact&) { take({"compact"}); }
  void operator()(const kv::grant_lease&) { take({"lease grant"}); }
  void operator()(const kv::revoke_lease&) { take({"lease revoke"}); }
  void operator()(const kv::lease_question& q) {
    take({q.what == kv::lease_question::kind::renew ? "lease renew" : "lease show"});
  }
  void operator()(const auto&) { take({"command"}); }
};

} // namespace

request_subject subject_of(const kv::command& c) {
  subject_finder finder;
  std::visit(finder, c);
  const auto* const t = std::get_if<kv::txn>(&c);
  // So a write has a range only if it may delete one.
  if (t != nullptr && !finder.is_final && !finder.found.range_end.empty() && !kv::only_reads(*t))
    finder.found.range_end = {};
  return finder.found;
}

} // namespace quorumd::node
