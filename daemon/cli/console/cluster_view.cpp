#include "daemon/cli/console/cluster_view.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/cli/framework/views/hotstuff_status.hpp"
#include "daemon/health/assessment.hpp"
#include "daemon/health/hotstuff_conditions.hpp"

#include <algorithm>
#include <array>
#include <format>
#include <utility>

namespace quorumd::cli {
namespace {

constexpr std::chrono::seconds anchor_every{10};
constexpr std::chrono::seconds anchor_age_max{60};

/// The stages of a put that follow each other, and those within the commit.
constexpr std::array<std::string_view, 7> stages_in_turn{"client.receive", "put.inbox",  "put.propose", "put.commit",
                                                         "put.apply",      "put.answer", "client.reply"};
constexpr std::array<std::string_view, 2> stages_within{"put.encode", "put.sync"};
constexpr std::string_view acknowledged = "peer.acknowledged";
constexpr std::string_view whole_put = "put.whole";

template <class List>
bool is_among(const List& list, std::string_view name) {
  return std::ranges::contains(list, name);
}

bool leads(const node_sight& n) {
  return n.row.error.empty() && n.row.role == raft::role::leader;
}

const node_sight* leader_in(const std::vector<node_sight>& all) {
  const auto found = std::find_if(all.begin(), all.end(), leads);
  return found == all.end() ? nullptr : &*found;
}

traffic::course course_of(const metrics::histogram& h, double seconds) {
  return {.per_second = seconds > 0 ? static_cast<double>(h.count()) / seconds : 0,
          .p50 = h.quantile(0.5),
          .p99 = h.quantile(0.99)};
}

std::int64_t unix_ms_now() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch())
      .count();
}

/// Appends null for unknown rates, and for the times if there were no requests.
void append_course(json_writer& w, bool known, const traffic::course& c) {
  if (!known) {
    w.null().null().null();
    return;
  }
  w.number(c.per_second, 1);
  for (const std::uint64_t time : {c.p50, c.p99})
    if (time == 0)
      w.null();
    else
      w.number(time);
}

void append_member(json_writer& w, const node_sight& n, const client::metrics_reply* earlier) {
  const client::status_row& r = n.row;
  w.begin_object().text("name", r.name).text("id", hex64(r.id.value())).text("address", r.address);
  if (!r.error.empty()) {
    w.text("role", "unreachable").text("error", r.error).end_object();
    return;
  }
  w.text("role", client::role_of(r))
      .boolean("learner", r.learner)
      .boolean("corrupt", !health::corruption_of(r).empty());
  w.text("version", r.version).number("term", r.term.value()).number("revision", r.revision.value());
  w.number("lag", r.lag).number("keys", r.keys);
  w.number_or_null("disk_bytes", !r.of_keyspace, r.disk_bytes);
  w.number_or_null("store_bytes", r.has_store(), r.store_bytes);
  w.number("quota_bytes", r.settings ? r.settings->quota_bytes : 0);
  if (n.metrics) {
    const client::metrics_reply& m = *n.metrics;
    w.number("resident_bytes", reading_of(m, "process.resident_bytes"));
    w.number("connections", reading_of(m, "client.connections")).key("watches");
    w.number(reading_of(m, "client.watches")).number("up_s", static_cast<std::uint64_t>(m.up.count() / 1000));
    const double seconds = earlier == nullptr ? 0 : static_cast<double>((m.up - earlier->up).count()) / 1000;
    if (seconds > 0) {
      const auto spent = static_cast<double>(reading_of(m, "process.cpu_ns") - reading_of(*earlier, "process.cpu_ns"));
      w.number("cpu", spent / (seconds * 1e9), 3);
      w.number("sync_p99", measured(m, earlier, "log.sync").quantile(0.99));
    }
  }
  w.end_object();
}

void append_trouble(json_writer& w, const health::condition& t) {
  w.begin_object().text("severity", name_of(t.how)).text("member", t.member).text("title", t.title);
  w.text("code", t.code).number("since_unix_ms", t.since_ms).text("help", health::help_for(t));
  w.text("text", t.advice.empty() ? t.text : t.text + " " + t.advice).texts("commands", t.commands).end_object();
}

} // namespace

traffic traffic_between(const std::vector<node_sight>& earlier, const std::vector<node_sight>& now) {
  traffic t;
  metrics::histogram reads;
  metrics::histogram writes; // with several groups, where any member may lead one
  std::uint64_t committed = 0;
  double seconds = 0;
  for (const node_sight& n : now) {
    const client::metrics_reply* before = same_node(earlier, n);
    if (before == nullptr) continue;
    t.known = true;
    const double passed = static_cast<double>((n.metrics->up - before->up).count()) / 1000;
    seconds = std::max(seconds, passed);
    reads.merge(measured(*n.metrics, before, "read.whole"));
    if (leads(n)) t.writes = course_of(measured(*n.metrics, before, whole_put), passed);
    if (n.row.further.empty()) continue;
    writes.merge(measured(*n.metrics, before, whole_put));
    committed += measured(*n.metrics, before, "put.commit").count();
  }
  if (committed != 0 && seconds > 0) {
    t.writes = course_of(writes, seconds);
    t.writes.per_second = static_cast<double>(committed) / seconds; // `writes` has a forwarded put twice
  }
  t.reads = course_of(reads, seconds);
  return t;
}

std::vector<put_stage> put_stages(const client::metrics_reply& now, const client::metrics_reply* earlier) {
  std::vector<put_stage> all;
  if (measured(now, earlier, "put.commit").count() == 0) return all;
  double at = 0;
  const auto add = [&](std::string_view name, std::string_view of, bool within) {
    const metrics::histogram h = measured(now, earlier, name, of);
    all.push_back({.name = std::string(name),
                   .of = std::string(of),
                   .within = within,
                   .from = at,
                   .mean = h.mean(),
                   .p50 = h.quantile(0.5),
                   .p99 = h.quantile(0.99)});
    return h.mean();
  };
  for (const std::string_view name : stages_in_turn) {
    const double begin = at;
    const double mean = add(name, {}, false);
    if (name == "put.commit") {
      at = begin;
      for (const std::string_view part : stages_within) add(part, {}, true);
      for (const client::distribution& d : now.distributions)
        if (d.name == acknowledged) add(d.name, d.of, true);
    }
    at = begin + mean;
  }
  at = 0;
  add(whole_put, {}, false);
  return all;
}

cluster_view::cluster_view(command_context& s, fleet& f, std::string cluster_name)
    : session_(s)
    , fleet_(f)
    , cluster_name_(std::move(cluster_name)) {}

coro::task<void> cluster_view::run() {
  for (coro::time_point next = session_.loop.now() + interval;; next = std::max(next + interval, session_.loop.now())) {
    co_await session_.loop.timers().sleep_until(next);
    co_await look();
  }
}

coro::task<void> cluster_view::look() {
  auto seen = co_await fleet_.look();
  traffic t;
  if (seen.has_error()) {
    error_ = seen.error().message();
    has_leader_ = false;
  } else {
    error_.clear();
    earlier_ = std::exchange(last_, std::move(*seen));
    last_at_ = session_.loop.now();
    has_leader_ = leader_in(last_) != nullptr;
    t = traffic_between(earlier_, last_);
    keep_anchor();
  }
  t.number = ++looks_;
  t.unix_ms = unix_ms_now();
  points_.push_back(t);
  if (points_.size() > points_max) points_.pop_front();
}

/// A complete look takes about a megabyte for each member. So an anchor keeps only what put_stages() needs.
void cluster_view::keep_anchor() {
  if (!anchors_.empty() && last_at_ - anchors_.back().at < anchor_every) return;
  anchor a{.at = last_at_, .seen = {}};
  for (const node_sight& n : last_) {
    if (!n.metrics) continue;
    node_sight& kept = a.seen.emplace_back();
    kept.row = n.row;
    kept.metrics =
        client::metrics_reply{.node = n.metrics->node, .up = n.metrics->up, .distributions = {}, .readings = {}};
    for (const client::distribution& d : n.metrics->distributions)
      if (is_among(stages_in_turn, d.name) || is_among(stages_within, d.name) || d.name == acknowledged ||
          d.name == whole_put)
        kept.metrics->distributions.push_back(d);
  }
  anchors_.push_back(std::move(a));
  while (last_at_ - anchors_.front().at > anchor_age_max) anchors_.pop_front();
}

/// Measures the last minute, or the time since the leader's start if the last minute had no put.
void cluster_view::append_put(json_writer& w) const {
  w.key("put");
  // A HotStuff member measures the puts of its own clients.
  const auto origin = std::ranges::find_if(last_, [](const node_sight& n) { return n.row.hotstuff.has_value(); });
  const node_sight* leader = origin != last_.end() ? &*origin : leader_in(last_);
  if (leader == nullptr || !leader->metrics) {
    w.null();
    return;
  }
  const client::metrics_reply* since = nullptr;
  for (const anchor& a : anchors_)
    if (since == nullptr) since = same_node(a.seen, *leader);
  std::vector<put_stage> stages = put_stages(*leader->metrics, since);
  if (stages.empty()) stages = put_stages(*leader->metrics, since = nullptr);
  const auto span = leader->metrics->up - (since == nullptr ? std::chrono::milliseconds(0) : since->up);
  w.begin_object().text("member", leader->row.name).boolean("since_start", since == nullptr);
  w.number("seconds", static_cast<std::uint64_t>(span.count() / 1000)).key("count");
  w.number(measured(*leader->metrics, since, whole_put).count()).key("stages").begin_array();
  for (const put_stage& s : stages) {
    w.begin_object().text("name", s.name).text("of", s.of).boolean("within", s.within);
    w.number("from", s.from, 0).number("mean", s.mean, 0).number("p50", s.p50).number("p99", s.p99);
    w.end_object();
  }
  w.end_array().end_object();
}

std::string cluster_view::json(std::uint64_t after) const {
  json_writer w;
  w.begin_object().text("cluster", cluster_name_).key("interval_ms");
  w.number(static_cast<std::uint64_t>(interval.count())).number("points_max", std::uint64_t{points_max});
  w.text_or_null("error", error_);
  const auto age = std::chrono::duration_cast<std::chrono::milliseconds>(session_.loop.now() - last_at_);
  w.number("seen_ms_ago", static_cast<std::uint64_t>(last_.empty() ? 0 : age.count()));
  const node_sight* leader = leader_in(last_);
  w.key("leader");
  if (leader == nullptr || !error_.empty())
    w.null();
  else
    w.text(leader->row.name);
  std::uint64_t latest = 0;
  std::uint64_t keys = 0;
  std::uint64_t terms = 0;
  std::vector<client::status_row> rows;
  for (const node_sight& n : last_) {
    rows.push_back(n.row);
    terms = std::max(terms, n.row.term.value());
    if (n.row.revision.value() < latest) continue;
    latest = n.row.revision.value();
    keys = std::max(keys, n.row.keys);
  }
  w.number("term", terms).number("revision", latest).number("keys", keys).key("members").begin_array();
  for (const node_sight& n : last_) append_member(w, n, same_node(earlier_, n));
  w.end_array().key("troubles").begin_array();
  if (error_.empty() && !rows.empty())
    for (const health::condition& t : health::conditions_in(rows)) append_trouble(w, t);
  w.end_array();
  w.key("hotstuff").begin_array();
  if (const client::hotstuff_report* h = health::hotstuff_in(rows)) {
    for (const std::string& line : hotstuff_lines(*h)) w.text(line);
    w.text(std::format("the cluster {}", health::survival_of(*h)));
  }
  w.end_array();
  append_put(w);
  // The page may know a number of an earlier console at the same address.
  if (after > looks_) after = 0;
  w.key("points").begin_array();
  for (const traffic& t : points_) {
    if (t.number <= after) continue;
    w.begin_array().number(t.number).number(static_cast<std::uint64_t>(t.unix_ms));
    append_course(w, t.known, t.writes);
    append_course(w, t.known, t.reads);
    w.end_array();
  }
  return w.end_array().end_object().take();
}

} // namespace quorumd::cli
