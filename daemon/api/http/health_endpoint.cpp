#include "daemon/api/http/health_endpoint.hpp"

#include "wire/uri/uri.hpp"

#include <algorithm>
#include <format>
#include <string>

namespace quorumd::api {
namespace {

/// Makes a text safe within a JSON string. Quotes and backslashes become apostrophes.
std::string json_text(std::string_view text) {
  std::string out;
  for (const char c : text)
    if (static_cast<unsigned char>(c) >= 0x20) out += c == '"' || c == '\\' ? '\'' : c;
  return out;
}

// etcd's texts.
constexpr std::string_view corrupt_trouble = "ALARM CORRUPT";
constexpr std::string_view leader_trouble = "RAFT NO LEADER";

/// One line for each check, in etcd's form. Checks after a failed one are left out.
std::string checks_text(bool live, std::string_view trouble) {
  const std::string_view read = live ? "serializable_read" : "linearizable_read";
  const auto passed = [](std::string_view check) { return std::format("[+]{} ok\n", check); };
  const auto failed = [&](std::string_view check) { return std::format("[-]{} failed: {}\n", check, trouble); };
  if (trouble == corrupt_trouble) return failed("data_corruption");
  return (live ? std::string() : passed("data_corruption")) + (trouble.empty() ? passed(read) + "ok\n" : failed(read));
}

} // namespace

bool health_endpoint::has_path(std::string_view path) {
  return path == "/health" || path == "/livez" || path == "/readyz";
}

void health_endpoint::serve(std::int32_t id, std::string_view path, std::string_view query) {
  if (path == "/health") {
    const bool but_space = std::ranges::contains(uri::values_of(query, "exclude"), "NOSPACE");
    return begin(id, but_space ? check::health_but_for_space : check::health,
                 std::ranges::contains(uri::values_of(query, "serializable"), "true"));
  }
  const bool live = path == "/livez";
  if (!uri::values_of(query, "verbose").empty())
    return begin(id, live ? check::live_verbose : check::ready_verbose, live);
  begin(id, live ? check::live : check::ready, live);
}

void health_endpoint::begin(std::int32_t id, check kind, bool serializable) {
  if (!serializable && !service_.node().leader().known()) return respond(id, kind, leader_trouble);
  const client::range_read any{.request = {.key = std::string_view("\0", 1), .count_only = true, .skip_count = true},
                               .serializable = serializable};
  const auto patience = std::min(health_patience, service_.options().timeout_default);
  service_.range(plain_number(id), static_cast<std::uint32_t>(kind), service_.limits(patience), {}, any, true);
}

std::string health_endpoint::encode(const node::reply_to& to, std::string_view error) const {
  node::keyspace& space = session_.node.the_keyspace();
  std::string_view trouble = space.corrupt().empty() ? error : corrupt_trouble;
  if (trouble.empty() && static_cast<check>(to.slot) == check::health && space.is_full()) trouble = "ALARM NOSPACE";
  return static_cast<char>(to.slot) + std::string(trouble);
}

void health_endpoint::take_reply(std::int32_t id, std::string_view reply) {
  respond(id, static_cast<check>(reply.front()), reply.substr(1));
}

void health_endpoint::respond(std::int32_t id, check kind, std::string_view trouble) {
  const bool healthy = trouble.empty();
  const unsigned status = healthy ? 200 : 503;
  if (kind == check::live || kind == check::ready)
    return client_.respond(id, {status, "text/plain", healthy ? "ok" : std::string(trouble) + "\n"});
  if (kind == check::live_verbose || kind == check::ready_verbose)
    return client_.respond(id, {status, "text/plain", checks_text(kind == check::live_verbose, trouble)});
  std::string body = std::string(R"({"health":")") + (healthy ? "true" : "false") + '"';
  if (!service_.options().etcd.before_3_5()) body += R"(,"reason":")" + json_text(trouble) + '"';
  client_.respond(id, {status, "application/json", body + '}'});
}

} // namespace quorumd::api
