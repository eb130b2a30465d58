#include "daemon/client/library/key_calls.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/client/queue_place.hpp"
#include "daemon/receipt/verify.hpp"

#include <algorithm>
#include <format>
#include <utility>

namespace quorumd::library {
namespace {

using std::chrono::milliseconds;

/// How long a member keeps the revision of a list between two pages.
constexpr milliseconds page_patience{10'000};

template <class Id>
std::int64_t number_of(Id id) {
  return static_cast<std::int64_t>(id.value());
}

revision revision_of(std::int64_t number) {
  if (number < 0) throw v1::error(v1::errc::invalid, "a revision cannot be negative");
  return revision(static_cast<std::uint64_t>(number));
}

v1::key_value copy_of(const kv::key_value_view& v) {
  return {std::string(v.key),
          std::string(v.value),
          number_of(v.create_revision),
          number_of(v.mod_revision),
          static_cast<std::int64_t>(v.version),
          number_of(v.lease)};
}

std::optional<v1::key_value> first_of(const client::client_answer& answer) {
  const kv::key_values& found = expect<kv::range_reply>(answer.reply.body).kvs;
  return found.empty() ? std::nullopt : std::optional(copy_of(found.front()));
}

kv::put view_of_put(const std::string& key, const std::string& value, std::int64_t lease) {
  return {.key = key, .value = value, .lease = lease_id(static_cast<std::uint64_t>(lease))};
}

std::vector<kv::operation> view_of(const std::vector<v1::operation>& all) {
  std::vector<kv::operation> out;
  for (const v1::operation& o : all) {
    if (o.what == v1::operation::kind::put)
      out.push_back({view_of_put(o.keys.key, o.value, o.lease_id)});
    else if (o.what == v1::operation::kind::erase)
      out.push_back({kv::delete_range{.key = o.keys.key, .range_end = o.keys.end}});
    else
      out.push_back({kv::range_request{.key = o.keys.key, .range_end = o.keys.end}});
  }
  return out;
}

kv::txn view_of(const v1::transaction& t) {
  kv::txn out{.compares = {}, .success = view_of(t.then), .failure = view_of(t.otherwise)};
  for (const v1::condition& c : t.when) // both kinds of enumerators have etcd's order
    out.compares.push_back({.key = c.key,
                            .range_end = {},
                            .target = static_cast<kv::compare_target>(c.subject),
                            .relation = static_cast<kv::compare_relation>(c.relation),
                            .number = c.number,
                            .value = c.value});
  return out;
}

v1::outcome outcome_of(const client::client_answer& answer) {
  const auto& reply = expect<kv::reply>(answer.reply.body);
  const auto& ran = expect<kv::txn_reply>(reply.body);
  v1::outcome out{.succeeded = ran.succeeded, .revision = number_of(reply.revision), .reads = {}};
  for (const kv::operation_reply& r : ran.responses) {
    std::vector<v1::key_value>& pairs = out.reads.emplace_back();
    if (const auto* found = std::get_if<kv::range_reply>(&r.what))
      for (const kv::key_value_view& v : found->kvs) pairs.push_back(copy_of(v));
  }
  return out;
}

/// Only a member that reaches a majority answers, so the line also leaves one that is cut off.
coro::task<revision> current_revision(line* l, const v1::range* keys) {
  client::client_body body = client::revision_probe(keys->key, keys->end);
  const client::client_answer answer = co_await l->ask(std::move(body));
  co_return expect<kv::range_reply>(answer.reply.body).revision;
}

} // namespace

coro::time_point end_of_wait(const coro::loop& l, milliseconds wait) {
  return l.now() + std::clamp<milliseconds>(wait, milliseconds(0), std::chrono::years(100));
}

coro::task<std::optional<v1::key_value>> get(line* l, std::string key, milliseconds max_age) {
  client::client_body body = client::range_read{.request = {.key = key}, .max_age = max_age};
  const client::client_answer answer = co_await l->ask(std::move(body));
  co_return first_of(answer);
}

coro::task<std::optional<v1::key_value>> holder(line* l, std::string name) {
  if (name.empty()) throw v1::error(v1::errc::invalid, "the lock's name is empty");
  const client::name_queue queue(name);
  client::client_body body = client::range_read{.request = queue.holder()};
  const client::client_answer answer = co_await l->ask(std::move(body));
  co_return first_of(answer);
}

/// Most lists have one page, so the first page keeps its revision only on request.
static coro::task<v1::listing> read_pages(line* l, v1::range keys, v1::list_options o, bool keeps) {
  v1::listing all{.revision = o.revision, .pairs = {}};
  for (std::uint64_t restores = 0;;) {
    client::client_body body = client::range_read{.request = {.key = keys.key,
                                                              .range_end = keys.end,
                                                              .limit = o.limit == 0 ? 0 : o.limit - all.pairs.size(),
                                                              .revision = revision_of(all.revision),
                                                              .keys_only = o.keys_only,
                                                              .skip_count = true},
                                                  // Another member may not have reached the revision yet.
                                                  .max_age = all.revision == 0 ? o.max_age : milliseconds(0),
                                                  .keep = keeps || all.more ? page_patience : milliseconds(0)};
    const client::client_answer answer = co_await l->ask(std::move(body));
    const auto& page = expect<kv::range_reply>(answer.reply.body);
    if (std::exchange(restores, l->restores()) != l->restores() && all.more)
      throw v1::error(v1::errc::compacted,
                      "a restore or a recovery replaced the cluster between two pages of the list");
    if (all.revision == 0) all.revision = number_of(page.revision);
    for (const kv::key_value_view& v : page.kvs) all.pairs.push_back(copy_of(v));
    all.more = page.more && !page.kvs.empty() && !keys.end.empty();
    if (!all.more || (o.limit != 0 && all.pairs.size() >= o.limit)) co_return all;
    keys.key = all.pairs.back().key + '\0';
  }
}

coro::task<v1::listing> list(line* l, v1::range keys, v1::list_options o) {
  for (bool keeps = false;; keeps = true) {
    try {
      v1::listing all = co_await read_pages(l, keys, o, keeps);
      l->positions().listed(keys, all.revision + 1);
      co_return all;
    } catch (const v1::error& e) {
      if (e.code() != v1::errc::compacted || o.revision != 0 || keeps) throw;
    }
  }
}

coro::task<std::int64_t> put(line* l, std::string key, std::string value, v1::lease with) {
  kv::command c = view_of_put(key, value, with.id());
  const client::client_answer answer = co_await l->write(std::move(c));
  co_return number_of(expect<kv::reply>(answer.reply.body).revision);
}

coro::task<std::int64_t> erase(line* l, v1::range keys) {
  kv::command c = kv::delete_range{.key = keys.key, .range_end = keys.end};
  const client::client_answer answer = co_await l->write(std::move(c));
  co_return static_cast<std::int64_t>(
      expect<kv::delete_range_reply>(expect<kv::reply>(answer.reply.body).body).deleted);
}

coro::task<v1::outcome> commit(line* l, v1::transaction t) {
  kv::command c = view_of(t);
  const client::client_answer answer = co_await l->write(std::move(c));
  co_return outcome_of(answer);
}

coro::task<v1::signed_outcome> commit_with_receipt(line* l, v1::transaction t, std::string nonce) {
  v1::signed_outcome out;
  const client::client_answer answer = co_await l->write_with_receipt(view_of(t), std::move(nonce), &out.receipt);
  out.outcome = outcome_of(answer);
  co_return out;
}

v1::proof verify_receipt(const std::string& document, const std::string& charter_hash) {
  const auto trusted = receipt::parse_hash(charter_hash);
  if (!trusted) throw v1::error(v1::errc::invalid, "the hash of a charter has 64 hexadecimal digits");
  auto p = receipt::verify(receipt::standard_verifier(), document, trusted);
  if (!p) throw v1::error(v1::errc::invalid, std::format("the receipt is not valid: {}", p.error().text));
  v1::proof out{.cluster = p->charter.name,
                .charter_hash = hex_of_bytes(p->charter_hash),
                .signers = {},
                .total_weight = p->total_weight,
                .revision = static_cast<std::int64_t>(p->revision),
                .origin = p->origin,
                .nonce = p->nonce,
                .statement = std::move(p->statement)};
  using std::chrono::system_clock;
  constexpr std::uint64_t latest_ms = std::chrono::floor<milliseconds>(system_clock::duration::max()).count();
  for (const receipt::signer& s : p->signers) // a faulty signer may name any time
    out.signers.push_back({s.name, s.weight, system_clock::time_point(milliseconds(std::min(s.unix_ms, latest_ms)))});
  return out;
}

coro::task<v1::changes> watch(line* l, v1::range keys, v1::position from, milliseconds wait) {
  const coro::time_point until = end_of_wait(l->loop(), wait);
  kv::change_place next{revision_of(from.revision), from.skipped};
  if (!next.at) {
    const revision now = co_await current_revision(l, &keys);
    next = {now.next()};
  }
  const std::uint64_t restores = l->restores();
  const auto refuse_if_restored = [&] {
    if (l->positions().take_stale(keys, from.revision) || l->restores() != restores)
      throw v1::error(v1::errc::compacted, std::format("{}. Read the keys again", client::restored_text));
  };
  refuse_if_restored();
  v1::changes out;
  for (;;) {
    const auto left = std::chrono::ceil<milliseconds>(until - l->loop().now());
    client::client_body body = client::watch_request{.key = keys.key,
                                                     .range_end = keys.end,
                                                     .start = next,
                                                     .wait = std::clamp(left, milliseconds(0), l->hold_max())};
    const client::client_answer answer = co_await l->ask(std::move(body));
    const auto& found = expect<client::watch_reply>(answer.reply.body);
    next = found.next;
    out.next = {number_of(next.at), next.sub};
    for (const kv::event& e : found.events) out.list.push_back({copy_of(e.kv), e.deletion()});
    if (out.list.empty()) co_await current_revision(l, &keys); // a member that is cut off sees no changes
    if (l->restores() != restores) refuse_if_restored();
    if (out.list.empty() && l->loop().now() < until) continue;
    l->positions().moved(keys, from.revision, out.next.revision);
    co_return out;
  }
}

} // namespace quorumd::library
