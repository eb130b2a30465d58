#include "daemon/archive/packing/masked_files.hpp"

#include "daemon/archive/failure.hpp"
#include "tests/support/memory_files.hpp"

#include <doctest/doctest.h>

namespace quorumd::archive {

using mode = storage::file_system::mode;

TEST_CASE("a masked file is read at any offset as it was written, and the disk has no plain text") {
  testing::memory_files disk;
  REQUIRE(disk.make_directory("/tmp").has_value());
  masked_files masked(disk);
  std::string text;
  for (int n = 0; n != 100; ++n) text += "secret " + std::to_string(n);
  for (const char* path : {"/tmp/a", "/tmp/b"}) {
    const auto file = masked.open(path, mode::create).value();
    CHECK(file->size().value() == 0);
    for (std::size_t at = 0; at < text.size(); at += 101)
      REQUIRE(file->write(at, bytes_in(std::string_view(text).substr(at, 101))).has_value());
  }
  const std::vector<std::byte> stored = disk.contents("/tmp/a");
  CHECK(text_in(stored).find("secret") == std::string_view::npos);
  const std::vector<std::byte> other = disk.contents("/tmp/b");
  CHECK(text_in(stored).substr(stored.size() - 32) != text_in(other).substr(other.size() - 32));

  const auto file = masked.open("/tmp/a", mode::read).value();
  CHECK(file->size().value() == text.size());
  for (std::size_t at = 0; at <= text.size(); ++at)
    for (const std::size_t length : {1U, 64U, 200U}) {
      std::string part(length, '\0');
      part.resize(file->read(at, std::as_writable_bytes(std::span(part))).value());
      REQUIRE(part == text.substr(at, length));
    }
}

} // namespace quorumd::archive
