#include "daemon/api/http/pprof_endpoint.hpp"

#include "consensus/types/number.hpp"
#include "wire/uri/uri.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <format>
#include <fstream>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

namespace quorumd::api {
namespace {

constexpr std::string_view pprof_root = "/debug/pprof";
constexpr std::chrono::seconds cpu_seconds{30}; ///< as in Go
constexpr std::chrono::seconds heap_seconds{10};
constexpr std::chrono::seconds pprof_seconds_max{300};

constexpr std::string_view pprof_index = R"(<!DOCTYPE html>
<html><head><title>/debug/pprof/</title></head><body>
<h1>Profiles of this node</h1>
<ul>
<li><a href="/debug/pprof/profile?seconds=30">profile</a>: where it spends its CPU, 100 samples a second, in
<code>seconds</code> (30 unless said, 300 at most)</li>
<li><a href="/debug/pprof/heap?seconds=10">heap</a>: what is allocated in <code>seconds</code> (10 unless said), and what
of it lives; with TCMALLOC_SAMPLE_PARAMETER=524288 in the daemon's environment the whole heap, by samples since its
start</li>
<li><a href="/debug/pprof/cmdline">cmdline</a>: how it was started</li>
</ul>
<p>One profile is taken at a time, and ends when who asked for it goes away. Read one with the program beside it:
<code>google-pprof --text /usr/bin/quorumd FILE</code>.</p>
</body></html>
)";

/// A page that needs no profile.
struct pprof_page {
  unsigned status = 200;
  std::string_view type = "text/plain; charset=utf-8";
  std::string body;
};

/// The meaning of a path: a profile, or else a page.
struct pprof_target {
  std::optional<client::profile_request> profile;
  pprof_page page;
};

struct absent_profile {
  std::string_view name;
  std::string_view why;
};
/// Profiles that only Go's programs have.
constexpr std::array absent_profiles{
    absent_profile{"goroutine",
                   "quorumd has no goroutines; 'quorumd profile mailbox' shows the work that waits between its loops"},
    absent_profile{"threadcreate", "quorumd creates its threads at its start; 'quorumd latency' measures them"},
    absent_profile{"block", "quorumd always measures waiting; 'quorumd latency' and 'quorumd profile mailbox' show it"},
    absent_profile{"mutex", "quorumd always measures waiting for locks; 'quorumd profile mailbox' shows it"},
    absent_profile{"trace", "quorumd has no execution trace; 'quorumd latency' shows where the time of a request goes"},
    absent_profile{"allocs", "/debug/pprof/heap also shows allocations"},
};

/// The program and its arguments, separated by zero bytes, as Go's programs answer.
std::string command_line() {
  std::ifstream in("/proc/self/cmdline", std::ios::binary);
  std::string all((std::istreambuf_iterator<char>(in)), std::istreambuf_iterator<char>());
  if (all.ends_with('\0')) all.pop_back();
  return all;
}

pprof_target page_of(unsigned status, std::string body) {
  return {.profile = {}, .page = {.status = status, .body = std::move(body)}};
}

pprof_target timed(client::profile_kind what, std::string_view query, std::chrono::seconds by_default) {
  std::chrono::seconds length = by_default;
  if (const auto given = uri::values_of(query, "seconds"); !given.empty()) {
    const std::uint32_t n = parse_number<std::uint32_t>(given.front()).value_or(0);
    if (n < 1 || n > pprof_seconds_max.count())
      return page_of(400, std::format("seconds must be a whole number from 1 to {}\n", pprof_seconds_max.count()));
    length = std::chrono::seconds(n);
  }
  return {.profile = client::profile_request{.kind = what, .length = length}, .page = {}};
}

pprof_page pprof_needs_root() {
  return {.status = 403,
          .body = "authentication is on, or this node cannot tell yet. Run 'quorumd profile' on its admin socket, or "
                  "ask listen.metrics from 127.0.0.1\n"};
}

/// Other loopback addresses do not count, because a service mesh forwards remote callers from 127.0.0.6.
bool is_localhost(std::string_view client) {
  return client.starts_with("127.0.0.1:") || client.starts_with("[::1]:");
}

/// Whether some members with data answered, and each says that authentication is off.
bool all_are_open(const std::vector<client::status_row>& rows) {
  const auto knows = [](const client::status_row& r) { return r.error.empty() && !r.witness; };
  return std::ranges::any_of(rows, knows) &&
         std::ranges::all_of(rows, [&](const auto& r) { return !knows(r) || r.open; });
}

/// `go tool pprof` sends addresses with POST.
bool is_pprof_symbol(std::string_view path) {
  return path == "/debug/pprof/symbol";
}

pprof_target pprof_target_of(std::string_view path, std::string_view query) {
  const std::string_view name = path.substr(std::min(pprof_root.size() + 1, path.size()));
  if (name.empty())
    return {.profile = {},
            .page = {.status = 200, .type = "text/html; charset=utf-8", .body = std::string(pprof_index)}};
  if (name == "profile") return timed(client::profile_kind::cpu, query, cpu_seconds);
  if (name == "heap") return timed(client::profile_kind::heap, query, heap_seconds);
  if (name == "cmdline") return page_of(200, command_line());
  // With this answer, `go tool pprof` looks up functions in the program's file.
  if (name == "symbol") return page_of(200, "num_symbols: 0\n");
  const auto absent = std::find_if(absent_profiles.begin(), absent_profiles.end(),
                                   [&](const absent_profile& a) { return a.name == name; });
  const std::string why = absent != absent_profiles.end() ? std::string(absent->why) + "\n" : std::string();
  return page_of(404, std::format("{}/debug/pprof/ has only profile, heap, cmdline and symbol\n", why));
}

pprof_page pprof_is_off() {
  return {.status = 404,
          .body = "this port serves no profiles; set http.pprof=true to serve them here, or listen.metrics "
                  "to serve them at another address\n"};
}

http1::header pprof_file_header(client::profile_kind what) {
  return {"Content-Disposition", what == client::profile_kind::cpu ? R"(attachment; filename="quorumd.cpu.prof")"
                                                                   : R"(attachment; filename="quorumd.heap.prof")"};
}

void respond_with_page(http_responder& to, std::int32_t id, const pprof_page& page) {
  // With this header, `go tool pprof` shows the text of an error.
  to.respond(
      id, {page.status, page.type, page.body, page.status == 200 ? http1::header{} : http1::header{"X-Go-Pprof", "1"}});
}

} // namespace

bool pprof_endpoint::has_path(std::string_view path) {
  return path == pprof_root || (path.starts_with(pprof_root) && path[pprof_root.size()] == '/');
}

void pprof_endpoint::serve(const request& r) {
  if (profiler_ == nullptr) return respond_with_page(client_, r.id, pprof_is_off());
  // Requests for profiles name no user, and only root may have one.
  const session_options& o = service_.options();
  if (o.admin && !kv::decide(*o.admin, kv::action::maintain))
    return respond_with_page(
        client_, r.id, {.status = 403, .body = "profiles need the level operate in admin.users or admin.groups\n"});
  if (o.admin || (o.only_metrics && is_localhost(service_.client()))) return serve_permitted(r);
  const node::auth_view& auth = service_.node().auth();
  if (auth.needs_users()) return respond_with_page(client_, r.id, pprof_needs_root());
  if (auth.known()) return serve_permitted(r);
  serve_if_auth_is_off(r);
}

/// A witness learns from the others whether authentication is off. A member that is not ready catches up first.
void pprof_endpoint::serve_if_auth_is_off(const request& r) {
  const auto ticket = service_.admission().admit_local(plain_number(r.id));
  if (!ticket) return;
  const auto resume = [this, r, ticket](bool open) {
    ticket->release();
    if (open && client_.is_awaited(r.id)) return serve_permitted(r);
    respond_with_page(client_, r.id, pprof_needs_root());
  };
  service_.node().call(
      [resume, loop = &service_.loop(), patience = service_.options().timeout_default](node::keyspace& space) {
        const auto report = [resume, loop](bool open) { loop->post([resume, open] { resume(open); }); };
        if (space.is_witness())
          return space.cluster().collect_status([report](const auto& rows) { report(all_are_open(rows)); });
        space.accounts().gate().judge({.by = {}, .what = kv::action::maintain, .deadline = space.now() + patience},
                                      [report](const node::verdict& v) { report(bool(v)); });
      });
}

void pprof_endpoint::serve_permitted(const request& r) {
  const auto refuse = [&](unsigned status, std::string_view why) {
    respond_with_page(client_, r.id, {.status = status, .body = std::string(why) + "\n"});
  };
  if (r.foreign_origin) return refuse(403, "pages of this origin may not take profiles");
  if (!r.asked.is_read() && !is_pprof_symbol(r.asked.path)) return refuse(405, "this path accepts only GET");
  const pprof_target target = pprof_target_of(r.asked.path, r.asked.query);
  if (!target.profile) return respond_with_page(client_, r.id, target.page);
  if (r.asked.method == "HEAD") return refuse(405, "only GET can take a profile");
  if (service_.options().only_health) return refuse(503, too_many_clients);
  begin_profile(r.id, *target.profile);
}

void pprof_endpoint::begin_profile(std::int32_t id, const client::profile_request& profile) {
  const auto ticket = service_.admission().admit_local(plain_number(id));
  if (!ticket) return;
  const auto done = [this, id, ticket, kind = profile.kind](const profiler::outcome& o) {
    if (profiling_ == id) profiling_.reset();
    ticket->release();
    if (!o.error.empty()) return respond_with_page(client_, id, {.status = 500, .body = o.error + "\n"});
    client_.respond(id, {200, "application/octet-stream", o.bytes, pprof_file_header(kind)});
  };
  if (const auto refused = profiler_->begin(this, profile, service_.loop(), done))
    return respond_with_page(client_, id, {.status = 503, .body = *refused + "\n"});
  profiling_ = id;
  client_.will_last(id);
}

void pprof_endpoint::cancel(std::int32_t id) {
  if (profiling_ == id) profiler_->cancel(this);
}

} // namespace quorumd::api
