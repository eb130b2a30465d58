#include "tests/config/sample.hpp"

#include <doctest/doctest.h>

#include <string>

namespace quorumd::config::charter_test {

TEST_CASE("HotStuff needs a charter, and Raft takes none of its keys") {
  CHECK(complaints(chartered, {"hotstuff.timeout=200ms", "hotstuff.backup=b.snap"}) == lines{});
  CHECK(parse(chartered, "f.yaml", {}).value().cluster.by_charter());
  std::string without = chartered;
  without.erase(without.find("  charter"), without.find("listen") - without.find("  charter"));
  CHECK(complaints(without) == lines{"f.yaml:5:13: cluster.protocol: expected cluster.charter beside it, got none"});
  CHECK(complaints(sample, {"cluster.protocol=paxos"}).size() == 1);
  for (const std::string key : {"cluster.charter", "hotstuff.backup"})
    CHECK(complaints(sample, {key + "=f"}) == lines{"--set " + key + ": expected cluster.protocol=hotstuff beside it"});
}

TEST_CASE("HotStuff refuses the keys that would have no effect") {
  for (const char* one : {"cluster.name=demo", "cluster.members.n1=h:1", "cluster.join=h:1", "history.keep_revisions=5",
                          "storage.quota_bytes=8GiB", "history.keep_for=1h", "raft.heartbeat=50ms",
                          "tls.trust_unknown_members=false", "link.endpoints=h:1"}) {
    const auto read = parse(chartered, "f.yaml", lines{one});
    REQUIRE_MESSAGE(read.has_error(), std::string(one));
    CHECK_MESSAGE(read.error().text().contains("no such key with cluster.protocol=hotstuff"), read.error().text());
  }
}

} // namespace quorumd::config::charter_test
