#include "daemon/node/state/recovery/directory_upgrade.hpp"

#include "consensus/types/little_endian.hpp"
#include "daemon/kv/codec/command_codec.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/node/state/recovery/offline.hpp"
#include "daemon/node/state/recovery/older_state.hpp"
#include "tests/support/memory_files.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>

#include <unistd.h>

// Data directories of the first version (tests/cluster/fixtures), on a disk in memory that stops at every step.
namespace quorumd::node::directory_upgrade_test {
namespace {

using testing::memory_files;
namespace fs = std::filesystem;

std::vector<std::byte> file_bytes(const fs::path& path) {
  std::ifstream in(path, std::ios::binary);
  const std::string text((std::istreambuf_iterator<char>(in)), std::istreambuf_iterator<char>());
  const auto bytes = std::as_bytes(std::span(text));
  return {bytes.begin(), bytes.end()};
}

/// The fixture's data directory as `/data`.
std::unique_ptr<memory_files> load(const std::string& fixture, const std::string& inner) {
  const fs::path place = fs::temp_directory_path() / ("quorumd-upgrade-" + std::to_string(::getpid()));
  fs::create_directories(place);
  const std::string command =
      "tar -xzf '" + std::string(QUORUMD_FIXTURES) + "/" + fixture + "' -C '" + place.string() + "'";
  REQUIRE(std::system(command.c_str()) == 0);
  auto files = std::make_unique<memory_files>();
  const fs::path data = place / inner;
  for (const auto& f : fs::recursive_directory_iterator(data)) {
    const std::string to = "/data/" + fs::relative(f.path(), data).string();
    if (f.is_directory())
      REQUIRE(files->make_directory(to).has_value());
    else
      files->set_contents(to, file_bytes(f.path()));
  }
  fs::remove_all(place);
  return files;
}

storage::result<std::optional<std::string>> upgrade(memory_files& files) {
  coro::system_entropy entropy;
  return directory_upgrade(files, entropy, "/data").run();
}

/// Describes the data that a node would find there.
std::string contents(memory_files& files) {
  coro::system_entropy entropy;
  const auto c = examine(files, entropy, "/data");
  if (!c) return c.error().message();
  std::string text = c->identity.node_name + " up to " + std::to_string(c->last.value()) + " of term " +
                     std::to_string(c->last_term.value()) + ", committed " + std::to_string(c->commit.value());
  for (const std::string& path : files.paths()) {
    if (!path.starts_with("/data/snapshots/") || !path.ends_with(".snap")) continue;
    const auto s = examine_snapshot(files, path, {});
    text += s ? ", snapshot at " + std::to_string(s->info.mark.index.value()) + " with " + std::to_string(s->keys) +
                    " keys, hash " + std::to_string(s->hash)
              : ", " + s.error().message();
  }
  return text;
}

/// The payload as in entries of version 1, without a version.
std::vector<std::byte> first_payload(const kv::command& c) {
  constexpr std::size_t version_at = 10; // after the root's pointer and the kind
  chunk_arena arena(0);
  const proposal p = kv::encode_command(arena, c);
  std::vector<std::byte> payload(p.payload().begin(), p.payload().end());
  REQUIRE(load_le<std::uint16_t>(payload.data() + version_at) == 1);
  store_le<std::uint16_t>(payload.data() + version_at, 0);
  return payload;
}

} // namespace

TEST_CASE("a data directory of the first version is upgraded once, and its earlier files are kept") {
  const auto files = load("678e1d3.tar.gz", "data");
  const auto before = files->copy();
  const auto kept = upgrade(*files);
  REQUIRE_MESSAGE(kept.has_value(), kept.error().message());
  REQUIRE(*kept == "/data/before-upgrade");
  const std::string now = contents(*files);
  CHECK_MESSAGE(now.contains("snapshot at"), now);
  CHECK_FALSE(upgrade(*files)->has_value());

  // The old files are a complete data directory of the first version, so it is possible to go back and to upgrade
  // again.
  memory_files again;
  for (const char* part : {"/data/wal", "/data/snapshots"}) REQUIRE(again.make_directory(part).has_value());
  const std::string backup = **kept;
  for (const std::string& path : files->paths())
    if (path.starts_with(backup)) again.set_contents("/data" + path.substr(backup.size()), files->contents(path));
  for (const std::string& path : before->paths()) {
    if (path == "/data/wal/reserve") continue; // contains only zeros
    CHECK_MESSAGE(again.exists(path), path);
    if (again.exists(path)) CHECK(again.contents(path) == before->contents(path));
  }
  REQUIRE(upgrade(again)->has_value());
  CHECK(contents(again) == now);
}

TEST_CASE("an upgrade that a crash interrupts at any step continues at the next start") {
  for (const char* inner : {"data/n1", "data/n3"}) {
    const auto start = load("678e1d3-cluster.tar.gz", inner);
    const auto whole = start->copy();
    const std::uint64_t operations_before = whole->count().operations;
    REQUIRE(upgrade(*whole)->has_value());
    const std::uint64_t steps = whole->count().operations - operations_before;
    const std::string expected = contents(*whole);
    REQUIRE(steps > 20);
    for (std::uint64_t step = 1; step <= steps; ++step) {
      const auto files = start->copy();
      const std::uint64_t stop_at = files->count().operations + step;
      files->set_hook([&](const memory_files::operation& o) {
        return o.changes() && o.number >= stop_at ? memory_files::fault::freeze : memory_files::fault::none;
      });
      CHECK(upgrade(*files).has_error());
      files->set_hook({});
      files->crash(step);
      const auto upgraded = upgrade(*files);
      REQUIRE_MESSAGE(upgraded.has_value(), "after step " << step << ": " << upgraded.error().message());
      const std::string found = contents(*files);
      REQUIRE_MESSAGE(found == expected, "after step " << step << ": " << found);
    }
  }
}

TEST_CASE("an upgrade without room changes nothing and reports the reason") {
  const auto files = load("678e1d3.tar.gz", "data");
  files->set_capacity(files->used_bytes() - files->contents("/data/wal/reserve").size() + 4096);
  const auto refused = upgrade(*files);
  REQUIRE(refused.has_error());
  CHECK(refused.error().code == storage::error_code::no_space);
  CHECK(refused.error().detail.contains("nothing in it has changed"));
  CHECK(files->exists("/data/identity"));
  files->set_capacity(UINT64_MAX);
  REQUIRE(upgrade(*files)->has_value());
}

// An acknowledged command must stay applied, even if its answer would be refused today.
TEST_CASE("a command of the first version keeps its effect, however large its answer was") {
  const std::string value(100'000, 'v');
  std::vector<std::string> keys;
  for (int i = 0; i < 100; ++i) keys.push_back("key" + std::to_string(i));
  const auto filled = [&] {
    auto s = std::make_unique<kv::store>(kv::options{});
    std::uint64_t index = 0;
    for (const std::string& k : keys)
      REQUIRE(s->apply(log_index(++index), kv::put{.key = k, .value = value, .lease = {}}).has_value());
    return s;
  };
  const kv::delete_range all{.key = "key", .range_end = "kez", .prev_kv = true};
  kv::txn t;
  t.success = {{kv::range_request{.key = "key", .range_end = "kez"}}, {all}};
  for (const kv::command& c : {kv::command(all), kv::command(t)}) {
    CHECK(filled()->apply(log_index(1000), c).has_error());
    const auto upgraded = upgrade_command(first_payload(c));
    REQUIRE(upgraded.has_value());
    const auto now = kv::decode_command(*upgraded);
    REQUIRE(now.has_value());
    const auto store = filled();
    CHECK(store->apply(log_index(1000), now->what).has_value());
    CHECK(store->keys() == 0);
  }
}

} // namespace quorumd::node::directory_upgrade_test
