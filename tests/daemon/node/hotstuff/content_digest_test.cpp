#include "daemon/node/hotstuff/content_digest.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/node/hotstuff/member_key.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace quorumd::test::content_digest_test {
namespace {

kv::session_record digested_session() {
  const kv::key_value_view pair{.key = "k",
                                .value = "v",
                                .create_revision = revision(2),
                                .mod_revision = revision(3),
                                .version = 2,
                                .lease = lease_id(4)};
  kv::range_reply range;
  range.kvs.push_back(pair);
  kv::delete_range_reply deletion;
  deletion.prev.push_back(pair);
  kv::txn_reply txn;
  txn.responses = {{kv::put_reply{pair}}, {range}, {deletion}, {kv::txn_reply()}};
  kv::session_record s{.id = session_id(1), .idle_ms_max = 2, .used_ms = 3, .answered = 4};
  s.kept = {{5, revision(6), kv::kept_answer::plain_put()},
            {6, revision(7), kv::kept_answer::not_kept()},
            {7, revision(8), kv::error(kv::errc::compacted, revision(2))}};
  for (const kv::reply& r : {kv::reply{revision(9), txn}, kv::reply{revision(9), kv::grant_lease_reply{lease_id(4), 5}},
                             kv::reply{revision(9), kv::done_reply()}})
    s.kept.push_back({s.kept.back().sequence + 1, revision(9), std::make_shared<const kv::owned_reply>(r)});
  return s;
}

/// Every kind of section, with at most `slice` items in each.
hotstuff::bytes digested_sections(std::size_t slice) {
  using item = kv::account_item;
  wire::byte_buffer out;
  const auto in_slices = [&](const auto& all, const auto& encode) {
    for (std::size_t at = 0; at < all.size(); at += slice)
      encode(std::span(all).subspan(at, std::min(slice, all.size() - at)));
  };
  kv::encode_snapshot_header(
      out, {log_index(20), revision(9), revision(2), kv::settings{1, 2 << 20, 8 << 20, 0}, 8, 5, 6, 1, true, true});
  kv::encode_snapshot_section(out, kv::snapshot_section::members, hotstuff::bytes(8, std::byte{1}));
  in_slices(std::vector<kv::lease_record>{{lease_id(4), 5, log_index(6), {}}, {lease_id(7), 8, log_index(9), 10}},
            [&](auto some) { kv::encode_snapshot_leases(out, some); });
  in_slices(std::vector<item>{{item::status{false, 3}},
                              {item::user{"u", "p", log_index(1), log_index(2)}},
                              {item::role{"r"}},
                              {item::grant{"u", "r"}},
                              {item::permission{"r", kv::permission_type::read_write, "a", "b"}}},
            [&](auto some) { kv::encode_snapshot_accounts(out, some); });
  kv::encode_snapshot_session(out, digested_session());
  in_slices(std::vector<kv::record_view>{{"a", "1", revision(3), revision(3), 0, 1, lease_id(4)},
                                         {"a", "", {}, revision(4), 1, 0, {}}},
            [&](auto some) { kv::encode_snapshot_records(out, some); });
  in_slices(hotstuff::bytes(16, std::byte{2}),
            [&](auto some) { kv::encode_snapshot_section(out, kv::snapshot_section::ledger, some); });
  return {out.bytes().begin(), out.bytes().end()};
}

/// Empty if the block is refused.
std::string digest_at(std::uint16_t level, std::span<const std::byte> block) {
  static const node::member_crypto hashes(tls::ed25519_key::from_seed({}));
  node::content_digest sum(hashes, level);
  if (!sum.add(block)) return {};
  const node::snapshot_summary s = sum.finish({});
  return std::to_string(s.content_bytes) + " " + hex_of_bytes(s.digest);
}

/// The values that a receiver would get from the block, in this version's encoding.
hotstuff::bytes encoded_again(std::span<const std::byte> block) {
  wire::byte_buffer out;
  std::vector<kv::record_view> records;
  while (!block.empty()) {
    const auto [kind, body] = *kv::take_snapshot_section(block);
    if (kind == kv::snapshot_section::state)
      kv::encode_snapshot_header(out, *kv::decode_snapshot_header(body));
    else if (kind == kv::snapshot_section::settings)
      kv::encode_snapshot_header(out, {.settings = *kv::decode_snapshot_settings(body)});
    else if (kind == kv::snapshot_section::session)
      kv::encode_snapshot_session(out, *kv::decode_snapshot_session(body));
    else if (kind == kv::snapshot_section::leases)
      kv::encode_snapshot_leases(out, *kv::decode_snapshot_leases(body));
    else if (kind == kv::snapshot_section::accounts)
      kv::encode_snapshot_accounts(out, *kv::decode_snapshot_accounts(body));
    else if (kind == kv::snapshot_section::records && kv::decode_snapshot_records(body, records))
      kv::encode_snapshot_records(out, records);
    else
      kv::encode_snapshot_section(out, kind, body);
  }
  return {out.bytes().begin(), out.bytes().end()};
}

} // namespace

// Members of other versions compute these too. A change needs a new level.
TEST_CASE("the digest of each charter level never changes") {
  CHECK(digest_at(8, digested_sections(100)) ==
        "1417 896d9e78e064d51ac7764f1ff4d2db97be3730c88140eff6c4462c107f1666a1");
  CHECK(digest_at(9, digested_sections(100)) ==
        "1024 4e5568be0931fec39a46c618e13ec6e34af2e54c18b54045483b3fe6032e8472");
}

TEST_CASE("the digest of level 9 does not depend on the slices") {
  CHECK(digest_at(9, digested_sections(1)) == digest_at(9, digested_sections(100)));
}

TEST_CASE("a flipped bit changes the digest of level 9 exactly if it changes a value") {
  const hotstuff::bytes real = digested_sections(100);
  const std::string real_digest = digest_at(9, real);
  const hotstuff::bytes real_values = encoded_again(real);
  std::size_t other_encodings = 0;
  for (std::size_t bit = 0; bit != 8 * real.size(); ++bit) {
    hotstuff::bytes changed = real;
    changed[bit / 8] ^= std::byte{1} << (bit % 8);
    const std::string digest = digest_at(9, changed);
    if (digest.empty()) continue;
    CAPTURE(bit);
    REQUIRE((digest == real_digest) == (encoded_again(changed) == real_values));
    other_encodings += digest == real_digest ? 1 : 0;
  }
  CHECK(other_encodings > 100);
}

} // namespace quorumd::test::content_digest_test
