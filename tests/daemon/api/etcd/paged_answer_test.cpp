#include "daemon/api/etcd/encoding/paged_answer.hpp"

#include "daemon/api/etcd/encoding/json_pieces.hpp"
#include "daemon/api/etcd/encoding/responses.hpp"
#include "daemon/api/etcd/encoding/staging.hpp"

#include "rpc.pb.h"

#include <doctest/doctest.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace paged_answer_test {

using namespace quorumd;
using namespace quorumd::api::etcd;
namespace pb = etcdserverpb;

// Answers in pages, without a node.
namespace {

kv::key_value_view version_of(std::string_view key) {
  return {
      .key = key, .value = "v", .create_revision = revision(3), .mod_revision = revision(7), .version = 2, .lease = {}};
}

/// A reply with the first `now` keys, which also measures the others.
kv::range_reply reply_of(const kv::range_request& asked, const std::vector<std::string>& keys, std::size_t now) {
  kv::range_reply r;
  r.revision = revision(7);
  r.count = 20;
  r.more = true;
  r.asked = &asked;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (i < now) {
      r.kvs.push_back(version_of(keys[i]));
    } else {
      ++r.rest.keys;
      r.rest.bytes += listed_bytes(version_of(keys[i]));
    }
  }
  return r;
}

/// The record that the group stages for the answer.
template <class Reply>
std::string record_of(const Reply& r) {
  response_writer writer;
  wire::byte_buffer out(0);
  out.append(std::as_bytes(std::span(std::string_view("before"))));
  stage_message(out, staged_kind::answer, 1, [&](wire::byte_buffer& b) { return writer.append(b, {.cluster = 5}, r); });
  stage_rest(out, 6, writer.gaps());
  std::span<const std::byte> rest = out.bytes().subspan(6);
  const staged s = next_staged(rest);
  CHECK(rest.empty());
  CHECK(s.kind == staged_kind::begun);
  return {reinterpret_cast<const char*>(s.content.data()), s.content.size()};
}

/// Takes a page with these keys.
bool take(paged_answer& a, std::string& message, const std::vector<std::string>& keys) {
  kv::range_reply page;
  page.revision = revision(99); // later revisions do not matter
  for (const std::string& k : keys) page.kvs.push_back(version_of(k));
  wire::byte_buffer out(0);
  stage_page(out, 1, kvs_field, page);
  std::span<const std::byte> rest = out.bytes();
  wire::byte_buffer piece(0);
  const bool good = a.take(next_staged(rest).content, piece);
  message.append(reinterpret_cast<const char*>(piece.bytes().data()), piece.size());
  return good;
}

} // namespace

TEST_CASE("pages: they have one revision, keep to the limit, and add up to the message") {
  const std::vector<std::string> keys{"a", "b", "c", "d", "e", "f", "g"};
  const kv::range_request asked{.key = "a", .range_end = "z", .limit = 7, .min_mod_revision = revision(2)};
  const std::string record = record_of(reply_of(asked, keys, 2));
  std::span<const std::byte> first;
  paged_answer a(std::as_bytes(std::span(record)), first);
  std::string message(reinterpret_cast<const char*>(first.data()), first.size());
  const auto next = [&] { return a.next().request; };
  CHECK(next().revision == revision(7)); // although the request had no revision
  CHECK(next().limit == 5);
  CHECK(next().min_mod_revision == revision(2));
  CHECK(next().key == "a");
  CHECK(next().range_end == "z");
  CHECK(a.next().after == "b");
  CHECK(a.next().serializable);
  REQUIRE(take(a, message, {"c", "d"}));
  CHECK(next().revision == revision(7));
  CHECK(next().limit == 3);
  CHECK(a.next().after == "d");
  CHECK_FALSE(a.whole());
  REQUIRE(take(a, message, {"e", "f", "g"}));
  CHECK(a.whole());
  CHECK(message_length(message) == message.size() - prefix_bytes);
  pb::RangeResponse r;
  REQUIRE(r.ParseFromString(message.substr(prefix_bytes)));
  REQUIRE(r.kvs_size() == 7);
  for (int i = 0; i < 7; ++i) CHECK(r.kvs(i).key() == keys[static_cast<std::size_t>(i)]);
  CHECK(r.header().revision() == 7);
  CHECK(r.count() == 20);
  CHECK(r.more());
}

TEST_CASE("pages: a page of another size than measured is refused") {
  const std::vector<std::string> keys{"a", "b", "c", "d"};
  const kv::range_request asked{.key = "a", .range_end = "z"};
  const std::string record = record_of(reply_of(asked, keys, 1));
  const std::vector<std::vector<std::string>> wrong{
      {}, {"b", "c", "d", "e"}, {"b", "c", "long"}, {"b", "c, and more than was said"}};
  for (const std::vector<std::string>& page : wrong) {
    std::span<const std::byte> first;
    paged_answer a(std::as_bytes(std::span(record)), first);
    std::string message;
    CHECK_FALSE(take(a, message, page));
  }
}

TEST_CASE("pages: the ranges of a transaction, and the bytes between them") {
  const std::vector<std::string> keys{"a", "b", "c"};
  const kv::range_request all{.key = "a", .range_end = "z"};
  const kv::range_request one{.key = "c", .revision = revision(4)};
  kv::txn_reply nested;
  nested.responses.push_back({reply_of(one, {"c"}, 0)});
  kv::txn_reply t;
  t.succeeded = true;
  t.responses.push_back({reply_of(all, keys, 1)});
  t.responses.push_back({std::move(nested)});
  t.responses.push_back({reply_of(all, keys, 0)});
  const std::string record = record_of(kv::reply{revision(9), std::move(t)});
  std::span<const std::byte> first;
  paged_answer a(std::as_bytes(std::span(record)), first);
  std::string message(reinterpret_cast<const char*>(first.data()), first.size());
  const paged_answer::cursor start = a.position();
  std::string taken_back;
  REQUIRE(take(a, taken_back, {"b", "c"}));
  REQUIRE(take(a, taken_back, {"c"}));
  a.rewind(start);
  CHECK(a.next().after == "a");
  REQUIRE(take(a, message, {"b", "c"}));
  CHECK(a.next().request.revision == revision(4));
  CHECK(a.next().request.range_end.empty());
  REQUIRE(take(a, message, {"c"}));
  CHECK(message.ends_with(taken_back));
  REQUIRE(take(a, message, {"a"}));
  REQUIRE(take(a, message, {"b", "c"}));
  REQUIRE(a.whole());
  CHECK(message_length(message) == message.size() - prefix_bytes);
  pb::TxnResponse r;
  REQUIRE(r.ParseFromString(message.substr(prefix_bytes)));
  REQUIRE(r.responses_size() == 3);
  CHECK(r.responses(0).response_range().kvs_size() == 3);
  CHECK(r.responses(1).response_txn().responses(0).response_range().kvs(0).key() == "c");
  CHECK(r.responses(2).response_range().kvs_size() == 3);
  CHECK(r.responses(2).response_range().more());

  // The JSON equals protobuf's own, in pieces of any size.
  std::string expected;
  google::protobuf::util::JsonPrintOptions how;
  how.preserve_proto_field_names = true;
  REQUIRE(google::protobuf::util::MessageToJsonString(r, &expected, how).ok());
  for (const std::size_t piece : {1U, 3U, 50U, 10'000U}) {
    json_pieces json("etcdserverpb.TxnResponse");
    std::string text;
    for (std::size_t i = 0; i < message.size(); i += piece)
      REQUIRE(json.take(std::as_bytes(std::span(std::string_view(message).substr(i, piece))), text));
    CHECK(json.whole());
    CHECK(text == expected);
  }
}

TEST_CASE("pages: JSON of every kind of value") {
  pb::RangeResponse r;
  r.mutable_header()->set_cluster_id(UINT64_MAX);
  r.mutable_header()->set_revision(-5);
  for (int i = 0; i < 70; ++i) {
    auto& kv = *r.add_kvs();
    for (int b = 0; b < i; ++b) kv.mutable_key()->push_back(static_cast<char>(b * 37));
    kv.set_lease(i % 3 == 0 ? INT64_MIN : i);
  }
  r.set_more(true);
  pb::WatchCreateRequest w;
  w.set_key("k");
  pb::RangeRequest q;
  q.set_sort_order(pb::RangeRequest::DESCEND);
  q.set_sort_target(pb::RangeRequest::MOD);
  const auto same = [](const google::protobuf::Message& m) {
    std::string message(prefix_bytes, '\0');
    write_prefix(reinterpret_cast<std::byte*>(message.data()), m.ByteSizeLong());
    message += m.SerializeAsString();
    google::protobuf::util::JsonPrintOptions how;
    how.preserve_proto_field_names = true;
    std::string expected;
    REQUIRE(google::protobuf::util::MessageToJsonString(m, &expected, how).ok());
    json_pieces json(m.GetDescriptor()->full_name());
    std::string text;
    REQUIRE(json.take(std::as_bytes(std::span(message)), text));
    CHECK(json.whole());
    CHECK(text == expected);
  };
  same(r);
  same(w);
  same(q);
  same(pb::RangeResponse());
  json_pieces json("etcdserverpb.RangeResponse");
  std::string text;
  CHECK_FALSE(json.take(std::as_bytes(std::span(std::string_view("\0\0\0\0\4\xff\xff\xff\xff", 9))), text));
}

TEST_CASE("pages: an answer beyond what gRPC takes has its true length") {
  const kv::range_request asked{.key = "a", .range_end = "z"};
  const std::vector<std::string> keys{"a", "b"}; // the reply refers to them
  kv::range_reply r = reply_of(asked, keys, 1);
  r.rest.bytes = std::uint64_t{5} << 30;
  response_writer writer;
  wire::byte_buffer out(0);
  const std::uint64_t bytes = writer.append(out, {}, r);
  CHECK(bytes == out.size() + (std::uint64_t{5} << 30));
  CHECK(bytes > answer_bytes_max);
  CHECK(answer_too_large(bytes).code == grpc_code::resource_exhausted);
}

} // namespace paged_answer_test
