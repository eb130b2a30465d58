#include "daemon/marks/mark.hpp"

#include "consensus/types/hex.hpp"
#include "coro/utc.hpp"
#include "daemon/marks/fields.hpp"

#include <absl/strings/ascii.h>
#include <boost/json.hpp>

#include <algorithm>
#include <array>

namespace quorumd::link {
namespace {

namespace json = boost::json;

constexpr std::array<std::string_view, 4> step_names{"changes", "fill", "values", "sweep"};
constexpr std::size_t next_bytes_max = 1024;

pass read_pass(const fields& f) {
  const auto* const named = std::ranges::find(step_names, f.text("step"));
  const std::optional<std::string> next = bytes_of_hex(f.text("next"));
  pass p{.doing =
             f.expect(named != step_names.end()) ? static_cast<pass::step>(named - step_names.begin()) : pass::step(),
         .since = revision(f.number("since")),
         .first = revision(f.number("first")),
         .at = revision(f.number("at")),
         .next = next.value_or("")};
  f.expect(next && p.at && p.since <= p.first && p.first <= p.at && (p.since || p.doing != pass::step::changes));
  return p;
}

} // namespace

kv::txn name_home(std::string_view id) {
  kv::txn t;
  t.compares.push_back({.key = id_key, .range_end = {}, .value = {}});
  t.success.push_back({kv::put{.key = id_key, .value = id, .lease = {}}});
  return t;
}

std::string plain_name(std::string_view name) {
  std::string out(name.substr(0, 64));
  for (char& c : out)
    if (!absl::ascii_isalnum(static_cast<unsigned char>(c)) && c != '.' && c != '-') c = '_';
  return out;
}

kv::history_point mark::reached() const {
  return {timeline, std::max({revision, changed.at, pass ? pass->at : revision})};
}

std::string mark::text() const {
  json::object o{{"as_of", as_of.unix_ms == 0 ? "" : coro::utc_text(as_of.unix_ms, coro::time_form::iso_ms)},
                 {"whole", whole},
                 {"revision", revision.value()},
                 {"home", home},
                 {"home_id", home_id},
                 {"bytes", bytes},
                 {"boot", hex64(as_of.boot.value())},
                 {"boot_ms", as_of.boot_ms}};
  if (timeline) o["timeline"] = hex64(timeline.value());
  if (changed.at) o["changed"] = changed.at.value();
  if (changed.timeline) o["changed_in"] = hex64(changed.timeline.value());
  if (accepted_ms != 0) o["accepted_ms"] = accepted_ms;
  if (followed_ms != 0) o["followed_ms"] = followed_ms;
  if (!whole) o["whole_at"] = whole_at.value();
  if (diverged) o["diverged"] = true;
  if (pass)
    o["pass"] = {{"step", step_names[static_cast<std::size_t>(pass->doing)]},
                 {"since", pass->since.value()},
                 {"first", pass->first.value()},
                 {"at", pass->at.value()},
                 {"next", hex_of_bytes(std::string_view(pass->next).substr(0, next_bytes_max))}};
  return json::serialize(o);
}

std::optional<mark> mark::parse(std::string_view text) {
  if (text.size() > kv::mark_bytes_max) return std::nullopt;
  boost::system::error_code unread;
  const json::value all = json::parse(text, unread);
  bool sound = !unread;
  const fields f(&all, sound);
  mark m{.as_of = {.unix_ms = f.unix_ms("as_of"), .boot = boot_id(f.hex("boot")), .boot_ms = f.number("boot_ms")},
         .home = plain_name(f.text("home")),
         .home_id = plain_name(f.text("home_id")),
         .revision = quorumd::revision(f.number("revision")),
         .whole = f.flag("whole"),
         .whole_at = quorumd::revision(f.number("whole_at")),
         .diverged = f.flag("diverged"),
         .bytes = f.number("bytes"),
         .pass = {},
         .timeline = kv::timeline_id(f.hex("timeline")),
         .changed = {kv::timeline_id(f.hex("changed_in")), quorumd::revision(f.number("changed"))},
         .accepted_ms = f.number("accepted_ms"),
         .followed_ms = f.number("followed_ms")};
  if (const json::value* p = f.find("pass")) m.pass = read_pass(fields(p, sound));
  f.expect(!m.whole || (m.revision && !m.pass));
  return sound ? std::optional(std::move(m)) : std::nullopt;
}

std::string acceptance::text() const {
  return json::serialize(json::object{{"cluster", hex64(cluster.value())}, {"unix_ms", unix_ms}});
}

acceptance acceptance::newest_of(const kv::range_reply& keys, std::string_view prefix) {
  acceptance newest;
  for (const kv::key_value_view& one : keys.kvs) {
    if (one.value.size() > kv::mark_bytes_max || !acceptance_key_of(prefix).starts_with(one.key)) continue;
    boost::system::error_code unread;
    const json::value all = json::parse(one.value.text(), unread);
    bool sound = !unread;
    const fields f(&all, sound);
    const acceptance its{cluster_id(f.hex("cluster")), f.number("unix_ms"), one.mod_revision};
    if (sound && its.written > newest.written) newest = its;
  }
  return newest;
}

} // namespace quorumd::link
