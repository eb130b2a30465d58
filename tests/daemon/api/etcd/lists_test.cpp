#include "tests/daemon/api/etcd/served_rig.hpp"

#include <doctest/doctest.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace lists_test {

using namespace quorumd;
using namespace quorumd::testing;
namespace pb = etcdserverpb;

// Answers that are larger than one page: lists of many keys, over gRPC and in JSON.
namespace {

constexpr std::string_view range_path = "/etcdserverpb.KV/Range";
constexpr std::string_view txn_path = "/etcdserverpb.KV/Txn";
constexpr std::string_view delete_path = "/etcdserverpb.KV/DeleteRange";

pb::RangeRequest list_of(const std::string& prefix) {
  pb::RangeRequest r;
  r.set_key(prefix);
  r.set_range_end(prefix.substr(0, prefix.size() - 1) + static_cast<char>(prefix.back() + 1));
  return r;
}

std::string name_of(std::size_t i) {
  return "k" + std::to_string(100'000 + i);
}

/// Puts so many keys, in transactions of a hundred. Each value begins with a number, which falls while the keys rise.
void fill(grpc_client& c, std::size_t keys, std::size_t value_bytes) {
  for (std::size_t i = 0; i < keys;) {
    pb::TxnRequest t;
    for (std::size_t bytes = 0; i < keys && t.success_size() < 100 && bytes < 1'000'000; ++i) {
      std::string value = std::to_string(900'000 - i);
      value.resize(value_bytes, 'v');
      bytes += value_bytes;
      *t.add_success()->mutable_request_put() = put_request(name_of(i), value);
    }
    REQUIRE(c.call(txn_path, t).ok());
  }
}

/// Joins the chunks of a body.
std::string joined_chunks(std::string_view body) {
  std::string all;
  while (!body.empty()) {
    const std::size_t size = std::stoul(std::string(body.substr(0, 16)), nullptr, 16);
    const std::size_t begin = body.find("\r\n") + 2;
    if (size == 0) return all;
    all += body.substr(begin, size);
    body.remove_prefix(std::min(body.size(), begin + size + 2));
  }
  FAIL("the last chunk is missing");
  return all;
}

/// The body of an answer over HTTP/1.1.
std::string posted(const node_rig& rig, std::string_view path, std::string_view body) {
  raw_connection c(at(rig));
  REQUIRE(c.send("POST " + std::string(path) + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: " +
                 std::to_string(body.size()) + "\r\n\r\n" + std::string(body)));
  std::string said;
  REQUIRE(c.closed_within(30s, &said));
  const std::size_t head = said.find("\r\n\r\n") + 4;
  CHECK_MESSAGE(said.starts_with("HTTP/1.1 200 "), said.substr(0, 200));
  const bool chunked = said.substr(0, head).contains("Transfer-Encoding: chunked");
  return chunked ? joined_chunks(std::string_view(said).substr(head)) : said.substr(head);
}

/// Joins the text frames of a WebSocket's server.
std::string joined_frames(std::string_view said) {
  std::string all;
  while (said.size() >= 2) {
    const auto first = static_cast<unsigned char>(said[0]);
    std::size_t size = static_cast<unsigned char>(said[1]);
    std::size_t head = 2;
    for (std::size_t more = size == 127 ? 8 : size == 126 ? 2 : 0; more != 0; --more) {
      if (head == 2) size = 0;
      size = size << 8 | static_cast<unsigned char>(said[head++]);
    }
    if ((first & 0x0f) <= 1) all += said.substr(head, size);
    if (first == 0x81 || first == 0x80) return all;
    said.remove_prefix(std::min(said.size(), head + size));
  }
  FAIL("the last frame is missing");
  return all;
}

template <class Message>
Message from_json(const std::string& text) {
  Message m;
  const auto read = google::protobuf::util::JsonStringToMessage(text, &m);
  CHECK_MESSAGE(read.ok(), read.message().as_string());
  return m;
}

std::size_t times(std::string_view text, std::string_view part) {
  std::size_t n = 0;
  for (std::size_t at = text.find(part); at != std::string_view::npos; at = text.find(part, at + 1)) ++n;
  return n;
}

} // namespace

TEST_CASE("lists: one in JSON has every key, in one list") {
  for (const std::size_t loops : {1U, 2U}) {
    served_rig s(with(loops));
    fill(s.client, 20'000, 200);
    const std::string ask = R"({"key":"aw==","range_end":"bA=="})"; // k, l
    const auto look = [&](const std::string& text) {
      CHECK(times(text, "\"kvs\"") == 1);
      const auto r = from_json<pb::RangeResponse>(text);
      CHECK(r.count() == 20'000);
      REQUIRE(r.kvs_size() == 20'000);
      for (int i = 0; i < r.kvs_size(); ++i) REQUIRE(r.kvs(i).key() == name_of(static_cast<std::size_t>(i)));
    };
    look(posted(s.rig, "/v3/kv/range", ask));
    const auto over_http2 = s.client.wait(s.client.begin("/v3/kv/range", ask, {{"content-type", "application/json"}}));
    CHECK(over_http2.http == "200");
    look(over_http2.body);
  }
}

// A client that lists keys, and then watches from the header's revision on, misses no change.
TEST_CASE("lists: the header names the revision that every key was read at") {
  served_rig s(with(2));
  fill(s.client, 12, 300'000);
  const std::jthread writer([&](const std::stop_token& stop) {
    grpc_client c(at(s.rig));
    for (int i = 0; !stop.stop_requested(); ++i)
      static_cast<void>(c.call(kv_put, put_request("kz", std::to_string(i))));
  });
  int newer = 0;
  for (int round = 0; round < 30; ++round) {
    const auto answer = s.client.call(range_path, list_of("k"));
    REQUIRE_MESSAGE(answer.ok(), answer.text);
    const auto list = answer.as<pb::RangeResponse>();
    REQUIRE(list.kvs_size() >= 12);
    pb::RangeRequest then;
    then.set_key("kz");
    then.set_revision(list.header().revision());
    const auto answer_then = s.client.call(range_path, then);
    REQUIRE_MESSAGE(answer_then.ok(), answer_then.text);
    const auto last = answer_then.as<pb::RangeResponse>();
    const auto& listed = list.kvs(list.kvs_size() - 1);
    const bool same = last.kvs_size() == 1 ? listed.mod_revision() == last.kvs(0).mod_revision() : listed.key() != "kz";
    newer += same ? 0 : 1;
  }
  CHECK(newer == 0);
}

TEST_CASE("lists: of any size and in every order") {
  served_rig s(with(1));
  fill(s.client, 60, 300'000); // 18 MB
  for (const auto target : {pb::RangeRequest::KEY, pb::RangeRequest::VALUE}) {
    for (const auto order : {pb::RangeRequest::ASCEND, pb::RangeRequest::DESCEND}) {
      for (const int limit : {0, 7, 59}) {
        CAPTURE(target);
        CAPTURE(order);
        CAPTURE(limit);
        auto all = list_of("k");
        all.set_sort_target(target);
        all.set_sort_order(order);
        all.set_limit(limit);
        // Under ThreadSanitizer on a busy machine, such an answer takes longer than call() waits.
        const auto said =
            s.client.wait(s.client.begin(range_path, testing::grpc_client::framed(all)), std::chrono::minutes(1));
        REQUIRE_MESSAGE(said.ok(), said.text);
        const auto r = said.as<pb::RangeResponse>();
        REQUIRE(r.kvs_size() == (limit == 0 ? 60 : limit));
        CHECK(r.count() == 60);
        CHECK(r.more() == (limit != 0));
        // The values fall while the keys rise.
        const bool rises = (order == pb::RangeRequest::ASCEND) != (target == pb::RangeRequest::VALUE);
        for (int i = 0; i < r.kvs_size(); ++i) {
          const auto at = static_cast<std::size_t>(rises ? i : 59 - i);
          CHECK(r.kvs(i).key() == name_of(at));
          CHECK(r.kvs(i).value().size() == 300'000);
        }
      }
    }
  }
  CHECK(comes_true([&] { return s.rig.held_bytes() < std::size_t{1} << 20; }));
}

TEST_CASE("lists: within a transaction that only reads") {
  served_rig s(with(1));
  fill(s.client, 30, 300'000);
  pb::TxnRequest t;
  pb::Compare& there = *t.add_compare();
  there.set_key(name_of(3));
  there.set_target(pb::Compare::CREATE);
  there.set_result(pb::Compare::GREATER);
  *t.add_success()->mutable_request_range() = list_of("k");
  t.add_success()->mutable_request_range()->set_key(name_of(5));
  pb::RangeRequest& down = *t.add_success()->mutable_request_txn()->add_failure()->mutable_request_range();
  down.set_key("nothing");
  pb::RangeRequest& nested = *t.mutable_success(2)->mutable_request_txn()->add_success()->mutable_request_range();
  nested = list_of("k");
  nested.set_sort_order(pb::RangeRequest::DESCEND);
  nested.set_limit(20);
  const auto look = [](const pb::TxnResponse& r) {
    CHECK(r.succeeded());
    REQUIRE(r.responses_size() == 3);
    const pb::RangeResponse& up = r.responses(0).response_range();
    REQUIRE(up.kvs_size() == 30);
    CHECK(up.count() == 30);
    CHECK_FALSE(up.more());
    for (int i = 0; i < 30; ++i) CHECK(up.kvs(i).key() == name_of(static_cast<std::size_t>(i)));
    REQUIRE(r.responses(1).response_range().kvs_size() == 1);
    CHECK(r.responses(1).response_range().kvs(0).key() == name_of(5));
    REQUIRE(r.responses(2).response_txn().responses_size() == 1);
    const pb::RangeResponse& back = r.responses(2).response_txn().responses(0).response_range();
    REQUIRE(back.kvs_size() == 20);
    CHECK(back.more());
    CHECK(back.count() == 30);
    for (int i = 0; i < 20; ++i) CHECK(back.kvs(i).key() == name_of(static_cast<std::size_t>(29 - i)));
  };
  const auto said = s.client.call(txn_path, t);
  REQUIRE_MESSAGE(said.ok(), said.text);
  look(said.as<pb::TxnResponse>());
  std::string text;
  REQUIRE(google::protobuf::util::MessageToJsonString(t, &text).ok());
  look(from_json<pb::TxnResponse>(posted(s.rig, "/v3/kv/txn", text)));
}

// Each range sees the changes before it, and no later one.
TEST_CASE("lists: a transaction that writes answers with any size") {
  served_rig s(with(1));
  pb::TxnRequest t;
  *t.add_success()->mutable_request_range() = list_of("k");
  for (std::size_t i = 0; i < 5; ++i) {
    pb::PutRequest& put = *t.add_success()->mutable_request_put() = put_request(name_of(i), "new");
    put.set_prev_kv(true);
  }
  *t.add_success()->mutable_request_range() = list_of("k");
  pb::DeleteRangeRequest& others =
      *t.add_success()->mutable_request_txn()->add_success()->mutable_request_delete_range();
  others.set_key(name_of(5));
  others.set_range_end("l");
  others.set_prev_kv(true);
  *t.add_success()->mutable_request_range() = list_of("k");
  const auto look = [](const pb::TxnResponse& r) {
    REQUIRE(r.responses_size() == 9);
    const pb::RangeResponse& before = r.responses(0).response_range();
    const pb::RangeResponse& between = r.responses(6).response_range();
    const pb::DeleteRangeResponse& erased = r.responses(7).response_txn().responses(0).response_delete_range();
    REQUIRE((before.kvs_size() == 20 && between.kvs_size() == 20 && erased.prev_kvs_size() == 15));
    CHECK(before.header().revision() == r.header().revision() - 1);
    for (int i = 0; i < 20; ++i) {
      const mvccpb::KeyValue& old = i < 5 ? r.responses(1 + i).response_put().prev_kv() : erased.prev_kvs(i - 5);
      CHECK(old.value().size() == 300'000);
      CHECK((old.SerializeAsString() == before.kvs(i).SerializeAsString()));
      CHECK((between.kvs(i).value() == (i < 5 ? "new" : old.value())));
    }
    CHECK(r.responses(8).response_range().count() == 5);
  };
  fill(s.client, 20, 300'000);
  const auto said = s.client.call(txn_path, t);
  REQUIRE_MESSAGE(said.ok(), said.text);
  look(said.as<pb::TxnResponse>());
  fill(s.client, 20, 300'000);
  std::string text;
  REQUIRE(google::protobuf::util::MessageToJsonString(t, &text).ok());
  look(from_json<pb::TxnResponse>(posted(s.rig, "/v3/kv/txn", text)));
}

TEST_CASE("lists: the old values of a deletion outlive a compaction, while their client reads them") {
  served_rig s(with(1));
  fill(s.client, 1200, 4000);
  pb::DeleteRangeRequest all;
  all.set_key("k");
  all.set_range_end("l");
  all.set_prev_kv(true);
  grpc_client slow(at(s.rig), 65'535);
  const std::int32_t call = slow.begin(delete_path, grpc_client::framed(all));
  while (slow.so_far(call).body.empty() && slow.so_far(call).code.empty()) REQUIRE(slow.turn(10s));
  pb::CompactionRequest compact;
  compact.set_revision(
      s.client.call(kv_put, put_request(name_of(1199), "new")).as<pb::PutResponse>().header().revision());
  REQUIRE(s.client.call("/etcdserverpb.KV/Compact", compact).ok());
  const auto said = slow.wait(call);
  REQUIRE_MESSAGE(said.ok(), said.text);
  const auto r = said.as<pb::DeleteRangeResponse>();
  CHECK(r.deleted() == 1200);
  REQUIRE(r.prev_kvs_size() == 1200);
  CHECK(r.prev_kvs(1199).value().size() == 4000);
}

TEST_CASE("lists: a write whose answer cannot be sent says that it took effect") {
  served_rig s(with(1));
  fill(s.client, 60, 300'000);
  pb::TxnRequest t;
  *t.add_success()->mutable_request_put() = put_request("new", "1");
  for (int i = 0; i < 127; ++i) *t.add_success()->mutable_request_range() = list_of("k"); // above 2 GiB
  const auto said = s.client.call(txn_path, t);
  CHECK(said.code == "2");
  CHECK(said.text.starts_with("etcdserver: the request took effect at revision"));
  CHECK(s.client.call(range_path, list_of("n")).as<pb::RangeResponse>().count() == 1);
}

TEST_CASE("lists: a page of the native protocol does not begin outside of its range") {
  served_rig s(with(1));
  fill(s.client, 3, 10);
  const std::string first = name_of(0);
  const std::string last = name_of(2);
  client::range_read page{.request = {.key = first, .range_end = "l", .next_changes = 0}, .after = first};
  CHECK(std::get<kv::range_reply>(s.rig.call(page).value().reply.body).kvs.size() == 2);
  page.request.key = last;
  CHECK(s.rig.call(page).error().code() == wire::request_errc::invalid);
}

// The answer has the same 18 MB 128 times. Nothing of it is sent, so the node must not keep its revision.
TEST_CASE("lists: an answer of more than 2 GiB is refused and keeps no revision") {
  served_rig s(with(1));
  fill(s.client, 60, 300'000);
  pb::TxnRequest t;
  for (int i = 0; i < 128; ++i) *t.add_success()->mutable_request_range() = list_of("k");
  const auto refused = s.client.call(txn_path, t);
  CHECK(refused.code == "8");
  CHECK(refused.text.contains("larger than max"));
  const auto put = s.client.call(kv_put, put_request("k", "new")).as<pb::PutResponse>();
  pb::CompactionRequest compact;
  compact.set_revision(put.header().revision());
  REQUIRE(s.client.call("/etcdserverpb.KV/Compact", compact).ok());
  pb::RangeRequest then;
  then.set_key(name_of(0));
  then.set_revision(put.header().revision() - 1);
  CHECK(s.client.call(range_path, then).code == "11");
}

TEST_CASE("lists: over HTTP/1.0 and a WebSocket") {
  served_rig s(with(1));
  fill(s.client, 10, 300'000);
  const std::string ask = R"({"key":"aw==","range_end":"bA=="})";
  const auto look = [](const std::string& text) {
    CHECK(times(text, "\"kvs\"") == 1);
    CHECK(from_json<pb::RangeResponse>(text).kvs_size() == 10);
  };
  std::string said;
  raw_connection old(at(s.rig));
  REQUIRE(old.send("POST /v3/kv/range HTTP/1.0\r\nContent-Length: " + std::to_string(ask.size()) + "\r\n\r\n" + ask));
  REQUIRE(old.closed_within(30s, &said));
  CHECK(!said.contains("Transfer-Encoding"));
  look(said.substr(said.find("\r\n\r\n") + 4));

  raw_connection socket(at(s.rig));
  REQUIRE(socket.send("GET /v3/kv/range HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                      "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n" +
                      std::string("\x81") + static_cast<char>(0x80 | ask.size()) + std::string(4, '\0') + ask));
  said.clear();
  REQUIRE(socket.closed_within(30s, &said));
  look(joined_frames(std::string_view(said).substr(said.find("\r\n\r\n") + 4)));
}

// Each of the client's lists holds one page. Another client is served, and it overwrites, deletes and compacts the keys
// that are still to be read. Then the first client reads, and gets all keys of the revision in its header.
TEST_CASE("lists: a client that does not read holds little, and gets all of its revision") {
  served_rig s(with(1));
  fill(s.client, 40, 300'000); // 12 MB
  grpc_client slow(at(s.rig), 60'000);
  std::vector<std::int32_t> streams;
  auto all = list_of("k");
  for (int i = 0; i < 12; ++i) {
    all.set_sort_order(i % 2 == 0 ? pb::RangeRequest::NONE : pb::RangeRequest::DESCEND);
    streams.push_back(slow.begin(range_path, grpc_client::framed(all), {{"grpc-timeout", "60S"}}));
  }
  for (int i = 0; i < 50; ++i) REQUIRE(slow.turn(10ms));
  CHECK(s.rig.held_bytes() < std::size_t{16} << 20); // instead of 144 MB
  const std::int64_t then =
      s.client.call(kv_put, put_request(name_of(39), "new")).as<pb::PutResponse>().header().revision();
  pb::DeleteRangeRequest gone;
  gone.set_key(name_of(10));
  gone.set_range_end(name_of(30));
  REQUIRE(s.client.call(delete_path, gone).ok());
  pb::CompactionRequest compact;
  compact.set_revision(then + 1);
  compact.set_physical(true);
  REQUIRE(s.client.call("/etcdserverpb.KV/Compact", compact).ok());
  std::size_t whole = 0;
  for (const std::int32_t id : streams) {
    const auto a = slow.wait(id, 60s);
    REQUIRE_MESSAGE(a.ok(), a.text);
    const auto r = a.as<pb::RangeResponse>();
    if (r.header().revision() >= then) continue; // this list had to wait for room
    ++whole;
    REQUIRE(r.kvs_size() == 40);
    for (const auto& kv : r.kvs()) CHECK(kv.value().size() == 300'000);
  }
  CHECK(whole >= 4);
  CHECK(comes_true([&] { return s.rig.held_bytes() < std::size_t{1} << 20; }));
}

TEST_CASE("lists: a client that breaks the protocol leaves nothing behind, wherever its answer was") {
  served_rig s({.loops = 1, .clients = {}});
  fill(s.client, 20, 300'000);
  const std::size_t others = s.rig.connections();
  for (const int turns : {1, 2, 10}) {
    CAPTURE(turns);
    grpc_client c(at(s.rig), 0);
    c.begin(range_path, grpc_client::framed(list_of("k")));
    for (int i = 0; i < turns; ++i) REQUIRE(c.turn(turns == 1 ? 0ms : 20ms));
    c.add_raw(std::string(9, '\0')); // a DATA frame for stream 0
    CHECK(comes_true([&] { return !c.turn(20ms); }));
    CHECK(c.told_to_go());
    CHECK(comes_true([&] { return s.rig.connections() == others && s.rig.held_bytes() == 0; }));
  }
}

// The clients read nothing and hold nearly all memory. Those that are closed get the reason.
TEST_CASE("lists: a client that reads nothing gets an error when memory is short") {
  served_rig s({.loops = 1, .clients = {.queues_bytes_max = std::size_t{6} << 20}});
  fill(s.client, 20, 300'000);
  std::vector<std::unique_ptr<grpc_client>> deaf;
  std::vector<std::int32_t> streams;
  // Paused answers give their later pages back. So clients come one by one, and their first pages fill the memory.
  for (int i = 0; i < 12; ++i) {
    deaf.push_back(std::make_unique<grpc_client>(at(s.rig), 60'000));
    for (int list = 0; list < 2; ++list)
      streams.push_back(deaf.back()->begin(range_path, grpc_client::framed(list_of("k"))));
    REQUIRE(deaf.back()->turn(50ms));
    std::this_thread::sleep_for(200ms);
  }
  std::this_thread::sleep_for(4s);
  int cut_off = 0;
  for (std::size_t i = 0; i < streams.size(); ++i) {
    const auto a = deaf[i / 2]->wait(streams[i], 20s);
    if (a.ok()) continue;
    if (a.code == "8") CHECK(a.text.contains("does not read"));
    cut_off += a.code == "8" ? 1 : 0;
  }
  CHECK(cut_off != 0);
  CHECK(s.client.call(range_path, list_of("k")).as<pb::RangeResponse>().kvs_size() == 20);
}

// Together the clients hold nearly all memory. Each needs several seconds for one part of its answer, but never pauses.
TEST_CASE("lists: clients that read slowly get all of it when memory is short") {
  constexpr std::size_t memory = std::size_t{6} << 20;
  served_rig s({.loops = 1, .clients = {.queues_bytes_max = memory}});
  fill(s.client, 10, 300'000);
  const std::string ask = R"({"key":"aw==","range_end":"bA=="})";
  struct reader {
    std::unique_ptr<raw_connection> connection;
    std::string said;
    bool open = true;
  };
  std::vector<reader> readers(6);
  for (reader& r : readers) {
    r.connection = std::make_unique<raw_connection>(at(s.rig), 16'384, 1'000);
    REQUIRE(r.connection->send("POST /v3/kv/range HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: " +
                               std::to_string(ask.size()) + "\r\n\r\n" + ask));
  }
  const auto nearly_full = [&] { return s.rig.held_bytes() > memory / 2 / 8 * 7; };
  REQUIRE(comes_true(nearly_full));
  const auto slow_until = std::chrono::steady_clock::now() + 2500ms;
  int mostly_full = 0; // some memory is free between a page that has left and the next one
  for (bool anybody = true; anybody;) {
    const bool slowly = std::chrono::steady_clock::now() < slow_until;
    if (slowly) mostly_full += nearly_full() ? 1 : -1;
    anybody = false;
    for (reader& r : readers) {
      r.open = r.open && r.connection->read_some(slowly ? 8'000 : 64'000, r.said);
      anybody |= r.open;
    }
    std::this_thread::sleep_for(slowly ? 100ms : 1ms);
  }
  CHECK(mostly_full > 0);
  for (const reader& r : readers) {
    REQUIRE(r.said.ends_with("\r\n0\r\n\r\n"));
    const std::string text = joined_chunks(std::string_view(r.said).substr(r.said.find("\r\n\r\n") + 4));
    CHECK(from_json<pb::RangeResponse>(text).kvs_size() == 10);
  }
  CHECK(s.rig.bad_clients() == 0);
}

TEST_CASE("lists: a node that stops sends the rest of its answers") {
  served_rig s(with(1));
  fill(s.client, 40, 300'000);
  const std::int32_t id = s.client.begin(range_path, grpc_client::framed(list_of("k")));
  while (s.client.so_far(id).body.empty()) REQUIRE(s.client.turn(20ms));
  s.rig.stop_reading();
  std::thread stopper([&] { s.rig.stop_node(20s); });
  // The client is slower than the node and keeps sending, so the node is done while the kernel still has bytes.
  for (std::int32_t window = 17 << 20; !s.client.so_far(id).closed && s.client.turn(20ms);) {
    s.client.open_window(id, ++window);
    std::this_thread::sleep_for(5ms);
  }
  const auto a = s.client.so_far(id);
  CHECK_MESSAGE(a.ok(), a.text);
  CHECK(a.as<pb::RangeResponse>().kvs_size() == 40);
  stopper.join();
  s.rig.stop_clients(5s);
}

TEST_CASE("lists: clients that leave in the middle free all memory") {
  served_rig s(with(1));
  fill(s.client, 40, 300'000);
  const std::size_t before = s.rig.connections();
  for (int i = 0; i < 20; ++i) {
    grpc_client hasty(at(s.rig), 60'000);
    const std::int32_t id = hasty.begin(range_path, grpc_client::framed(list_of("k")));
    for (int turns = 0; turns < i; ++turns) REQUIRE(hasty.turn(2ms));
    hasty.reset(id); // the connection continues
    if (i % 2 == 0) CHECK(hasty.call(range_path, list_of("k")).as<pb::RangeResponse>().kvs_size() == 40);
    raw_connection json(at(s.rig), 4096);
    REQUIRE(json.send("POST /v3/kv/range HTTP/1.1\r\nHost: x\r\nContent-Length: 33\r\n\r\n"
                      R"({"key":"aw==","range_end":"bA=="})"));
    std::string said;
    REQUIRE(json.says("\"kvs\":[", said));
  }
  CHECK(comes_true([&] { return s.rig.connections() == before && s.rig.held_bytes() < std::size_t{1} << 20; }));
}

TEST_CASE("lists: a transaction of serializable ranges needs no leader") {
  node_rig alone({.loops = 1,
                  .clients = {.session = {.timeout_default = std::chrono::milliseconds(300)}},
                  .members = 3,
                  .restored = true});
  grpc_client c(at(alone));
  pb::TxnRequest t;
  t.add_success()->mutable_request_range()->set_key("a");
  t.add_failure()->mutable_request_range()->set_key("b");
  CHECK(c.call(txn_path, t).code == "14");
  t.mutable_success(0)->mutable_request_range()->set_serializable(true);
  CHECK(c.call(txn_path, t).code == "14"); // the other list may run, and it needs a leader
  t.mutable_failure(0)->mutable_request_range()->set_serializable(true);
  CHECK(c.call(txn_path, t).ok());
}

} // namespace lists_test
