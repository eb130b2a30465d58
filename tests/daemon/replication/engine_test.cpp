#include "daemon/replication/engine.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace quorumd::replication {
namespace {

/// A whole copy at revision 10, in a target that takes three changes at a time. Each letter is a key.
struct driven_copy {
  explicit driven_copy(oversized o = oversized::resync)
      : e(o) {
    REQUIRE(next() == "resume");
    e.resume(revision(10), true);
  }

  void watch(std::uint64_t at, std::string_view keys, bool is_complete = true) {
    for (const char key : keys) e.changes_of(revision(at)).add(std::string(1, key), {});
    e.received(revision(is_complete ? at : at - 1));
  }
  std::string write() {
    const auto batch = e.take();
    e.written();
    std::string text = "[";
    for (const auto& [key, c] : batch.changes.changes()) text += key;
    text += "] at " + std::to_string(batch.at.value());
    return batch.as_of ? text + " as of " + std::to_string(*batch.as_of) : text;
  }
  std::string next(bool may_watch = true) {
    const step s = e.next({.changes_max = 3}, may_watch);
    if (s == step::write) return write();
    return s == step::resume ? "resume" : s == step::resync ? "resync" : "follow";
  }

  engine<int> e;
};

} // namespace

TEST_CASE("a copy that is not whole is resynchronized, also to an earlier revision, and then follows") {
  driven_copy c;
  c.watch(11, "a");
  c.e.resume(revision(10), false);
  CHECK(c.next() == "resync");
  CHECK(c.next() == "resync");
  delta rest;
  rest.add("z", {});
  c.e.resynced(rest, revision(4));
  CHECK(c.write() == "[z] at 4");
  CHECK(c.next() == "follow");
  CHECK(c.e.position() == revision(4));
}

TEST_CASE("a batch has as many complete revisions as fit") {
  driven_copy c;
  c.watch(11, "a");
  c.watch(12, "ab");
  c.watch(13, "cd");
  c.watch(14, "e", false);
  CHECK(c.next() == "[ab] at 12");
  CHECK(c.next() == "[cd] at 13");
  CHECK(c.next() == "follow");
  c.watch(14, "f");
  CHECK(c.next() == "[ef] at 14");
}

TEST_CASE("endless changes of one key still end a batch") {
  driven_copy c;
  for (std::uint64_t at = 11; at != 10'020; ++at) c.watch(at, "a");
  CHECK(c.next() == "[a] at 10010");
}

TEST_CASE("a revision that is too large goes alone or causes a resync, after the earlier ones") {
  for (const oversized o : {oversized::resync, oversized::write}) {
    driven_copy c(o);
    c.watch(11, "a");
    c.watch(12, "bcde");
    c.watch(13, "f");
    CHECK(c.next() == "[a] at 11");
    CHECK(c.next() == std::string(o == oversized::write ? "[bcde] at 12" : "resync"));
    CHECK(c.e.position() == revision(o == oversized::write ? 12 : 11));
  }
}

TEST_CASE("only a written resync ends the request for one") {
  driven_copy c;
  c.watch(11, "a");
  c.e.request_resync();
  CHECK(c.next() == "[a] at 11");
  CHECK(c.next() == "resync");
  c.e.resynced({}, revision(20));
  c.e.restart();
  c.e.resume(revision(11), true);
  CHECK(c.next() == "resync");
  c.e.resynced({}, revision(21));
  CHECK(c.write() == "[] at 21");
  CHECK(c.next() == "follow");
}

TEST_CASE("after a failed write the copy continues at its checkpoint") {
  driven_copy c;
  c.e.sighted(revision(11), 100);
  c.watch(11, "a");
  REQUIRE(c.e.next({}) == step::write);
  c.e.restart();
  CHECK(c.next() == "resume");
  CHECK_FALSE(c.e.as_of());
  c.e.resume(revision(12), true); // another writer was faster
  c.watch(13, "b");
  CHECK(c.next() == "[b] at 13 as of 100");
}

TEST_CASE("late events of skipped revisions are not written") {
  driven_copy c;
  c.watch(11, "a", false);
  c.e.skip_to(revision(12));
  c.watch(11, "b");
  CHECK(c.next() == "follow");
  c.watch(13, "c");
  CHECK(c.next() == "[c] at 13");
}

TEST_CASE("a checkpoint gets the newest time whose revision it has reached") {
  driven_copy c;
  c.e.sighted(revision(12), 100);
  c.e.sighted(revision(13), 200);
  c.e.sighted(revision(15), 300);
  c.watch(11, "a");
  CHECK(c.next() == "[a] at 11");
  c.watch(14, "a");
  CHECK(c.next() == "[a] at 14 as of 200");
  CHECK(c.e.as_of() == 200);
  CHECK(*c.e.awaited() == 300);
  c.e.sighted(revision(14), 400); // the source was restored
  c.watch(15, "a");
  CHECK(c.next() == "[a] at 15 as of 400");
}

TEST_CASE("an idle copy writes once for each renewal, and never for progress alone") {
  driven_copy c;
  c.e.sighted(revision(12), 100);
  c.e.renew();
  CHECK(c.next() == "follow");
  c.watch(12, "");
  CHECK(c.next() == "[] at 12 as of 100");
  c.e.sighted(revision(13), 200);
  c.watch(13, "");
  CHECK(c.next() == "follow");
}

TEST_CASE("without a watch a copy is resynchronized only if it lags") {
  driven_copy c;
  c.e.sighted(revision(10), 100);
  CHECK(c.next(false) == "follow");
  c.e.sighted(revision(11), 200);
  CHECK(c.next(false) == "resync");
  CHECK(c.next(true) == "resync");
}

} // namespace quorumd::replication
