#include "daemon/node/hotstuff/member_key.hpp"

#include "consensus/types/hex.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::node::member_key_test {
namespace {

using tls::ed25519_key;

struct rfc_vector {
  std::string_view seed;
  std::string_view key;
  std::string_view text;
  std::string_view signature;
};

/// RFC 8032, section 7.1, tests 1 to 3.
constexpr std::array<rfc_vector, 3> rfc_vectors{{
    {"9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60",
     "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a", "",
     "e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e06522490155"
     "5fb8821590a33bacc61e39701cf9b46bd25bf5f0595bbe24655141438e7a100b"},
    {"4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb",
     "3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c", "72",
     "92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da"
     "085ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aeeb00d291612bb0c00"},
    {"c5aa8df43f9f837bedb7442f31dcb7b166d38535076f094b85ce3a2e0b4458f7",
     "fc51cd8e6218a1a38da47ed00230f0580816ed13ba3303ac5deb911548908025", "af82",
     "6291d657deec24024827e69c3abe01a30ce548a284743a445e3680d7db5ac3ac"
     "18ff9b538d16f290ae67f760984dc6594a7c15e9716ed28dc027beceea1ec40a"},
}};

template <std::size_t n>
std::array<std::byte, n> array_of(std::string_view hex) {
  REQUIRE(hex.size() == 2 * n);
  std::array<std::byte, n> out{};
  std::ranges::copy(bytes_of_hex<std::vector<std::byte>>(hex).value(), out.begin());
  return out;
}

bool signs_empty_text(std::string_view key, std::string_view signature) {
  const bool verdict = member_crypto(ed25519_key::from_seed({})).verify(array_of<32>(key), {}, array_of<64>(signature));
  CHECK(verdict == ed25519_key::from_public(array_of<32>(key)).verifies({}, array_of<64>(signature)));
  return verdict;
}

} // namespace

TEST_CASE("Ed25519 keys and signatures are those of RFC 8032") {
  for (const rfc_vector& v : rfc_vectors) {
    const auto own = ed25519_key::from_seed(array_of<32>(v.seed));
    const member_crypto crypto(own);
    auto text = bytes_of_hex<std::vector<std::byte>>(v.text).value();
    CHECK(hex_of_bytes(own.public_key()) == v.key);
    CHECK(hex_of_bytes(crypto.sign(text)) == v.signature);
    CHECK(crypto.verify(own.public_key(), text, array_of<64>(v.signature)));
    text.push_back({});
    CHECK_FALSE(crypto.verify(own.public_key(), text, array_of<64>(v.signature)));
  }
}

// Libraries differ in these cases. Members that differ would accept different blocks.
TEST_CASE("unusual Ed25519 signatures have fixed verdicts") {
  const std::string_view key = rfc_vectors[0].key;
  SUBCASE("S plus the group's order is refused") {
    CHECK_FALSE(signs_empty_text(key, "e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e06522490155"
                                      "4c8c7872aa064e049dbb3013fbf29380d25bf5f0595bbe24655141438e7a101b"));
  }
  SUBCASE("the neutral point passes as R, but only in its canonical encoding") {
    CHECK(signs_empty_text(key, "0100000000000000000000000000000000000000000000000000000000000000"
                                "756cf9b1d6f0d7a979b9d2af3dc2bc1294ec7cb6daa20eaff534c024fc57920f"));
    CHECK_FALSE(signs_empty_text(key, "eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f"
                                      "3fdd9411ef77c7b937c975b1193128983db0482a002663080c0dd63cf3466c06"));
    CHECK_FALSE(signs_empty_text(key, "0100000000000000000000000000000000000000000000000000000000000080"
                                      "071a5da496e94c66afbb4e14651192a3dbaabae7118b915c182ec4f3c2aace0a"));
  }
  SUBCASE("an R with a part of small order is refused: the check has no cofactor") {
    CHECK_FALSE(signs_empty_text(key, "9599999999999999999999999999999999999999999999999999999999999999"
                                      "4ffbf43ac9ee88d2ea30ffd0e52e2d88f035f3cafeafde602c1d888d7a966b0a"));
  }
  SUBCASE("a key of small order passes, so anybody can sign for a member that chooses one") {
    const std::string neutral = "01" + std::string(62, '0');
    CHECK(signs_empty_text(neutral, neutral + std::string(64, '0')));
  }
  SUBCASE("a key that is no point of the curve verifies nothing") {
    CHECK_FALSE(signs_empty_text("02" + std::string(62, '0'), rfc_vectors[0].signature));
  }
}

TEST_CASE("OpenSSL accepts a member's signatures, and a member refuses each flipped bit") {
  ed25519_key::key_bytes seed{};
  for (std::size_t bit = 0; bit < 8 * sizeof(hotstuff::signature); ++bit) {
    const auto own = ed25519_key::from_seed(seed);
    const member_crypto crypto(own);
    const hotstuff::bytes text(bit, seed.front());
    hotstuff::signature s = crypto.sign(text);
    CHECK(own.verifies(text, s));
    CHECK(crypto.verify(own.public_key(), text, s));
    s.at(bit / 8) ^= std::byte{1} << (bit % 8);
    CHECK_FALSE(crypto.verify(own.public_key(), text, s));
    seed = crypto.hash(s);
  }
}

} // namespace quorumd::node::member_key_test
