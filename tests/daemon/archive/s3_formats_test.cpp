#include "daemon/archive/stores/aws_error.hpp"
#include "daemon/archive/stores/credentials/credential_formats.hpp"
#include "daemon/archive/stores/xml.hpp"

#include <doctest/doctest.h>

namespace quorumd::archive {
namespace {

TEST_CASE("XML may have leading spaces, attributes, comments, references and CDATA") {
  const auto root = parse_xml("\n <?xml version='1.0'?><a xmlns='x'><!-- <b>no</b> --><b c='>'>&#x22;&amp;lt;"
                              "<![CDATA[<]]></b><b>second</b></a>");
  REQUIRE(root);
  CHECK(root->name == "a");
  CHECK((*root)["b"].text == "\"&lt;<");
  CHECK((*root)["none"]["deeper"].text.empty());
  CHECK(parse_xml("<a>" + xml_escaped("<&>") + "</a>")->text == "<&>");
}

TEST_CASE("XML that is malformed, has a DTD, or is too deep or too large is refused") {
  for (const char* const bad : {"", " ", "text", "<a>", "<a></b>", "<a/><a/>", "<!DOCTYPE a [<!ENTITY e 'x'>]><a/>"})
    CHECK_FALSE(parse_xml(bad));
  std::string deep = "<a/>";
  for (int n = 0; n != 20; ++n) deep = "<a>" + deep + "</a>";
  CHECK_FALSE(parse_xml(deep));
  std::string wide = "<a>";
  for (int n = 0; n != 200'000; ++n) wide += "<b/>";
  CHECK_FALSE(parse_xml(wide + "</a>"));
}

TEST_CASE("an error is one short line without the token") {
  const aws_error sts = aws_error::in(
      {.status = 400,
       .body = "<ErrorResponse><Error><Code>C</Code><Message>a/b\na%2Fb</Message></Error></ErrorResponse>"},
      "a/b");
  CHECK(sts.code == "C");
  CHECK(sts.text == "status 400 C: (token) (token)");
  const aws_error page = aws_error::in({.status = 502, .body = std::string(1000, 'x')}, "");
  CHECK(page.code.empty());
  CHECK(page.text == "status 502 " + std::string(300, 'x'));
}

TEST_CASE("the output of a credential process must be complete and well-formed") {
  const auto with = [](const std::string& more) {
    return credentials_of_process(R"({"AccessKeyId": "id", "SecretAccessKey": "secret")" + more + '}');
  };
  CHECK(with(R"(, "Version": 1, "SessionToken": null)") == s3_credentials{"id", "secret"});
  CHECK(with(R"(, "Version": 1, "SessionToken": "t", "Expiration": "1970-01-01T02:00:01.5+02:00")") ==
        s3_credentials{"id", "secret", "t", 1500});
  for (const char* const bad : {"", R"(, "Version": 2)", R"(, "Version": 1, "Expiration": "soon")",
                                R"(, "Version": 1, "Expiration": 5)", R"(, "Version": 1, "SessionToken": "a\r\nb: c")"})
    CHECK_FALSE(with(bad));
  for (const char* const bad : {"", "[]", "{", R"({"Version": 1, "AccessKeyId": "id"})"}) {
    CHECK_FALSE(credentials_of_process(bad));
    CHECK_FALSE(credentials_of_endpoint(bad));
    CHECK_FALSE(credentials_of_sts(bad));
  }
}

} // namespace
} // namespace quorumd::archive
