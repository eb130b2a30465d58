#include "daemon/kv/snapshot.hpp"
#include "daemon/kv/store.hpp"

#include <doctest/doctest.h>
#include <gperftools/malloc_extension.h>

#include <cstddef>
#include <string>

// With the daemon's allocator, because its size classes are part of the cost.
namespace quorumd::kv {
namespace {

std::size_t bytes_of(const char* property) {
  std::size_t bytes = 0;
  REQUIRE(MallocExtension::instance()->GetNumericProperty(property, &bytes));
  return bytes;
}

std::size_t allocated_bytes() {
  return bytes_of("generic.current_allocated_bytes");
}

/// Includes the free pieces of the allocator's pages, such as tables that were outgrown.
std::size_t heap_bytes() {
  return bytes_of("generic.heap_size") - bytes_of("tcmalloc.pageheap_free_bytes") -
         bytes_of("tcmalloc.pageheap_unmapped_bytes");
}

} // namespace

TEST_CASE("small keys and their history take at most twice their raw bytes") {
  constexpr std::size_t key_bytes = 14;
  const std::string value(64, 'v');
  const std::size_t before = heap_bytes();
  store s({});
  for (std::size_t n = 1; n <= 1'000'000; ++n) {
    const std::string key = "key/" + std::to_string(1'000'000'000 + n);
    (void)s.apply(log_index(n), put{.key = key, .value = value});
    if (n % 250'000 != 0) continue;
    REQUIRE(s.bytes() == n * (key_bytes + value.size()));
    CHECK(heap_bytes() - before <= 2 * s.bytes());
  }
}

TEST_CASE("a deleted key takes 45 more bytes at most, also after a snapshot is loaded") {
  constexpr std::size_t keys = 300'000;
  const std::size_t empty = allocated_bytes();
  store s({});
  for (std::size_t n = 1; n <= keys; ++n) {
    const std::string key = "key/" + std::to_string(1'000'000'000 + n);
    (void)s.apply(log_index(n), put{.key = key, .value = "value"});
  }
  const std::size_t filled = allocated_bytes();
  REQUIRE(s.apply(log_index(keys + 1), delete_range{.key = "key/", .range_end = "key0"}).has_value());
  const std::size_t running = allocated_bytes();
  CHECK(running - filled <= 45 * keys);

  snapshot_cursor cursor(s);
  store_builder builder({}, cursor.header());
  while (!cursor.done())
    for (const record_view& r : cursor.next(4096)) REQUIRE(builder.add(r).has_value());
  const auto loaded = builder.finish();
  REQUIRE(loaded.has_value());
  CHECK(allocated_bytes() - running <= running - empty + 8 * keys); // the builder still has its buffers
}

} // namespace quorumd::kv
