#include "daemon/node/common/requests/admission.hpp"

#include <doctest/doctest.h>

namespace quorumd::node::test::admission_test {
namespace {

struct member_sink final : reply_sink {
  void wrote(const reply_to&, const kv::result<kv::reply>&) override {}
  void ranged(const reply_to&, const kv::result<kv::range_reply>&) override {}
  void failed(const reply_to&, request_errc, std::string_view) override {}
  void flush() override {}
  [[nodiscard]] bool is_for_member() const override { return true; }
};

} // namespace

TEST_CASE("admission: a node that stops finishes answers that are begun, and refuses the rest") {
  admission a(false);
  CHECK_FALSE(a.objection_to(write_request{}));
  CHECK_FALSE(a.objection_to(read_request{}));
  a.close();
  CHECK(a.objection_to(write_request{}).why == request_errc::shutting_down);
  CHECK(a.objection_to(read_request{}).why == request_errc::shutting_down);
  CHECK_FALSE(a.objection_to(read_request{.to = {.continues = true}}));
}

TEST_CASE("admission: a node that stops takes forwarded writes while it has a successor") {
  admission a(false);
  member_sink member;
  const write_request forwarded{.to = {.sink = &member}};
  a.close();
  CHECK_FALSE(a.objection_to(forwarded));
  CHECK(a.stop_passing_on());
  CHECK(a.objection_to(forwarded).why == request_errc::shutting_down);
  CHECK_FALSE(a.stop_passing_on());
}

TEST_CASE("admission: a corrupt or removed node serves nobody, and says why") {
  admission a(false);
  request_errc expected = request_errc::corrupt;
  SUBCASE("corrupt") {
    a.set_corrupt("the reason");
  }
  SUBCASE("removed") {
    a.set_removed("the reason");
    expected = request_errc::not_leader;
  }
  for (const admission::refusal no : {a.objection_to(write_request{}), a.objection_to(read_request{})}) {
    CHECK(no.why == expected);
    CHECK(no.detail == "the reason");
  }
}

TEST_CASE("admission: a witness answers only what needs no data") {
  const admission a(true);
  CHECK(a.objection_to(read_request{}).detail == witness_refusal);
  CHECK_FALSE(a.objection_to(read_request{.needs_data = false}));
}

} // namespace quorumd::node::test::admission_test
