#include "daemon/api/http/pprof.hpp"

#include "daemon/api/http/http_connection.hpp"
#include "daemon/api/http/http_text.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <fstream>
#include <iterator>
#include <utility>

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
<code>go tool pprof /usr/bin/quorumd URL</code>, or <code>google-pprof --text /usr/bin/quorumd FILE</code>.</p>
</body></html>
)";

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

pprof_request page_of(unsigned status, std::string body) {
  return {.profile = {}, .page = {.status = status, .body = std::move(body)}};
}

pprof_request timed(client::profile_kind what, std::string_view query, std::chrono::seconds unless_said) {
  std::chrono::seconds length = unless_said;
  if (const auto said = parameter_of(query, "seconds")) {
    std::uint32_t n = 0;
    const char* const end = said->data() + said->size();
    const auto read = std::from_chars(said->data(), end, n);
    if (read.ec != std::errc() || read.ptr != end || n < 1 || n > pprof_seconds_max.count())
      return page_of(400,
                     "seconds must be a whole number from 1 to " + std::to_string(pprof_seconds_max.count()) + "\n");
    length = std::chrono::seconds(n);
  }
  return {.profile = client::profile_request{.kind = what, .length = length}, .page = {}};
}

pprof_page pprof_needs_root() {
  return {.status = 403,
          .body = "unless authentication is known to be off, profiles are taken at listen.metrics, or with 'quorumd "
                  "profile' on the admin socket\n"};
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

} // namespace

bool is_pprof_path(std::string_view path) {
  return path == pprof_root || (path.starts_with(pprof_root) && path[pprof_root.size()] == '/');
}

pprof_request pprof_request_of(std::string_view path, std::string_view query) {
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
  return page_of(404, why + "/debug/pprof/ has only profile, heap, cmdline and symbol\n");
}

pprof_page pprof_is_off() {
  return {.status = 404,
          .body = "this port serves no profiles; set http.pprof=true to serve them here, or listen.metrics "
                  "to serve them at another address\n"};
}

std::string pprof_file_lines(client::profile_kind what) {
  return std::string("Content-Disposition: attachment; filename=\"quorumd.") +
         (what == client::profile_kind::cpu ? "cpu" : "heap") + ".prof\"\r\n";
}

void http_connection::take_pprof(bool is_read, std::string_view path, std::string_view query) {
  if (profiles_ == nullptr) return answer_pprof(pprof_is_off());
  // Requests for profiles name no user, and only root may have one.
  const session_options& o = the_service().options();
  if (o.admin && !kv::decide(*o.admin, kv::errand::maintain))
    return answer_pprof({.status = 403, .body = "profiles need the level operate in admin.users or admin.groups\n"});
  if (o.only_watched || o.admin) return serve_pprof(is_read, path, query);
  const node::auth_view& auth = the_service().node().auth();
  if (auth.needs_users()) return answer_pprof(pprof_needs_root());
  if (auth.known()) return serve_pprof(is_read, path, query);
  // A witness learns from the others whether authentication is off. A member that is not ready catches up first.
  if (!the_service().take_place(health_id)) return;
  under_way_ = true;
  const auto go_on = [this, is_read, path = std::string(path), query = std::string(query)](bool open) {
    the_service().leave_place();
    answered();
    if (broken()) return;
    if (open) return serve_pprof(is_read, path, query);
    answer_pprof(pprof_needs_root());
  };
  the_service().node().call([go_on, loop = &the_service().loop(), patience = o.timeout_default](node::group& g) {
    const auto tell = [go_on, loop](bool open) { loop->post([go_on, open] { go_on(open); }); };
    if (g.state().is_witness())
      return g.status().collect(g.now(), [tell](const auto& rows) { tell(all_are_open(rows)); });
    g.accounts().gate().judge({.by = {}, .what = kv::errand::maintain, .deadline = g.now() + patience},
                              [tell](const node::verdict& v) { tell(bool(v)); });
  });
}

void http_connection::serve_pprof(bool is_read, std::string_view path, std::string_view query) {
  if (foreign_) return answer_pprof({.status = 403, .body = "pages of this origin may not take profiles\n"});
  if (!is_read && !is_pprof_symbol(path)) return answer_pprof({.status = 405, .body = "this path accepts only GET\n"});
  const pprof_request asked = pprof_request_of(path, query);
  if (!asked.profile) return answer_pprof(asked.page);
  if (only_head_) return answer_pprof({.status = 405, .body = "only GET can take a profile\n"});
  if (the_service().options().only_health)
    return answer_pprof({.status = 503, .body = std::string(too_many_clients) + "\n"});
  if (!the_service().take_place(health_id)) return;
  under_way_ = true;
  const client::profile_kind what = asked.profile->kind;
  const auto refused =
      profiles_->begin(this, *asked.profile, the_service().loop(), [this, what](const profiler::outcome& o) {
        profiling_ = false;
        the_service().leave_place();
        answered();
        if (broken()) return;
        if (o.error.empty())
          answer(200, "application/octet-stream", o.bytes, pprof_file_lines(what));
        else
          answer_pprof({.status = 500, .body = o.error + "\n"});
        connection::stop_reading();
      });
  if (!refused) {
    profiling_ = true;
    keep_ = false; // the connection cannot serve another request after a profile
    return;
  }
  the_service().leave_place();
  answered();
  answer_pprof({.status = 503, .body = *refused + "\n"});
}

void http_connection::answer_pprof(const pprof_page& page) {
  answer(page.status, page.type, page.body, page.status == 200 ? std::string_view() : pprof_error_lines);
}

} // namespace quorumd::api
