#include "daemon/api/etcd/encoding/message_reader.hpp"
#include "daemon/api/etcd/encoding/requests.hpp"
#include "tests/daemon/api/etcd/requests_oracle.hpp"
#include "tests/sim/prng.hpp"

#include <doctest/doctest.h>

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace requests_test {

using namespace quorumd;
using quorumd::api::etcd::message_reader;
using quorumd::sim::prng;
namespace etcd = quorumd::api::etcd;
namespace oracle = quorumd::testing::oracle;
namespace pb = etcdserverpb;

// The requests are read in place. protobuf's own parser defines the right result.
namespace {

std::string shown(std::string_view text) {
  return "\"" + std::string(text) + "\" ";
}
std::string shown(std::uint64_t n) {
  return std::to_string(n) + " ";
}
std::string shown(const kv::put& p) {
  return "put " + shown(p.key) + shown(p.value) + shown(p.lease.value()) + shown(std::uint64_t{p.prev_kv}) +
         shown(std::uint64_t{p.ignore_value}) + shown(std::uint64_t{p.ignore_lease});
}
std::string shown(const kv::delete_range& d) {
  return "delete " + shown(d.key) + shown(d.range_end) + shown(std::uint64_t{d.prev_kv});
}
std::string shown(const kv::range_request& r) {
  return "range " + shown(r.key) + shown(r.range_end) + shown(r.limit) + shown(r.revision.value()) +
         shown(std::uint64_t{r.keys_only}) + shown(std::uint64_t{r.count_only}) +
         shown(static_cast<std::uint64_t>(r.target)) + shown(static_cast<std::uint64_t>(r.order)) +
         shown(r.min_mod_revision.value()) + shown(r.max_mod_revision.value()) + shown(r.min_create_revision.value()) +
         shown(r.max_create_revision.value());
}
std::string shown(const client::range_read& r) {
  return shown(r.request) + shown(std::uint64_t{r.serializable});
}
std::string shown(const kv::compact& c) {
  return "compact " + shown(c.revision.value());
}
std::string shown(const kv::txn& t) {
  std::string all = "txn [";
  for (const kv::compare& c : t.compares)
    all += shown(c.key) + shown(c.range_end) + shown(static_cast<std::uint64_t>(c.target)) +
           shown(static_cast<std::uint64_t>(c.relation)) + shown(static_cast<std::uint64_t>(c.number)) + shown(c.value);
  for (const std::vector<kv::operation>* list : {&t.success, &t.failure}) {
    all += "] [";
    for (const kv::operation& o : *list) all += std::visit([](const auto& each) { return shown(each); }, o.what);
  }
  return all + "]";
}
std::string shown(const kv::result<kv::txn>& t) {
  return t ? shown(*t) : "error " + std::to_string(static_cast<int>(t.error().code()));
}

constexpr std::string_view no_message = "no message";

template <class Message, class Mapped>
std::string by_protobuf(const std::string& bytes, Mapped mapped) {
  Message m;
  if (!m.ParseFromString(bytes)) return std::string(no_message);
  return shown(mapped(m));
}
template <class Read>
std::string by_reader(const std::optional<Read>& read) {
  return read ? shown(*read) : std::string(no_message);
}

/// The result of both readers. The test fails if they differ.
std::string both(int kind, const std::string& bytes) {
  const auto agreed = [&](const std::string& theirs, const std::string& ours) {
    REQUIRE(ours == theirs);
    return ours;
  };
  switch (kind) {
  case 0:
    return agreed(by_protobuf<pb::RangeRequest>(bytes, oracle::read_of), by_reader(etcd::read_of(bytes)));
  case 1:
    return agreed(by_protobuf<pb::PutRequest>(bytes, oracle::put_of), by_reader(etcd::put_of(bytes)));
  case 2:
    return agreed(by_protobuf<pb::DeleteRangeRequest>(bytes, oracle::delete_of), by_reader(etcd::delete_of(bytes)));
  case 3:
    return agreed(by_protobuf<pb::CompactionRequest>(bytes, oracle::compact_of), by_reader(etcd::compact_of(bytes)));
  default:
    return agreed(by_protobuf<pb::TxnRequest>(bytes, oracle::txn_of), by_reader(etcd::txn_of(bytes)));
  }
}

std::string varint(std::uint64_t n, std::size_t least = 1) {
  std::string all;
  for (; n >= 0x80 || all.size() + 1 < least; n >>= 7) all.push_back(static_cast<char>(n | 0x80));
  return all + static_cast<char>(n);
}

/// A random message. It has known fields, unknown ones, and some with a wrong type.
class random_message {
 public:
  explicit random_message(prng& random)
      : random_(random) {}

  std::string make(int kind, int depth = 0) {
    std::string all;
    for (std::size_t i = random_.below(6); i-- > 0;) all += field(kind, depth);
    return all;
  }

 private:
  std::string field(int kind, int depth) {
    static constexpr std::uint64_t numbers[] = {14, 7, 4, 2, 4, 5, 9}; // one more than the message has
    std::uint64_t number = 1 + random_.below(numbers[kind]);
    if (kind == compare && random_.below(10) == 0) number = 64;
    if (kind == txn) return tag(number, 2) + nested(number == 1 ? compare : number < 4 ? operation : compare, depth);
    if (kind == operation) return tag(number, 2) + nested(static_cast<int>(number) - 1, depth);
    switch (random_.below(12)) {
    case 0:
      return tag(number, 1) + std::string(8, 'f');
    case 1:
      return tag(number, 5) + std::string(4, 'f');
    case 2:
      return tag(number, 3) + make(put, depth + 1) + tag(number + random_.below(12) / 11, 4);
    case 3:
    case 4:
    case 5:
    case 6:
      return tag(number, 2) + text(random_.below(20) == 0 ? 200 : 4);
    default:
      return tag(number, 0) + varint(random_.below(3) == 0 ? random_.next() : random_.below(6), 1 + random_.below(4));
    }
  }
  std::string nested(int kind, int depth) {
    static constexpr int kinds[] = {range, put, erase, txn};
    if (kind < 0 || depth > 12) return varint(0);
    const int what = kind == compare || kind == operation ? kind : kinds[kind % 4];
    const std::string content = make(what, depth + 1);
    return varint(content.size()) + content;
  }
  std::string text(std::size_t most) {
    const std::string all(random_.below(most), static_cast<char>('a' + random_.below(26)));
    return varint(all.size()) + all;
  }
  static std::string tag(std::uint64_t number, std::uint64_t type) { return varint((number << 3) | type); }

  static constexpr int range = 0, put = 1, erase = 2, txn = 4, operation = 5, compare = 6;
  prng& random_;
};

} // namespace

TEST_CASE("etcd: requests are read as protobuf reads them, also invalid ones") {
  std::size_t read = 0;
  std::size_t refused = 0;
  for (std::uint64_t seed = 1; seed <= 20'000; ++seed) {
    CAPTURE(seed);
    prng random(seed);
    const int kind = static_cast<int>(random.below(5));
    std::string bytes = random_message(random).make(kind);
    for (std::size_t i = random.below(3) == 0 ? 1 + random.below(3) : 0; i-- > 0 && !bytes.empty();) {
      if (random.below(4) == 0)
        bytes.resize(random.below(bytes.size()));
      else
        bytes[random.below(bytes.size())] = static_cast<char>(random.below(256));
    }
    ++(both(kind, bytes) == no_message ? refused : read);
  }
  CHECK(read > 5000);
  CHECK(refused > 1000);
}

TEST_CASE("etcd: the last value of a field counts, and parts of a message are merged") {
  CHECK(both(1, std::string("\x0a\1a\x0a\1b\x18\5", 8)) == "put \"b\" \"\" 5 0 0 0 ");
  // Two parts of one put, and then another kind of operation, which replaces the put.
  const std::string pieces("\x12\3\x0a\1k\x12\3\x12\1v", 10);
  CHECK(both(4, "\x12" + varint(pieces.size()) + pieces) == "txn [] [put \"k\" \"v\" 0 0 0 0 ] []");
  const std::string replaced = pieces + std::string("\x1a\3\x0a\1d", 5);
  CHECK(both(4, "\x12" + varint(replaced.size()) + replaced) == "txn [] [delete \"d\" \"\" 0 ] []");
}

TEST_CASE("etcd: numbers, lengths and groups that protobuf accepts and refuses") {
  const auto put_is = [](const std::string& bytes) { return both(1, bytes) != no_message; };
  CHECK(put_is("\x18" + std::string(9, '\xff') + "\x7f"));
  CHECK_FALSE(put_is("\x18" + std::string(10, '\xff') + "\1"));
  CHECK(put_is(std::string("\x8a\x80\x80\x80\0\1a", 7))); // a tag of five bytes
  CHECK_FALSE(put_is(std::string("\x8a\x80\x80\x80\x80\0\1a", 8)));
  CHECK(put_is(std::string("\x0a\x81\x80\x80\x80\0a", 7)));
  CHECK_FALSE(put_is(std::string("\x0a\x81\x80\x80\x80\x08"
                                 "a",
                                 7)));
  CHECK_FALSE(put_is(std::string("\0", 1)));
  CHECK_FALSE(put_is("\6"));
  CHECK_FALSE(put_is("\x0f"));
  CHECK_FALSE(put_is("\x0c"));
  CHECK_FALSE(put_is("\x0b"));
  CHECK(put_is("\x0b\x0c"));
  CHECK_FALSE(put_is("\x0b\x14"));
  for (const std::size_t depth : {99U, 100U, 101U, 102U}) // nested groups and messages
    CHECK(put_is(std::string(depth, '\x0b') + std::string(depth, '\x0c')) == (depth <= 100));
  for (const std::size_t depth : {49U, 50U, 51U}) {
    std::string txn;
    for (std::size_t i = 0; i < depth; ++i) {
      const std::string operation = "\x22" + varint(txn.size()) + txn;
      txn = "\x12" + varint(operation.size()) + operation;
    }
    CHECK((both(4, txn) == no_message) == (depth > 50));
  }
}

} // namespace requests_test
