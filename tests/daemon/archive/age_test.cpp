#include "consensus/types/base64.hpp"
#include "daemon/archive/packing/age.hpp"
#include "daemon/archive/packing/age_text.hpp"

#include <doctest/doctest.h>

namespace quorumd::archive {
namespace {

result<std::string> without_armor(std::string_view text, std::size_t step) {
  std::string out;
  armor_decoder armor([&](std::string_view bytes) {
    out += bytes;
    return result<>();
  });
  for (std::size_t at = 0; at < text.size(); at += step)
    if (auto added = armor.add(text.substr(at, step)); !added) return added.error();
  if (auto ended = armor.finish(); !ended) return ended.error();
  return out;
}

/// The header is refused before its MAC is compared.
failure::kind refusal_of(const std::string& stanzas) {
  age_decryptor age({age_key{1}}, [](std::string_view) { return result<>(); });
  const auto added =
      age.add(std::string(age_magic) + stanzas + "--- " + std::string(43, 'A') + '\n' + std::string(32, 'n'));
  REQUIRE_FALSE(added.has_value());
  return added.error().is;
}

} // namespace

TEST_CASE("a public key is written as it was read") {
  // The example in age's specification.
  const std::vector<std::string> given{"age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj"};
  CHECK(recipient_text(read_recipients(given).value().front()) == given.front());
}

TEST_CASE("no message repeats a secret key that stands in the place of a file") {
  for (const std::string before : {"", "# created: today\n", "age1xyz ", " "}) {
    const std::vector<std::string> given{before + "AGE-SECRET-KEY-1QQQQ"};
    CHECK(read_identities(given).error().text.find("QQQQ") == std::string::npos);
    CHECK(read_recipients(given).error().text.find("QQQQ") == std::string::npos);
  }
}

TEST_CASE("stanzas are read as strictly as the specification demands") {
  const std::string full(64, 'A');
  const auto two = parse_stanzas("-> a b\n" + full + "\n\n-> c\nQQ\n").value();
  REQUIRE(two.size() == 2);
  CHECK(two[0].arguments == std::vector<std::string>{"a", "b"});
  CHECK(two[0].body == std::string(48, '\0'));
  CHECK(two[1].body == "A");
  for (const std::string& wrong :
       std::vector<std::string>{"", "\n", "->\n\n", "-> \n\n", "-> a \n\n", "-> a  b\n\n", "-> \xc3\xa9\n\n",
                                "-> a\r\n\n", "a\n\n", "-> a\n", "-> a\nQQ==\n", "-> a\nQR\n", "-> a\nQQ\r\n",
                                "-> a\nQQ\nQQ\n", "-> a\n" + full + "\n", "-> a\n" + full + "AAAA\n"}) {
    CAPTURE(wrong);
    CHECK_FALSE(parse_stanzas(wrong).has_value());
  }
}

TEST_CASE("a malformed stanza for X25519 is damage, and one for another key is not") {
  const std::string share = to_base64(std::string(32, 's'), base64_form::unpadded);
  const std::string body = to_base64(std::string(32, 'b'), base64_form::unpadded) + '\n';
  CHECK(refusal_of("-> X25519 " + share + '\n' + body) == failure::kind::usage);
  CHECK(refusal_of("-> scrypt salt 18\n" + body) == failure::kind::usage);
  CHECK(refusal_of("-> scrypt salt 18\n" + body + "-> X25519 " + share + '\n' + body) == failure::kind::damaged);
  CHECK(refusal_of("-> X25519 " + share + " more\n" + body) == failure::kind::damaged);
  CHECK(refusal_of("-> X25519 " + share + "\nQQ\n") == failure::kind::damaged);
  CHECK(refusal_of("-> X25519 " + share + "A\n" + body) == failure::kind::damaged);
  CHECK(refusal_of("-> X25519 " + to_base64(std::string(32, '\0'), base64_form::unpadded) + '\n' + body) ==
        failure::kind::damaged);
}

TEST_CASE("armor may have white space around it and any line ends, and nothing else") {
  const std::string begin = "-----BEGIN AGE ENCRYPTED FILE-----";
  const std::string end = "-----END AGE ENCRYPTED FILE-----";
  const std::string full(64, 'A');
  const std::string whole = begin + '\n' + full + "\nQQ==\n" + end;
  for (const std::size_t step : {1U, 7U, 1000U}) {
    CHECK(without_armor(whole, step).value() == std::string(48, '\0') + 'A');
    CHECK(without_armor(" \r\n" + begin + "\r\n" + full + "\r\n" + end + "\r\n \n", step).value().size() == 48);
    for (const std::string& wrong : {whole + "\nx", "x\n" + whole, begin + '\n' + full + '\n', begin + "\nQQ\n" + end,
                                     begin + "\nQQ==\nQQ==\n" + end, begin + "\n\nQQ==\n" + end,
                                     begin + '\n' + full + "QQ==\n" + end, begin + "\nA: b\n\nQQ==\n" + end}) {
      CAPTURE(wrong);
      CHECK_FALSE(without_armor(wrong, step).has_value());
    }
  }
  CHECK(has_armor("\n" + whole));
  CHECK_FALSE(has_armor(age_magic));
}

} // namespace quorumd::archive
