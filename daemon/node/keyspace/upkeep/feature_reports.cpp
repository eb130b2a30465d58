#include "daemon/node/keyspace/upkeep/feature_reports.hpp"

#include "config/phrases/phrases.hpp"
#include "config/phrases/plain_line.hpp"

#include <algorithm>
#include <chrono>
#include <format>

namespace quorumd::node {
namespace {

constexpr const char* archiver_sources = "archiver ";
/// An archiver that fails asks again within its store's retries. One that has ended or moved says nothing.
constexpr auto archiver_silence_max = std::chrono::minutes(5);

} // namespace

void post_full_tenants(health::board& to, group_id group, std::uint64_t count, std::vector<std::string> names) {
  const std::string source = std::format("tenants {}", group.value());
  if (count == 0) return to.post(source, {});
  std::ranges::sort(names);
  to.post(source, {{.code = name_of(health::code::keyspace_full),
                    .subject = count == 1 ? names.front() : std::format("group {}", group.value()),
                    .title = "A keyspace is full",
                    .text = std::format("puts are refused in {}: {}.", phrases::counted(count, "full keyspace"),
                                        names.size() == count ? phrases::listed(names) : "see 'quorumd keyspace list'"),
                    .advice = "Delete keys, or run 'quorumd keyspace update NAME --quota SIZE'.",
                    .commands = {"quorumd keyspace list"}}});
}

void post_archiver(health::board& to, const client::log_request& r, coro::time_point now) {
  // A restarted archiver has a new number. Another one that still fails says so again within seconds.
  if (r.has_begun_to_work) to.withdraw(archiver_sources);
  const auto source_of = [](std::uint64_t reader) { return archiver_sources + std::to_string(reader); };
  // One that was refused beside a working one was only a slip.
  if (r.failure.empty() && r.archived_ms != 0) to.post(source_of(0), {});
  const std::string source = source_of(r.reader);
  if (r.failure.empty()) return to.post(source, {});
  to.post(source,
          {{.code = name_of(health::code::archive_failing),
            .how = health::severity::threatens,
            .title = r.archived_ms == 0 ? "The archiver has stored nothing since its start" : "The archiver fails",
            .text = std::format("It says: {}.", phrases::plain_line(r.failure)),
            .advice = "Check its place and its rights there.",
            .commands = {"journalctl -u quorumd-archive -n 50"}}},
          now + archiver_silence_max);
}

} // namespace quorumd::node
