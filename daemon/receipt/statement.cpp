#include "daemon/receipt/statement.hpp"

#include "consensus/types/base64.hpp"
#include "consensus/types/invariant.hpp"
#include "consensus/types/overloaded.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/receipt/json_form.hpp"

#include <algorithm>
#include <array>
#include <concepts>
#include <cstddef>
#include <utility>
#include <variant>

namespace quorumd::receipt {
namespace {

using boost::json::value;

/// As in etcd's JSON, numbers are strings, bytes are base64, and a field with its default is left out.
class message {
 public:
  message& bytes(const char* name, std::string_view b) { return b.empty() ? *this : set(name, to_base64(b)); }
  message& flag(const char* name, bool is_set) { return is_set ? set(name, true) : *this; }
  message& number(const char* name, std::integral auto n) { return n == 0 ? *this : set(name, std::to_string(n)); }
  message& number(const char* name, revision r) { return number(name, r.value()); }
  message& number(const char* name, lease_id l) { return number(name, static_cast<std::int64_t>(l.value())); }
  template <class Enum, std::size_t n>
  message& choice(const char* name, Enum e, const std::array<const char*, n>& words) {
    return e == Enum() ? *this : set(name, words.at(static_cast<std::size_t>(e)));
  }
  message& list(const char* name, const auto& items, const auto& describe) {
    boost::json::array all;
    for (const auto& item : items) all.push_back(describe(item));
    return all.empty() ? *this : set(name, std::move(all));
  }
  message& set(const char* name, auto&& v) {
    fields_[name] = std::forward<decltype(v)>(v);
    return *this;
  }
  [[nodiscard]] value take() { return std::move(fields_); }
  /// The message as the only field of another.
  [[nodiscard]] value take_as(const char* name) { return message().set(name, take()).take(); }

 private:
  boost::json::object fields_;
};

// --- requests ---

value request_of(const kv::put& p) {
  message m;
  m.bytes("key", p.key).bytes("value", p.value).number("lease", p.lease).flag("prev_kv", p.prev_kv);
  return m.flag("ignore_value", p.ignore_value).flag("ignore_lease", p.ignore_lease).take_as("request_put");
}

value request_of(const kv::delete_range& d) {
  message m;
  m.bytes("key", d.key).bytes("range_end", d.range_end).flag("prev_kv", d.prev_kv);
  return m.take_as("request_delete_range");
}

value request_of(const kv::range_request& r) {
  message m;
  m.bytes("key", r.key).bytes("range_end", r.range_end).number("limit", r.limit).number("revision", r.revision);
  m.flag("keys_only", r.keys_only).flag("count_only", r.count_only);
  m.choice("sort_target", r.target, std::array{"KEY", "VERSION", "CREATE", "MOD", "VALUE"});
  m.choice("sort_order", r.order, std::array{"NONE", "ASCEND", "DESCEND"});
  m.number("min_mod_revision", r.min_mod_revision).number("max_mod_revision", r.max_mod_revision);
  m.number("min_create_revision", r.min_create_revision).number("max_create_revision", r.max_create_revision);
  return m.take_as("request_range");
}

value compare_of(const kv::compare& c) {
  constexpr std::array operands{"version", "create_revision", "mod_revision", "value", "lease"};
  message m;
  m.bytes("key", c.key).bytes("range_end", c.range_end);
  m.choice("target", c.target, std::array{"VERSION", "CREATE", "MOD", "VALUE", "LEASE"});
  m.choice("result", c.relation, std::array{"EQUAL", "GREATER", "LESS", "NOT_EQUAL"});
  const bool is_value = c.target == kv::compare_target::value;
  m.set(operands.at(std::to_underlying(c.target)), is_value ? to_base64(c.value) : std::to_string(c.number));
  return m.take();
}

value request_of(const kv::txn& t) {
  const auto operation = [](const kv::operation& o) {
    return std::visit([](const auto& what) { return request_of(what); }, o.what);
  };
  message m;
  m.list("compare", t.compares, compare_of).list("success", t.success, operation);
  return m.list("failure", t.failure, operation).take_as("request_txn");
}

// --- replies ---

value pair_of(const kv::key_value_view& v) {
  message m;
  m.bytes("key", v.key).bytes("value", v.value).number("version", v.version).number("lease", v.lease);
  return m.number("create_revision", v.create_revision).number("mod_revision", v.mod_revision).take();
}

value response_of(const kv::put_reply& p) {
  message m;
  if (p.prev) m.set("prev_kv", pair_of(*p.prev));
  return m.take_as("response_put");
}

value response_of(const kv::delete_range_reply& d) {
  return message().number("deleted", d.deleted).list("prev_kvs", d.prev, pair_of).take_as("response_delete_range");
}

value response_of(const kv::range_reply& r) {
  return message().list("kvs", r.kvs, pair_of).flag("more", r.more).number("count", r.count).take_as("response_range");
}

value response_of(const kv::txn_reply& t) {
  const auto operation = [](const kv::operation_reply& o) {
    return std::visit([](const auto& what) { return response_of(what); }, o.what);
  };
  return message().flag("succeeded", t.succeeded).list("responses", t.responses, operation).take_as("response_txn");
}

bool is_provable(const kv::txn& t) {
  const overloaded judge{[](const kv::txn& nested) { return is_provable(nested); },
                         [](const kv::range_request& r) {
                           return r.page_bytes_max == 0 && !r.skip_count && r.kind == kv::range_kind::keys;
                         },
                         [](const auto&) { return true; }};
  const auto is_good = [&](const kv::operation& o) { return std::visit(judge, o.what); };
  return std::ranges::all_of(t.success, is_good) && std::ranges::all_of(t.failure, is_good);
}

const kv::range_request* plain_read_in(const kv::command& c) {
  const auto* const t = std::get_if<kv::txn>(&c);
  if (t == nullptr || !t->compares.empty() || t->success.size() != 1 || !t->failure.empty()) return nullptr;
  return std::get_if<kv::range_request>(&t->success.front().what);
}

} // namespace

bool is_provable(const kv::command& c) {
  const auto* const t = std::get_if<kv::txn>(&c);
  return t != nullptr ? is_provable(*t)
                      : std::holds_alternative<kv::put>(c) || std::holds_alternative<kv::delete_range>(c);
}

kv::command command_for(const kv::range_request& r) {
  return kv::txn{.compares = {}, .success = {{r}}, .failure = {}};
}

std::string encoded_command(const kv::command& c) {
  chunk_arena arena(1024);
  const proposal encoded = kv::encode_command(arena, c);
  return {reinterpret_cast<const char*>(encoded.payload().data()), encoded.payload().size()};
}

std::string statement_of(const circumstances& at, const kv::command& request, const kv::reply& reply) {
  QUORUMD_INVARIANT(is_provable(request), "a statement is about a put, a deletion or a transaction");
  message m;
  m.number("epoch", at.epoch).set("origin", at.origin).bytes("nonce", at.nonce).number("revision", reply.revision);
  const auto add_request = [&](const auto& what) {
    if constexpr (requires { request_of(what); }) m.set("request", request_of(what));
  };
  const auto add_reply = [&](const auto& what) {
    if constexpr (requires { response_of(what); }) m.set("reply", response_of(what));
  };
  const auto* const ran = std::get_if<kv::txn_reply>(&reply.body);
  if (const auto* const read = plain_read_in(request);
      read != nullptr && ran != nullptr && ran->responses.size() == 1) {
    add_request(*read);
    std::visit(add_reply, ran->responses.front().what);
  } else {
    std::visit(add_request, request);
    std::visit(add_reply, reply.body);
  }
  return canonical_json(m.take());
}

} // namespace quorumd::receipt
