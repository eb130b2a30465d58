#include "daemon/receipt/document.hpp"
#include "daemon/receipt/statement.hpp"
#include "daemon/receipt/verify.hpp"
#include "tests/support/toy_charter.hpp"

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quorumd::receipt {
namespace {

using test::toy_hashes;

hotstuff::signature signed_by(const ledger::charter& c, std::size_t seat, std::span<const std::byte> text) {
  return test::toy_crypto(c.members[seat].key).sign(text);
}

/// The second charter has other members, and two rows.
struct receipt_parts {
  receipt_parts() {
    second.members[0] = test::toy_member(4);
    second.members.push_back(test::toy_member(5));
    second.weights = {{2, 2, 2, 2, 1}, {1, 1, 3, 3, 3}};
    second.period_ms = 1000;
  }

  [[nodiscard]] std::string document() const {
    const std::string text = ledger::endorsement_text(trusted, toy_hashes.hash(encode(second)));
    ledger::ancestor former{encode(first), {}};
    for (const std::uint8_t seat : endorsers)
      former.endorsements.push_back({seat, signed_by(first, seat, std::as_bytes(std::span(text)))});
    const std::string said = statement_of({3, "b", "n"}, kv::put{.key = "k", .value = "v"}, {revision(5), {}});
    std::vector<seat_share> shares;
    for (const std::size_t seat : signers)
      shares.push_back({seat, {1000, signed_by(second, seat, subject::of(toy_hashes, second, said).text_at(1000))}});
    return document_of({&former, 1}, second, said, shares);
  }
  [[nodiscard]] std::optional<flaw::kind> flaw_of(const std::string& text) const {
    const auto checked = verify(toy_hashes, text, trusted);
    return checked ? std::nullopt : std::optional(checked.error().what);
  }
  [[nodiscard]] std::optional<flaw::kind> flaw_found() const { return flaw_of(document()); }

  ledger::charter first = test::toy_charter();
  ledger::charter second = test::successor_of(first);
  hotstuff::digest trusted = ledger::chain_of(toy_hashes, first);
  std::vector<std::uint8_t> endorsers{0, 3};
  std::vector<std::size_t> signers{0, 1};
};

} // namespace

TEST_CASE("a receipt needs more than a third of the weight of one row, from different members") {
  receipt_parts r;
  CHECK(r.flaw_found() == std::nullopt);
  r.signers = {0, 4}; // exactly a third of the first row, and more of the second
  CHECK(verify(toy_hashes, r.document(), r.trusted).value().total_weight == 11);
  r.second.weights[1] = r.second.weights[0];
  CHECK(r.flaw_found() == flaw::kind::weight);
  r.signers = {1, 1};
  CHECK(r.flaw_found() == flaw::kind::repeated_signer);
  r.signers = {};
  CHECK(r.flaw_found() == flaw::kind::weight);
}

TEST_CASE("one member cannot hand the cluster's authority to a charter of its own") {
  receipt_parts r;
  r.endorsers = {0};
  CHECK(r.flaw_found() == flaw::kind::weight);
  r.endorsers = {0, 0};
  CHECK(r.flaw_found() == flaw::kind::repeated_signer);
  r.endorsers = {0, 1};
  r.first.members[1] = test::toy_member(9);
  CHECK(r.flaw_found() == flaw::kind::other_charter);
}

TEST_CASE("nobody can put a charter of their own before the real ones") {
  receipt_parts r;
  r.first.members[1] = test::toy_member(9);
  r.trusted = ledger::chain_of(toy_hashes, r.first);
  CHECK(r.flaw_found() == flaw::kind::other_charter);
}

TEST_CASE("a receipt with any flipped bit, or without its end, is refused") {
  const receipt_parts r;
  const std::string whole = r.document();
  for (std::size_t at = 0; at < whole.size(); ++at) {
    INFO("byte ", at, " of ", whole);
    REQUIRE(r.flaw_of(whole.substr(0, at)) == flaw::kind::malformed);
    for (int bit = 0; bit < 8; ++bit) {
      std::string changed = whole;
      changed[at] = static_cast<char>(changed[at] ^ 1 << bit);
      REQUIRE(r.flaw_of(changed).has_value());
    }
  }
  CHECK(r.flaw_of(R"({"note":"paid",)" + whole.substr(1)) == flaw::kind::malformed);
  CHECK(r.flaw_of(R"({"statement":{},)" + whole.substr(1)) == flaw::kind::malformed);
}

TEST_CASE("the bytes of a statement never change, because members of all versions sign them") {
  const kv::range_request range{
      "a",         "b",         1,           revision(2), true, true, kv::sort_target::mod, kv::sort_order::descend,
      revision(3), revision(4), revision(5), revision(6)};
  const kv::txn t{.compares = {{"a", "b", kv::compare_target::value, kv::compare_relation::less, 0, "v"}, {.key = "c"}},
                  .success = {{kv::put{"a", "v", lease_id(7), true, true, true}}, {range}},
                  .failure = {{kv::txn{.success = {{kv::delete_range{"a", "b", true}}}}}}};
  const kv::key_value_view pair{"a", "v", revision(1), revision(2), 3, lease_id(4)};
  const kv::txn_reply ran{true,
                          {{kv::put_reply{pair}},
                           {kv::range_reply{.kvs = {pair}, .count = 2, .more = true}},
                           {kv::delete_range_reply{1, {pair}}}}};
  const std::string kv = R"({"create_revision":"1","key":"YQ==","lease":"4","mod_revision":"2","value":"dg==",)"
                         R"("version":"3"})";
  CHECK(statement_of({8, "m\"", "n"}, t, {revision(9), ran}) ==
        R"({"epoch":"8","nonce":"bg==","origin":"m\"","reply":{"response_txn":{"responses":[{"response_put":)"
        R"({"prev_kv":)" +
            kv + R"(}},{"response_range":{"count":"2","kvs":[)" + kv +
            R"(],"more":true}},)"
            R"({"response_delete_range":{"deleted":"1","prev_kvs":[)" +
            kv +
            R"(]}}],"succeeded":true}},"request":)"
            R"({"request_txn":{"compare":[{"key":"YQ==","range_end":"Yg==","result":"LESS","target":"VALUE","value":)"
            R"("dg=="},{"key":"Yw==","version":"0"}],"failure":[{"request_txn":{"success":[{"request_delete_range":)"
            R"({"key":"YQ==","prev_kv":true,"range_end":"Yg=="}}]}}],"success":[{"request_put":{"ignore_lease":true,)"
            R"("ignore_value":true,"key":"YQ==","lease":"7","prev_kv":true,"value":"dg=="}},{"request_range":)"
            R"({"count_only":true,"key":"YQ==","keys_only":true,"limit":"1","max_create_revision":"6",)"
            R"("max_mod_revision":"4","min_create_revision":"5","min_mod_revision":"3","range_end":"Yg==",)"
            R"("revision":"2","sort_order":"DESCEND","sort_target":"MOD"}}]}},"revision":"9"})");
}

} // namespace quorumd::receipt
