#include "config/etcd_settings.hpp"

#include "config/etcd_translation.hpp"
#include "config/values.hpp"
#include "consensus/types/number.hpp"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <format>

namespace quorumd::config {
namespace {

std::string duration_of(std::uint64_t ms) {
  return format_duration(std::chrono::milliseconds(ms));
}

void translate_timing(translation& t) {
  if (!t.flags.has("heartbeat-interval") && !t.flags.has("election-timeout")) return;
  const auto set = [&](const char* key, const char* flag, std::uint64_t otherwise, std::uint64_t low,
                       std::uint64_t high) {
    const std::uint64_t rounded = (t.within(flag, t.number(flag, otherwise), low, high) + 9) / 10 * 10;
    t.set(key, flag, duration_of(rounded));
    return rounded;
  };
  const std::uint64_t heartbeat = set("raft.heartbeat", "heartbeat-interval", 100, 10, 10'000);
  set("raft.election_timeout", "election-timeout", 1000, 3 * heartbeat, 60'000);
}

void translate_compaction(translation& t) {
  constexpr std::uint64_t revisions_max = 1'000'000'000'000;
  constexpr std::uint64_t hours_max = 87'600;
  const char* const flag = "auto-compaction-retention";
  const std::string mode = t.flags.text("auto-compaction-mode", "periodic");
  if (mode != "revision" && mode != "periodic")
    return t.wrong("auto-compaction-mode", std::format("expected periodic or revision, got {}", in_quotes(mode)));
  const std::string text = t.flags.text(flag, "0");
  const auto count = parse_number(text.substr(text.starts_with('+') ? 1 : 0));
  const std::uint64_t ms = count ? std::min(*count, hours_max) * 3'600'000 : t.milliseconds_in(flag, text);
  if (ms == 0) return;
  if (mode == "periodic")
    return t.set("history.keep_for", flag, duration_of(t.within(flag, ms, 1000, hours_max * 3'600'000, " ms")));
  if (!count) t.note(flag, "with the mode revision, each nanosecond counts as a revision, as in etcd");
  const std::uint64_t revisions = count ? *count : std::min(ms, revisions_max) * 1'000'000;
  t.set("history.keep_revisions", flag, std::to_string(std::min(revisions, revisions_max)));
  t.set("history.compact_every", flag, "5m");
}

void translate_limits(translation& t) {
  const char* const quota = "quota-backend-bytes";
  if (t.flags.text(quota).starts_with('-')) {
    t.set("storage.quota_bytes", quota, "0B");
  } else if (const std::uint64_t given = t.number(quota); given != 0) {
    const std::uint64_t bytes = t.within(quota, given, 2 * mib, 1024 * gib);
    t.set("storage.quota_bytes", quota, format_size(bytes));
    t.set("history.bytes_max", quota, format_size(std::max(bytes / 4, mib)));
  }
  t.copy_number("limits.request_bytes_max", "max-request-bytes", kib, 10 * mib, "B");
  t.copy_number("limits.txn_operations_max", "max-txn-ops", 1, 16'384);
  t.copy_number("limits.streams_per_connection_max", "max-concurrent-streams", 16, 1'000'000);
  for (const char* flag : {"snapshot-catchup-entries", "snapshot-catch-up-entries"})
    t.copy_number("storage.trailing_entries", flag, 1, 100'000'000);
}

void copy_duration(translation& t, const char* key, const char* flag, std::uint64_t least_ms, std::uint64_t most_ms) {
  const std::string text = t.flags.text(flag, "0");
  const std::uint64_t ms = t.milliseconds_in(flag, text + (parse_number(text) ? "ns" : "")); // as in etcd's file
  if (ms != 0) t.set(key, flag, duration_of(t.within(flag, ms, least_ms, most_ms, " ms")));
}

void translate_log(translation& t) {
  std::string level = t.flags.has("debug") ? "debug" : absl::AsciiStrToLower(t.flags.text("log-level"));
  if (level == "warning") level = "warn";
  if (level == "dpanic" || level == "panic" || level == "fatal") level = "error";
  t.set("log.level", "log-level", level);
  if (asks_for_json_log(t.flags)) t.set("log.format", t.flags.has("log-format") ? "log-format" : "logger", "json");
  copy_duration(t, "log.slow_request", "warning-unary-request-duration", 1, 3'600'000);
}

void translate_clients(translation& t) {
  t.set_list("http.cors_origins", "cors", t.list("cors"));
  std::vector<url> all = t.urls("listen-client-urls", 2379);
  for (const char* flag : {"listen-client-http-urls", "listen-metrics-urls"})
    for (const url& u : t.urls(flag)) all.push_back(u);
  // etcd does not check the host of a request with TLS.
  if (!std::ranges::all_of(all, &url::tls))
    t.set_list("http.host_whitelist", "host-whitelist", t.list("host-whitelist"));
  if (t.flags.has("enable-pprof")) t.set("http.pprof", "enable-pprof", "true");
  copy_duration(t, "etcd.watch_progress_every", "watch-progress-notify-interval", 100, 86'400'000);
}

} // namespace

result<translated_flags> translate(const etcd_flags& flags, bool is_member, environment env,
                                   std::uint64_t container_bytes) {
  translation t(flags);
  translate_security(t, translate_addresses(t, is_member));
  translate_timing(t);
  translate_compaction(t);
  translate_limits(t);
  translate_log(t);
  translate_clients(t);
  return t.finish(env, container_bytes);
}

bool asks_for_json_log(const etcd_flags& flags) {
  const std::string format = flags.text("log-format");
  return format == "json" || (format.empty() && flags.text("logger") == "zap");
}

} // namespace quorumd::config
