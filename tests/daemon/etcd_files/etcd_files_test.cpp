#include "daemon/etcd_files/bolt_format.hpp"
#include "daemon/etcd_files/bolt_reader.hpp"
#include "daemon/etcd_files/bolt_writer.hpp"
#include "daemon/etcd_files/etcd_import.hpp"
#include "daemon/etcd_files/etcd_layout.hpp"
#include "daemon/etcd_files/pair_sorter.hpp"
#include "tests/support/memory_files.hpp"

#include <doctest/doctest.h>

#include <map>
#include <string>

// tests/clients/etcd_snapshot_test.py compares with the real etcd. These are the cases that it cannot make.
namespace quorumd::etcd_files {
namespace {

using pairs = std::map<std::string, std::string>;
using buckets = std::map<std::string, pairs>;

std::string database(const buckets& all) {
  bolt_writer w;
  for (const auto& [name, content] : all) {
    w.begin_bucket(name);
    for (const auto& [key, value] : content) w.add(key, value);
  }
  const std::string front = w.finish();
  return front + w.take();
}

struct disk {
  testing::memory_files files;

  std::unique_ptr<storage::file> with(std::string bytes) {
    files.make_directory("/d").value();
    auto f = files.open("/d/db", storage::file_system::mode::truncate).value();
    f->write(0, room_in(bytes)).value();
    return f;
  }
};

storage::result<etcd_state> imported(std::string bytes) {
  return read_etcd_snapshot(*disk().with(std::move(bytes)), {});
}

/// An mvccpb.KeyValue.
std::string version_of(char key, char created, char number, char lease = 0) {
  return {'\x0a', 1, key, '\x10', created, '\x20', number, '\x30', lease};
}

pairs numbered(std::size_t count, std::size_t key_bytes) {
  pairs all;
  for (std::size_t i = 0; i < count; ++i)
    all[big_endian(i) + std::string(key_bytes, 'k')] = std::string(i % 50 == 7 ? 20'000 : i % 90, 'v');
  return all;
}

} // namespace

TEST_CASE("bolt: trees of every height are read as they were written") {
  for (const std::size_t count : {0U, 1U, 2U, 5U, 9U, 33U, 200U}) {
    const buckets written{{"a", numbered(count, 3000)}, {"b", {}}, {"c", numbered(10 * count, 0)}};
    disk d;
    const auto file = d.with(database(written));
    buckets read;
    const auto keep = [&](const bolt_reader::pair& p) {
      pairs& to = read[std::string(p.bucket)];
      if (!p.key.empty()) to.emplace(p.key, p.value);
      return storage::result<void>();
    };
    REQUIRE(bolt_reader::open(*file)->walk(keep).has_value());
    CHECK(read == written);
  }
}

TEST_CASE("bolt: a branch that leads to itself is refused") {
  std::string bytes = database({{"a", numbered(5, 3000)}});
  std::size_t at = 0;
  while (bytes.at(at + 8) != branch_page) at += 4096;
  bytes.replace(at + page_head_bytes + 8, 8, bytes.substr(at, 8));
  CHECK(imported(bytes).error().detail.starts_with("the tree uses a page twice"));
}

TEST_CASE("etcd import: later formats and other programs' databases are named") {
  CHECK(imported(database({{"key", {}}, {"meta", {{"storageVersion", "3.6.0"}}}})).has_value());
  CHECK(imported(database({{"key", {}}, {"meta", {{"storageVersion", "3.7.0"}}}})).error().code ==
        storage::error_code::version);
  CHECK(imported(database({{"logs", {}}})).error().detail.starts_with("this bbolt database is not etcd's"));
  std::string later = database({{"key", {}}});
  later[page_head_bytes + 4] = 3;
  store_le(&room_in(later)[page_head_bytes + meta_summed_bytes], meta_checksum(later.substr(page_head_bytes)));
  CHECK(imported(later).error().code == storage::error_code::version);
}

TEST_CASE("etcd import: it finishes a compaction, drops a lost lease, and refuses a gap in the history") {
  buckets all{{"key",
               {{revision_key(2), version_of('a', 2, 1)},
                {revision_key(3), version_of('a', 2, 2)},
                {revision_key(4) + "t", version_of('b', 0, 0)},
                {revision_key(5), version_of('a', 2, 3, 9)}}},
              {"meta", {{"scheduledCompactRev", revision_key(4)}}}};
  const auto store = imported(database(all)).value().store;
  CHECK(store->compacted() == revision(4));
  CHECK(store->range({.key = "a", .revision = revision(4)})->kvs.at(0).version == 2);
  CHECK(!store->range({.key = "a"})->kvs.at(0).lease);
  all["key"].erase(revision_key(3));
  CHECK(imported(database(all)).error().detail.starts_with("the change at revision 5 does not fit"));
}

TEST_CASE("pair sorter: it merges many runs, twice, and reports a full disk") {
  disk d;
  pair_sorter sorter(d.with(""), 50'000);
  const pairs all = numbered(1000, 0);
  for (std::size_t i = 0; i < all.size(); ++i) {
    const std::string key = big_endian(i * 379 % all.size());
    sorter.add(key, all.at(key));
    REQUIRE(sorter.spill_if_full().has_value());
  }
  for (int pass = 0; pass < 2; ++pass) {
    REQUIRE(sorter.rewind().has_value());
    for (const auto& [key, value] : all) REQUIRE(sorter.next().value() == std::pair(key, value));
    CHECK(sorter.done());
  }
  d.files.set_capacity(d.files.used_bytes());
  sorter.add("large", std::string(50'000, 'v'));
  CHECK(sorter.spill_if_full().error().code == storage::error_code::no_space);
}

} // namespace quorumd::etcd_files
