#include "daemon/kv/codec/schema.hpp"

#include <utility>
#include <variant>
#include <vector>

namespace quorumd::kv::codec {

std::size_t item_words(const key_value_view& k) {
  return struct_words<schema::KeyValue> + data_words(k.key.size()) + data_words(k.value.size());
}

void fill_item(schema::KeyValue::Builder to, const key_value_view& k) {
  to.setKey(data(k.key));
  if (!k.value.empty())
    k.value.copy_to(reinterpret_cast<char*>(to.initValue(static_cast<unsigned>(k.value.size())).begin()));
  to.setCreateRevision(k.create_revision.value());
  to.setModRevision(k.mod_revision.value());
  to.setVersion(k.version);
  to.setLease(k.lease.value());
}

key_value_view read_item(schema::KeyValue::Reader from) {
  return {.key = view(from.getKey()),
          .value = view(from.getValue()),
          .create_revision = number<revision>(from.getCreateRevision()),
          .mod_revision = number<revision>(from.getModRevision()),
          .version = from.getVersion(),
          .lease = lease_id(from.getLease())};
}

namespace {

std::size_t items_words(const key_values& list) {
  std::size_t words = list.empty() ? 0 : 1;
  for (const key_value_view& k : list) words += item_words(k);
  return words;
}

void fill_items(capnp::List<schema::KeyValue>::Builder to, const key_values& list) {
  for (unsigned i = 0; i < to.size(); ++i) fill_item(to[i], list[i]);
}

/// Above the number of items that fit into a reply.
constexpr std::size_t reply_items_max = encoded_result_max / word_bytes / struct_words<schema::KeyValue>;

void read_items(capnp::List<schema::KeyValue>::Reader from, key_values& to) {
  require(from.size() <= reply_items_max, codec_errc::count, "a reply has more keys than fit it");
  to.reserve(from.size());
  for (const schema::KeyValue::Reader k : from) to.push_back(read_item(k));
}

// --- the four kinds of replies: measure, encode, decode ---

std::size_t behind(const put_reply& r) {
  return r.prev ? item_words(*r.prev) : 0;
}
void fill_put(schema::PutReply::Builder to, const put_reply& r) {
  if (r.prev) fill_item(to.initPrev(), *r.prev);
}
put_reply read_put(schema::PutReply::Reader from) {
  put_reply r;
  if (from.hasPrev()) r.prev = read_item(from.getPrev());
  return r;
}

std::size_t behind(const delete_range_reply& r) {
  return items_words(r.prev);
}
void fill_delete(schema::DeleteRangeReply::Builder to, const delete_range_reply& r) {
  to.setDeleted(r.deleted);
  if (!r.prev.empty()) fill_items(to.initPrev(static_cast<unsigned>(r.prev.size())), r.prev);
}
delete_range_reply read_delete(schema::DeleteRangeReply::Reader from) {
  delete_range_reply r;
  r.deleted = from.getDeleted();
  read_items(from.getPrev(), r.prev);
  return r;
}

std::size_t behind(const txn_reply& r) {
  std::size_t words = list_words<schema::OperationReply>(r.responses.size());
  for (const operation_reply& o : r.responses) {
    if (const auto* p = std::get_if<put_reply>(&o.what)) words += struct_words<schema::PutReply> + behind(*p);
    if (const auto* g = std::get_if<range_reply>(&o.what)) words += struct_words<schema::RangeReply> + words_behind(*g);
    if (const auto* d = std::get_if<delete_range_reply>(&o.what))
      words += struct_words<schema::DeleteRangeReply> + behind(*d);
    if (const auto* t = std::get_if<txn_reply>(&o.what)) words += struct_words<schema::TxnReply> + behind(*t);
  }
  return words;
}

void fill_txn(schema::TxnReply::Builder to, const txn_reply& r) {
  to.setSucceeded(r.succeeded);
  auto list = to.initResponses(static_cast<unsigned>(r.responses.size()));
  for (unsigned i = 0; i < list.size(); ++i) {
    schema::OperationReply::Builder at = list[i];
    const auto& what = r.responses[i].what;
    if (const auto* p = std::get_if<put_reply>(&what)) fill_put(at.initPut(), *p);
    if (const auto* g = std::get_if<range_reply>(&what)) fill(at.initRange(), *g);
    if (const auto* d = std::get_if<delete_range_reply>(&what)) fill_delete(at.initDeleteRange(), *d);
    if (const auto* t = std::get_if<txn_reply>(&what)) fill_txn(at.initTxn(), *t);
  }
}

txn_reply read_txn(schema::TxnReply::Reader from, std::size_t depth) {
  require(depth <= txn_depth_max, codec_errc::depth, "a reply's transactions are nested too deeply");
  txn_reply r;
  r.succeeded = from.getSucceeded();
  const auto list = from.getResponses();
  require(list.size() <= widest_limits.operations, codec_errc::count, "a reply has more operations than a transaction");
  r.responses.reserve(list.size());
  for (const schema::OperationReply::Reader o : list) {
    switch (o.which()) {
    case schema::OperationReply::PUT:
      r.responses.push_back({read_put(o.getPut())});
      continue;
    case schema::OperationReply::RANGE:
      r.responses.push_back({read(o.getRange())});
      continue;
    case schema::OperationReply::DELETE_RANGE:
      r.responses.push_back({read_delete(o.getDeleteRange())});
      continue;
    case schema::OperationReply::TXN:
      r.responses.push_back({read_txn(o.getTxn(), depth + 1)});
      continue;
    }
    refuse(codec_errc::unknown_kind, "a reply's operation is of an unknown kind");
  }
  return r;
}

std::size_t behind(const lease_answer& a) {
  std::size_t words = a.keys.size() + a.leases.size(); // a pointer for each key, and a number for each lease
  for (const std::string_view key : a.keys) words += data_words(key.size());
  return words;
}

void fill_lease(schema::LeaseAnswer::Builder to, const lease_answer& a) {
  to.setId(a.id.value());
  to.setTtlS(a.ttl_s);
  to.setGrantedTtlS(a.granted_ttl_s);
  to.setMore(a.more);
  if (!a.keys.empty()) {
    auto keys = to.initKeys(static_cast<unsigned>(a.keys.size()));
    for (unsigned i = 0; i < keys.size(); ++i) keys.set(i, data(a.keys[i]));
  }
  if (!a.leases.empty()) {
    auto leases = to.initLeases(static_cast<unsigned>(a.leases.size()));
    for (unsigned i = 0; i < leases.size(); ++i) leases.set(i, a.leases[i].value());
  }
}

lease_answer read_lease(schema::LeaseAnswer::Reader from) {
  lease_answer a{.id = lease_id(from.getId()),
                 .ttl_s = from.getTtlS(),
                 .granted_ttl_s = from.getGrantedTtlS(),
                 .keys = {},
                 .leases = {},
                 .more = from.getMore()};
  const auto keys = from.getKeys();
  const auto leases = from.getLeases();
  const bool fits = keys.size() <= reply_items_max && leases.size() <= encoded_result_max / word_bytes;
  require(fits, codec_errc::count, "an answer has more keys or leases than fit it");
  a.keys.reserve(keys.size());
  for (const capnp::Data::Reader key : keys) a.keys.push_back(view(key));
  a.leases.reserve(leases.size());
  for (const std::uint64_t id : leases) a.leases.push_back(lease_id(id));
  return a;
}

void fill_log_in(schema::LogInReply::Builder to, const log_in_reply& r) {
  to.setAt(r.at.value());
  copy_text(r.token, [&](unsigned n) { return to.initToken(n); });
}

void fill_grant(schema::GrantLeaseReply::Builder to, const grant_lease_reply& r) {
  to.setId(r.id.value());
  to.setTtlS(r.ttl_s);
}

} // namespace

std::size_t words_behind(const range_reply& r) {
  return items_words(r.kvs);
}

void fill(schema::RangeReply::Builder to, const range_reply& r) {
  to.setRevision(r.revision.value());
  to.setCount(r.count);
  to.setMore(r.more);
  to.setDigest(r.digest);
  if (!r.kvs.empty()) fill_items(to.initKvs(static_cast<unsigned>(r.kvs.size())), r.kvs);
}

range_reply read(schema::RangeReply::Reader from) {
  range_reply r;
  r.revision = number<revision>(from.getRevision());
  r.count = from.getCount();
  r.more = from.getMore();
  r.digest = from.getDigest();
  read_items(from.getKvs(), r.kvs);
  return r;
}

error read(schema::StoreError::Reader from) {
  const errc last = errc::is_standby;
  const std::uint8_t code = from.getCode();
  const bool travels =
      code != 0 && code <= std::to_underlying(last) && code != std::to_underlying(errc::sorted_too_large);
  require(travels, codec_errc::unknown_kind, "a store's error is unknown");
  return error(static_cast<errc>(code), number<revision>(from.getBound()));
}

void fill(schema::StoreError::Builder to, const error& e) {
  to.setCode(static_cast<std::uint8_t>(e.code()));
  to.setBound(e.bound().value());
}

std::size_t words_behind(const result<reply>& r) {
  if (!r) return struct_words<schema::StoreError>;
  const auto& body = (*r).body;
  if (const auto* p = std::get_if<put_reply>(&body)) return struct_words<schema::PutReply> + behind(*p);
  if (const auto* d = std::get_if<delete_range_reply>(&body))
    return struct_words<schema::DeleteRangeReply> + behind(*d);
  if (const auto* t = std::get_if<txn_reply>(&body)) return struct_words<schema::TxnReply> + behind(*t);
  if (std::holds_alternative<configure_reply>(body)) return struct_words<schema::Settings>;
  if (std::holds_alternative<grant_lease_reply>(body)) return struct_words<schema::GrantLeaseReply>;
  if (const auto* l = std::get_if<lease_answer>(&body)) return struct_words<schema::LeaseAnswer> + behind(*l);
  if (const auto* l = std::get_if<log_in_reply>(&body))
    return struct_words<schema::LogInReply> + text_words(l->token.size());
  if (const auto* a = std::get_if<auth_answer>(&body)) return struct_words<schema::AuthAnswer> + words_behind(*a);
  if (const auto* s = std::get_if<standby_answer>(&body)) return struct_words<schema::StandbyAnswer> + words_behind(*s);
  return 0;
}

void fill(schema::Outcome::Builder to, const result<reply>& r) {
  if (!r) {
    fill(to.initError(), r.error());
    return;
  }
  const reply& reply = *r;
  to.setRevision(reply.revision.value());
  if (const auto* p = std::get_if<put_reply>(&reply.body)) fill_put(to.initPut(), *p);
  if (const auto* d = std::get_if<delete_range_reply>(&reply.body)) fill_delete(to.initDeleteRange(), *d);
  if (const auto* t = std::get_if<txn_reply>(&reply.body)) fill_txn(to.initTxn(), *t);
  if (std::holds_alternative<compact_reply>(reply.body)) to.setCompact();
  if (const auto* c = std::get_if<configure_reply>(&reply.body)) fill(to.initConfigure(), c->now);
  if (const auto* s = std::get_if<open_session_reply>(&reply.body)) to.setOpenSession(s->session.value());
  if (std::holds_alternative<done_reply>(reply.body)) to.setDone();
  if (const auto* g = std::get_if<grant_lease_reply>(&reply.body)) fill_grant(to.initGrantLease(), *g);
  if (const auto* l = std::get_if<lease_answer>(&reply.body)) fill_lease(to.initLease(), *l);
  if (const auto* l = std::get_if<log_in_reply>(&reply.body)) fill_log_in(to.initLogIn(), *l);
  if (const auto* a = std::get_if<auth_answer>(&reply.body)) fill(to.initAuth(), *a);
  if (const auto* s = std::get_if<standby_answer>(&reply.body)) fill(to.initStandby(), *s);
}

result<reply> read(schema::Outcome::Reader from) {
  reply r;
  r.revision = number<revision>(from.getRevision());
  switch (from.which()) {
  case schema::Outcome::PUT:
    r.body = read_put(from.getPut());
    return r;
  case schema::Outcome::DELETE_RANGE:
    r.body = read_delete(from.getDeleteRange());
    return r;
  case schema::Outcome::TXN:
    r.body = read_txn(from.getTxn(), 1);
    return r;
  case schema::Outcome::COMPACT:
    r.body = compact_reply();
    return r;
  case schema::Outcome::CONFIGURE:
    r.body = configure_reply{read(from.getConfigure())};
    return r;
  case schema::Outcome::OPEN_SESSION:
    r.body = open_session_reply{session_id(from.getOpenSession())};
    return r;
  case schema::Outcome::DONE:
    r.body = done_reply();
    return r;
  case schema::Outcome::GRANT_LEASE:
    r.body = grant_lease_reply{.id = lease_id(from.getGrantLease().getId()), .ttl_s = from.getGrantLease().getTtlS()};
    return r;
  case schema::Outcome::LEASE:
    r.body = read_lease(from.getLease());
    return r;
  case schema::Outcome::LOG_IN:
    r.body = log_in_reply{.at = number<log_index>(from.getLogIn().getAt()), .token = text(from.getLogIn().getToken())};
    return r;
  case schema::Outcome::AUTH:
    r.body = read(from.getAuth());
    return r;
  case schema::Outcome::STANDBY:
    r.body = read(from.getStandby());
    return r;
  case schema::Outcome::ERROR:
    return read(from.getError());
  }
  refuse(codec_errc::unknown_kind, "a result is of an unknown kind");
}

void fill(capnp::List<schema::TimeSpan>::Builder to, std::span<const time_span> times) {
  for (unsigned i = 0; i < to.size(); ++i) {
    to[i].setFirst(times[i].first.value());
    to[i].setFromS(times[i].from_s);
    to[i].setUntilS(times[i].until_s);
    to[i].setMassDeletion(times[i].mass_deletion.value());
  }
}

std::vector<time_span> read(capnp::List<schema::TimeSpan>::Reader from) {
  require(from.size() <= revision_times::size_max, codec_errc::count, "the history has too many times");
  std::vector<time_span> all;
  for (const auto s : from)
    all.push_back({number<revision>(s.getFirst()), s.getFromS(), s.getUntilS(), number<revision>(s.getMassDeletion())});
  return all;
}

} // namespace quorumd::kv::codec
