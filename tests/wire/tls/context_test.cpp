#include "tests/wire/tls/files.hpp"

#include <doctest/doctest.h>

namespace quorumd::tls::test {
namespace {

/// Why the files are refused; empty: they are not.
std::string refused(const context_options& o) {
  const auto read = context::load(o);
  return read ? std::string() : read.error().what();
}

bool says(const std::string& text, const std::string& part) {
  return text.contains(part);
}

} // namespace

// Each mistake names its file, and no message repeats what is in it.
TEST_CASE("files that cannot be used are refused with their reason") {
  const ca_folder ca;
  const identity good = ca.issue("good", {.common_name = "good", .names = {"localhost"}});
  ca.issue("other", {.common_name = "other"});
  const context_options o = ca.options("good", true);
  CHECK(refused(o).empty());

  context_options missing = o;
  missing.certificate = ca.file("none.crt");
  CHECK(refused(missing) == ca.file("none.crt") + ": No such file or directory");
  context_options mixed = o;
  mixed.key = ca.file("other.key");
  CHECK(says(refused(mixed), "other.key: the key does not belong to the certificate in "));
  context_options no_key = o;
  no_key.key = ca.write("text.key", "nothing of the kind\n");
  CHECK(says(refused(no_key), "text.key: expected a private key in PEM"));
  context_options cut = o;
  cut.certificate = ca.write("cut.crt", good.certificate + good.certificate.substr(0, 200));
  CHECK(says(refused(cut), "cut.crt: certificate 2 is damaged"));
  context_options no_ca = o;
  no_ca.authorities = ca.write("empty.crt", "");
  CHECK(says(refused(no_ca), "empty.crt: expected a certificate in PEM"));
  context_options no_list = o;
  no_list.revocations = {ca.write("text.crl", "text")};
  CHECK(says(refused(no_list), "text.crl: expected a revocation list in PEM or DER"));
}

// After a rotation, the old CA's list is still among the files. A refusal would keep that CA trusted.
TEST_CASE("a revocation list of no trusted CA is only a warning") {
  const ca_folder ca;
  ca.issue("own", {.common_name = "own"});
  for (const std::string name : {"old CA", "test CA"}) {
    const ca_folder old(name);
    const identity theirs = old.issue("theirs", {.common_name = "theirs"});
    context_options o = ca.options("own", true);
    o.revocations = {ca.write("old.crl", revoke(old.authority(), theirs.certificate, "", 24h).value())};
    const auto read = context::load(o);
    REQUIRE(read.has_value());
    REQUIRE((*read)->warnings().size() == 1);
    CHECK(says((*read)->warnings()[0], "the revocation list of CN=" + name + " is signed by none of the trusted CAs"));
  }
}

TEST_CASE("a CA does not continue the revocation list of another one") {
  const ca_folder old("old CA");
  const ca_folder ca;
  const identity theirs = old.issue("theirs", {.common_name = "theirs"});
  const identity own = ca.issue("own", {.common_name = "own"});
  const std::string before = revoke(old.authority(), theirs.certificate, "", 24h).value();
  CHECK(revoke(ca.authority(), own.certificate, before, 24h).has_error());
}

TEST_CASE("no name is cut short") {
  const ca_folder ca;
  ca.issue("own", {.common_name = "own"});
  context_options o = ca.options("own", true);
  o.authorities += std::string("\0.other", 7);
  CHECK(says(refused(o), "a zero byte follows in the file's name"));
  CHECK(make_authority(std::string(65, 'a'), 24h).has_error());
  for (const std::string& name : {std::string(65, 'a'), std::string("root\0a", 6)})
    CHECK(tls::issue(ca.authority(), {.common_name = name, .is_user = true}).has_error());
}

TEST_CASE("doubtful files cause warnings") {
  const ca_folder ca;
  const identity own = ca.issue("own", {.common_name = "own"});
  std::filesystem::permissions(ca.file("own.key"), std::filesystem::perms(0644));
  context_options o = ca.options("own", true);
  o.revocations = {ca.write("old.crl", revoke(ca.authority(), own.certificate, "", -1h).value())};
  const auto read = context::load(o);
  REQUIRE(read.has_value());
  const auto& warnings = (*read)->warnings();
  REQUIRE(warnings.size() == 2);
  CHECK(says(warnings[0], "own.key: every user of this machine can read the private key"));
  CHECK(says(warnings[1], "a newer revocation list of CN=test CA was due on "));
}

TEST_CASE("a certificate's facts") {
  const ca_folder ca;
  ca.issue("n1", {.common_name = "ann", .names = {"n1", "10.0.0.1", "::1"}, .valid = 24h * 3650});
  const auto facts = describe_file(ca.file("n1.crt"));
  REQUIRE(facts.has_value());
  REQUIRE(facts->size() == 1);
  const certificate_facts& f = facts->front();
  CHECK(f.subject == "CN=ann");
  CHECK(f.issuer == "CN=test CA");
  CHECK(f.names == std::vector<std::string>{"n1", "10.0.0.1", "::1"});
  CHECK(f.key == "EC, 256 bits");
  CHECK_FALSE(f.is_authority);
  const auto root = describe_file(ca.file("ca.crt"));
  REQUIRE(root.has_value());
  CHECK(root->front().is_authority);
  CHECK(f.expires == root->front().expires); // it does not outlive its CA
  const auto bad = tls::issue(ca.authority(), {.common_name = "x", .names = {"a,IP:10.0.0.1"}});
  REQUIRE(bad.has_error());
  CHECK(says(bad.error().what(), "is neither a DNS name nor an IP address"));
}

} // namespace quorumd::tls::test
