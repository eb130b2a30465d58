#include "daemon/kv/key_index.hpp"

#include <doctest/doctest.h>

#include <deque>
#include <string>

namespace key_index_test {

using namespace quorumd;
using namespace quorumd::kv;

namespace {

std::size_t found_in(const key_index& index, const std::deque<record::owner>& records) {
  std::size_t found = 0;
  for (const record::owner& r : records) found += index.find(r->key()) == r.get() ? 1U : 0U;
  return found;
}

} // namespace

TEST_CASE("the index of a tree finds several keys at once, and no missing one") {
  page_heap pages;
  std::deque<record::owner> records;
  key_tree tree(pages);
  for (int i = 0; i < 5000; i += 2) tree.insert(*records.emplace_back(record::make(pages, std::to_string(i))));
  key_index index;
  index.fill(tree);
  for (std::size_t i = 0; i < records.size(); ++i) {
    const std::string missing = std::to_string(2 * i + 1);
    const std::string_view keys[] = {missing, records[i]->key()};
    const auto found = index.find_all(keys);
    REQUIRE(found[0] == nullptr);
    REQUIRE(found[1] == records[i].get());
    REQUIRE(found[2] == nullptr);
  }
}

TEST_CASE("the tables of the index stay small, and more than half full at any size") {
  page_heap pages;
  std::deque<record::owner> records;
  key_tree tree(pages);
  key_index grown;
  for (std::size_t n = 1; n <= 160'000; ++n) {
    tree.insert(*records.emplace_back(record::make(pages, "key" + std::to_string(1'000'000 + n))));
    grown.insert(*records.back());
    if (n < 80'000 || n % 40'000 != 0) continue;
    key_index filled;
    filled.fill(tree);
    for (const key_index* index : {&grown, &filled}) {
      CHECK(found_in(*index, records) == n);
      CHECK(index->slots_of_largest() < 8192);
      CHECK(index->slots() < n * 18 / 10);
    }
  }
  for (std::size_t i = 0; i < records.size(); i += 2) grown.erase(*records[i]);
  CHECK(found_in(grown, records) == records.size() / 2);
  for (std::size_t i = 3; i < records.size(); i += 2)
    if (i % 100 != 1) grown.erase(*records[i]);
  CHECK(found_in(grown, records) == records.size() / 100);
  CHECK(grown.slots() <= 4 * records.size() / 100);
}

TEST_CASE("keys whose hashes begin alike are all found, and take little more memory") {
  page_heap pages;
  std::deque<record::owner> records;
  key_index index;
  for (std::size_t n = 0; records.size() < 8000; ++n)
    if (const std::string key = std::to_string(n); std::hash<std::string_view>{}(key) >> 57 == 0)
      index.insert(*records.emplace_back(record::make(pages, key)));
  CHECK(found_in(index, records) == records.size());
  CHECK(index.slots() < 4 * records.size());
}

} // namespace key_index_test
