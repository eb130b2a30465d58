#include "daemon/kv/codec/command_codec.hpp"
#include "tests/support/sample.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <vector>

namespace quorumd::testing::standby_codec_test {
namespace {

using namespace kv;

standby_report full_report() {
  return {.source = "etcd1:2379",
          .source_revision = revision(9),
          .as_of_ms = 1,
          .reported_ms = 2,
          .verified = revision(3),
          .trouble = standby_trouble::source_restored,
          .trouble_text = "text",
          .checkpoint = "bytes"};
}

std::vector<standby_step> all_steps() {
  const std::vector<source_record> records{
      {.key = "a", .value = "v", .create = revision(2), .mod = revision(5), .version = 3, .lease = lease_id(7)},
      {.key = "deleted", .mod = revision(5)}};
  return {{steps::note{}},
          {steps::begin_copy{revision(4)}},
          {steps::copy_keys{{records[0]}, true}},
          {steps::replay{revision(5), records}},
          {steps::stage{records}},
          {steps::commit{}},
          {steps::compact{revision(4)}},
          {steps::set_leases{{{lease_id(7), 60}, {lease_id(8), 0}}}},
          {steps::set_accounts{{{add_role{"r"}}, {enable_auth{}}}}},
          {steps::fence{}},
          {steps::open{.is_forced = true, .raise = 1000}},
          {steps::request{.to = standby_request::promote}},
          {steps::request{.to = standby_request::abort, .from = standby_request::none}}};
}

} // namespace

TEST_CASE("the steps of a standby come back as they were") {
  chunk_arena arena;
  for (standby_step step : all_steps()) {
    for (const bool is_counted : {false, true}) {
      if (is_counted) {
        step.after = 0;
        step.report = std::make_shared<const standby_report>(full_report());
      }
      const proposal p = encode_command(arena, step);
      const auto back = decode_exact_command(p.payload());
      REQUIRE(back.has_value());
      const auto& same = std::get<standby_step>(back->what);
      CHECK(same.what.index() == step.what.index());
      CHECK(same.records() == step.records());
      CHECK(same.after == step.after);
      CHECK((is_counted ? *same.report == full_report() : same.report == nullptr));
      CHECK(dump(*back) == dump(logged_command{step, {}, {}}));
    }
  }
}

TEST_CASE("a standby's answer comes back as it was") {
  chunk_arena arena;
  const standby_head head{.phase = standby_phase::copying,
                          .request = standby_request::abort,
                          .sequence = 4,
                          .copied_to = "k",
                          .copied_keys = 5,
                          .report = full_report()};
  const standby_answer answer{.outcome = step_outcome::lacks_lease,
                              .head = std::make_shared<const standby_head>(head),
                              .compacted = revision(6),
                              .keys = 7};
  const shared_bytes bytes = encode_result(arena, kv::reply{.revision = revision(8), .body = answer});
  const auto back = decode_result(bytes.bytes);
  REQUIRE(back.has_value());
  const auto& same = std::get<standby_answer>(back->value().body);
  CHECK(same.outcome == answer.outcome);
  CHECK(*same.head == head);
  CHECK(same.compacted == answer.compacted);
  CHECK(same.keys == answer.keys);
}

} // namespace quorumd::testing::standby_codec_test
