#include "consensus/storage/posix_files.hpp"
#include "daemon/undo/undo_goal.hpp"
#include "daemon/undo/undo_preview.hpp"
#include "daemon/undo/undo_writer.hpp"
#include "tests/consensus/storage/temporary_directory.hpp"
#include "tests/daemon/client/beside_node.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <map>

namespace quorumd::client {
namespace {

using testing::apply;
using obstacle = undo_goal::obstacle;

struct plan_folder {
  [[nodiscard]] undo_draft draft(revision preview) {
    return {storage::new_file::create(files, folder.path()).value(), {.source = "--to 2", .preview = {.at = preview}}};
  }
  [[nodiscard]] undo_plan open() { return undo_plan::open(files, path).value(); }

  storage::test::temporary_directory folder;
  storage::posix_files files;
  const std::string path = folder.path() + "/plan";
};

coro::task<std::map<std::string, std::string>> all_pairs(context* c) {
  client_body body = range_read{.request = {.key = "a", .range_end = "z"}};
  const call_result answer = co_await c->call(std::move(body));
  std::map<std::string, std::string> all;
  for (const kv::key_value_view& v : body_of<kv::range_reply>(answer)->kvs) all.emplace(v.key, v.value);
  co_return all;
}

coro::task<void> undoes_beside_a_writer(context* c) {
  revision goal;
  for (const char* key : {"changed", "deleted", "gone-again", "raced", "same"})
    goal = co_await apply(c, kv::put{.key = key, .value = "old"});
  for (const char* key : {"changed", "new", "raced"}) co_await apply(c, kv::put{.key = key, .value = "mistake"});
  revision preview;
  for (const char* key : {"deleted", "gone-again"}) preview = co_await apply(c, kv::delete_range{.key = key});

  plan_folder f;
  undo_observer nobody;
  const key_range keys{"a", "z"};
  undo_draft draft = f.draft(preview);
  undo_preview changes(*c, draft, nobody, false, 1);
  state_walk old(*c, keys, goal);
  state_walk now(*c, keys, preview);
  const undo_failure compared = co_await changes.compare(&old, &now);
  CHECK(compared.index() == 0);
  CHECK(changes.summary().restores == 2);
  CHECK(changes.summary().reverts == 2);
  CHECK(changes.summary().deletes == 1);
  CHECK(changes.summary().examples.size() == 3);
  CHECK(draft.publish(f.path).has_value());

  co_await apply(c, kv::put{.key = "raced", .value = "later"});
  co_await apply(c, kv::put{.key = "gone-again", .value = "later"});
  const revision current = co_await apply(c, kv::delete_range{.key = "gone-again"});

  undo_plan plan = f.open();
  undo_writer writer(*c, keys, plan, nobody);
  const undo_failure written = co_await writer.run(current);
  CHECK(written.index() == 0);
  CHECK(writer.report().written == 3);
  CHECK(writer.report().some_newer == std::vector<std::string>{"gone-again", "raced"});
  const auto after = co_await all_pairs(c);
  CHECK(after == std::map<std::string, std::string>{
                     {"changed", "old"}, {"deleted", "old"}, {"raced", "later"}, {"same", "old"}});
}

} // namespace

TEST_CASE("an undo restores, reverts and deletes, but leaves alone what was written after its preview") {
  testing::beside_node().run(undoes_beside_a_writer);
}

TEST_CASE("a plan continues after its last mark, and then with the steps that were postponed") {
  plan_folder f;
  undo_draft draft = f.draft(revision(9));
  for (int i = 0; i < 200; ++i) draft.add({"k" + std::to_string(i), "v", {}}).value();
  draft.publish(f.path).value();

  undo_plan first = f.open();
  const std::vector<undo_step> done = first.next().value();
  first.mark_done({done.front()}).value();
  CHECK(first.has_postponed());
  CHECK_FALSE(first.next().value().empty()); // the process ends before it marks these

  undo_plan second = f.open();
  CHECK(second.origin().preview.at == revision(9));
  CHECK(second.next().value().size() == 200 - done.size());
  CHECK(second.next().value().at(0).key == "k0");
  CHECK(second.next().value().empty());
}

TEST_CASE("a plan that has lost its end is refused") {
  plan_folder f;
  undo_draft draft = f.draft(revision(9));
  draft.add({"key", "value", {}}).value();
  draft.publish(f.path).value();
  std::filesystem::resize_file(f.path, std::filesystem::file_size(f.path) - 1);
  CHECK(f.open().next().error().code == storage::error_code::corrupt);
}

TEST_CASE("the goal of an undo is a revision that the history still has") {
  const kv::history_facts history{
      revision(4), kv::revision_times({{revision(2), 100, 100}, {revision(4), 200, 200}, {revision(7), 300, 300}})};
  const revision current(9);
  CHECK(goal_at_time(250, history, current).at == revision(6));
  CHECK(goal_at_time(150, history, current).why == obstacle::compacted);
  CHECK(goal_at_time(50, history, current).why == obstacle::store_was_empty);
  CHECK(goal_at_time(250, {}, current).why == obstacle::time_unknown);
  CHECK(goal_at_revision(revision(4), history, current).why == obstacle::none);
  CHECK(goal_at_revision(revision(3), history, current).why == obstacle::compacted);
  CHECK(goal_at_revision(revision(10), history, current).why == obstacle::no_such_revision);
}

} // namespace quorumd::client
