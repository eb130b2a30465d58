#include "daemon/api/http/etcd_metrics.hpp"

#include "consensus/types/hex.hpp"
#include "daemon/api/http/prometheus.hpp"

#include <boost/json/serialize.hpp>

#include <algorithm>
#include <array>
#include <cstdint>
#include <format>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

namespace quorumd::api {
namespace {

// etcd's buckets, in nanoseconds.
template <std::size_t N>
constexpr std::array<std::uint64_t, N> doubling(std::uint64_t first) {
  std::array<std::uint64_t, N> all{};
  for (std::size_t i = 0; i < N; ++i) all[i] = first << i;
  return all;
}
constexpr auto fsync_buckets = doubling<14>(1'000'000);
constexpr auto round_trip_buckets = doubling<16>(100'000);
constexpr std::uint64_t handling_buckets[]{5'000'000,     10'000'000,    25'000'000,    50'000'000,
                                           100'000'000,   250'000'000,   500'000'000,   1'000'000'000,
                                           2'500'000'000, 5'000'000'000, 10'000'000'000};

class page {
 public:
  explicit page(const client::metrics_reply& m)
      : m_(m) {}

  std::string take(const emulated_etcd& as, const grpc_type_lookup& type_of) {
    raft();
    store();
    one("etcd_server_version", "gauge", "The version of etcd that this node answers as.",
        "{server_version=\"" + as.version + "\"}", "1");
    one("etcd_cluster_version", "gauge", "The release of etcd that this node answers as.",
        "{cluster_version=\"" + as.release() + "\"}", "1");
    if (m_.id)
      one("etcd_server_id", "gauge", "The member's id.", "{server_id=\"" + short_hex(m_.id.value()) + "\"}", "1");
    begin("etcd_disk_wal_fsync_duration_seconds", "histogram", "Syncs of the log.");
    distribution("etcd_disk_wal_fsync_duration_seconds", "log.sync", {}, {}, fsync_buckets);
    begin("etcd_disk_wal_write_duration_seconds", "histogram", "Writes of the log, without their syncs.");
    distribution("etcd_disk_wal_write_duration_seconds", "log.write", {}, {}, fsync_buckets);
    begin("etcd_disk_backend_commit_duration_seconds", "histogram",
          "Applying a batch of committed entries to the store, which is in memory.");
    distribution("etcd_disk_backend_commit_duration_seconds", "apply.slice", {}, {}, fsync_buckets);
    peers();
    round_trips();
    traffic();
    some("os_fd_used", "Open file descriptors.", "process.open_files");
    some("os_fd_limit", "The largest number of open file descriptors.", "process.files_max");
    calls(type_of);
    call_times(type_of);
    return std::move(out_);
  }
  std::string take_process() {
    process();
    return std::move(out_);
  }
  /// The arguments are no part of `cmdline`, because they may hold secrets.
  [[nodiscard]] std::string variables() const {
    const auto number = [this](std::string_view name) { return value(name).value_or(0); };
    const boost::json::object status{{"id", short_hex(m_.id.value())},
                                     {"term", number("raft.term")},
                                     {"commit", number("raft.commit")},
                                     {"applied", number("raft.applied")},
                                     {"raftState", number("raft.leads") != 0 ? "StateLeader" : "StateFollower"}};
    return boost::json::serialize(boost::json::object{{"cmdline", boost::json::array(1, program_invocation_name)},
                                                      {"file_descriptor_limit", number("process.files_max")},
                                                      {"raft.status", status}}) +
           '\n';
  }

 private:
  void raft() {
    gauge("etcd_server_has_leader", "1 if this member knows a leader, else 0.", value("raft.has_leader"));
    gauge("etcd_server_is_leader", "1 if this member leads, else 0.", value("raft.leads"));
    gauge("etcd_server_is_learner", "1 if this member is a learner, else 0.", value("raft.learner"));
    counter("etcd_server_leader_changes_seen_total", "Leader changes that this member has seen.",
            value("raft.leader_changes"));
    counter("etcd_server_proposals_committed_total",
            "The index of the newest entry that this member knows to be committed.", value("raft.commit"));
    counter("etcd_server_proposals_applied_total", "The index of the newest applied entry.", value("raft.applied"));
    counter("etcd_server_proposals_failed_total", "Writes of this member's clients that ended without a result.",
            value("client.writes_failed"));
    counter("etcd_server_slow_apply_total", "Commands that took over 100 ms to apply.", value("store.slow_applies"));
    counter("etcd_server_heartbeat_send_failures_total", "Heartbeats that this leader sent late.",
            value("raft.late_heartbeats"));
    std::uint64_t pending = 0;
    for (const char* queue : {"queue.proposed", "queue.forwarded", "queue.waiting"})
      pending += value(queue).value_or(0);
    gauge("etcd_server_proposals_pending", "Writes that wait for a leader, to be proposed, or to be applied.", pending);
  }

  void store() {
    auto bytes = value("store.bytes");
    if (bytes) bytes = emulated_etcd::db_size(*bytes);
    gauge("etcd_mvcc_db_total_size_in_bytes", "Memory of the store, which the quota limits.", bytes);
    gauge("etcd_mvcc_db_total_size_in_use_in_bytes", "The same, because there is nothing to defragment.", bytes);
    // Without a quota the metric is missing: 0 would look like a full store.
    if (const auto quota = value("store.quota_bytes"); quota.value_or(0) != 0)
      gauge("etcd_server_quota_backend_bytes", "Memory that the store may take. Puts beyond it are refused.", quota);
    gauge("etcd_debugging_mvcc_keys_total", "Keys in the store.", value("store.keys"));
    gauge("etcd_debugging_mvcc_db_total_size_in_bytes", "The older name of etcd_mvcc_db_total_size_in_bytes.", bytes);
    gauge("etcd_debugging_mvcc_current_revision", "The store's revision.", value("store.revision"));
    gauge("etcd_debugging_mvcc_compact_revision", "The revision of the last compaction.", value("store.compacted"));
    gauge("etcd_debugging_mvcc_watcher_total", "Watches on this member.", value("client.watches"));
    gauge("etcd_debugging_auth_revision", "The revision of the users and roles.", value("store.auth_revision"));
    counter("etcd_mvcc_put_total", "Puts that this member has applied.", value("store.puts"));
    counter("etcd_mvcc_delete_total", "Deletions that this member has applied.", value("store.deletions"));
    counter("etcd_mvcc_range_total", "Ranges that this member has read.", value("store.ranges"));
    counter("etcd_mvcc_txn_total", "Transactions that this member has run.", value("store.transactions"));
  }

  void peers() {
    const auto series = [this](const std::string& name, node_id remote, std::uint64_t n) {
      out_ += std::format("{}{{Local=\"{}\",Remote=\"{}\"}} {}\n", name, short_hex(m_.id.value()),
                          short_hex(remote.value()), n);
    };
    begin("etcd_network_known_peers", "gauge", "1 for each member of the cluster.");
    for (const client::named_member& member : m_.members) series("etcd_network_known_peers", member.id, 1);
    begin("etcd_network_active_peers", "gauge", "1 if this member is connected to the other one, else 0.");
    for (const client::reading& r : m_.readings) {
      if (r.name != "peer.connected") continue;
      const auto who = std::ranges::find(m_.members, r.of, &client::named_member::name);
      if (who != m_.members.end()) series("etcd_network_active_peers", who->id, r.value);
    }
  }

  void traffic() {
    counter("etcd_network_client_grpc_received_bytes_total", "Bytes of messages from etcd's clients.",
            value("grpc.received_bytes"));
    counter("etcd_network_client_grpc_sent_bytes_total", "Bytes of messages to etcd's clients.",
            value("grpc.sent_bytes"));
    by_peer("etcd_network_peer_received_bytes_total", "Bytes from a member.", "From", "peer.received_bytes");
    by_peer("etcd_network_peer_sent_bytes_total", "Bytes to a member.", "To", "peer.sent_bytes");
    by_peer("etcd_network_peer_sent_failures_total", "Messages for a member that was not connected.", "To",
            "peer.dropped");
  }

  void by_peer(const std::string& name, std::string_view help, const char* label, std::string_view reading) {
    bool first = true;
    for (const client::reading& r : m_.readings) {
      const auto who = std::ranges::find(m_.members, r.of, &client::named_member::name);
      if (r.name != reading || who == m_.members.end()) continue;
      if (std::exchange(first, false)) begin(name, "counter", help);
      out_ += std::format("{}{{{}=\"{}\"}} {}\n", name, label, short_hex(who->id.value()), r.value);
    }
  }

  void call_times(const grpc_type_lookup& type_of) {
    constexpr std::string_view name = "grpc_server_handling_seconds";
    bool first = true;
    for (const client::distribution& d : m_.distributions) {
      if (d.name != "grpc.handling") continue;
      if (std::exchange(first, false)) begin(name, "histogram", "From the first bytes of a call until its end.");
      distribution(name, d.name, d.of, call_labels(d.of, type_of), handling_buckets);
    }
  }

  /// Only a leader has these, for the followers that it sends entries to.
  void round_trips() {
    constexpr std::string_view name = "etcd_network_peer_round_trip_time_seconds";
    bool first = true;
    for (const client::distribution& d : m_.distributions) {
      if (d.name != "peer.wire") continue;
      const auto who = std::find_if(m_.members.begin(), m_.members.end(),
                                    [&](const client::named_member& o) { return o.name == d.of; });
      if (who == m_.members.end()) continue;
      if (first)
        begin(name, "histogram", "From sending entries to a follower until its answer, without the time of its disk.");
      first = false;
      distribution(name, "peer.wire", d.of, "To=\"" + short_hex(who->id.value()) + "\"", round_trip_buckets);
    }
  }

  void calls(const grpc_type_lookup& type_of) {
    struct counter {
      std::string_view name;
      std::string_view reading;
      std::string_view help;
    };
    static constexpr std::array counters{
        counter{"grpc_server_started_total", "grpc.started", "Calls that started."},
        counter{"grpc_server_handled_total", "grpc.handled", "Calls that ended, by status code."},
        counter{"grpc_server_msg_received_total", "grpc.received", "Messages received."},
        counter{"grpc_server_msg_sent_total", "grpc.sent", "Messages sent."},
    };
    for (const counter& c : counters) {
      bool first = true;
      for (const client::reading& r : m_.readings) {
        if (r.name != c.reading) continue;
        if (first) begin(c.name, "counter", c.help);
        first = false;
        out_ += std::format("{}{{{}}} {}\n", c.name, call_labels(r.of, type_of), r.value);
      }
    }
  }
  /// `of` is `etcdserverpb.KV/Put OK`, with or without the status code.
  static std::string call_labels(std::string_view of, const grpc_type_lookup& type_of) {
    const std::size_t slash = std::min(of.find('/'), of.size());
    const std::size_t blank = std::min(of.find(' '), of.size());
    const std::string type(type_of("/" + std::string(of.substr(0, blank))));
    std::string out;
    if (blank != of.size()) out += "grpc_code=\"" + std::string(of.substr(blank + 1)) + "\",";
    const std::string_view called = slash == of.size() ? std::string_view() : of.substr(slash + 1, blank - slash - 1);
    return std::format("{}grpc_method=\"{}\",grpc_service=\"{}\",grpc_type=\"{}\"", out, called, of.substr(0, slash),
                       type);
  }

  void process() {
    if (const auto ns = value("process.cpu_ns"))
      one("process_cpu_seconds_total", "counter", "CPU time that the process has used.", {}, prometheus_seconds(*ns));
    some("process_resident_memory_bytes", "Resident memory.", "process.resident_bytes");
    some("process_virtual_memory_bytes", "Virtual memory.", "process.virtual_bytes");
    some("process_open_fds", "Open file descriptors.", "process.open_files");
    some("process_max_fds", "The largest number of open file descriptors.", "process.files_max");
    if (const auto ns = value("process.start_time_ns"); ns.value_or(0) != 0)
      one("process_start_time_seconds", "gauge", "Start time of the process, since 1970.", {}, prometheus_seconds(*ns));
  }

  [[nodiscard]] std::optional<std::uint64_t> value(std::string_view name) const {
    const auto found =
        std::find_if(m_.readings.begin(), m_.readings.end(), [&](const auto& r) { return r.name == name; });
    return found == m_.readings.end() ? std::nullopt : std::optional(found->value);
  }

  void begin(std::string_view name, std::string_view type, std::string_view help) {
    out_ += "# HELP ";
    ((out_ += name) += ' ') += help;
    out_ += "\n# TYPE ";
    (((out_ += name) += ' ') += type) += '\n';
  }

  void one(std::string_view name, std::string_view type, std::string_view help, std::string_view labels,
           std::string_view value) {
    begin(name, type, help);
    ((((out_ += name) += labels) += ' ') += value) += '\n';
  }

  void gauge(std::string_view name, std::string_view help, std::optional<std::uint64_t> value) {
    if (value) one(name, "gauge", help, {}, std::to_string(*value));
  }
  void counter(std::string_view name, std::string_view help, std::optional<std::uint64_t> value) {
    if (value) one(name, "counter", help, {}, std::to_string(*value));
  }
  /// Leaves the metric out if the system does not report it.
  void some(std::string_view name, std::string_view help, std::string_view reading) {
    if (const auto v = value(reading); v.value_or(0) != 0) gauge(name, help, v);
  }

  void distribution(std::string_view name, std::string_view measured, std::string_view of, std::string label,
                    std::span<const std::uint64_t> buckets) {
    const auto found = std::find_if(m_.distributions.begin(), m_.distributions.end(),
                                    [&](const auto& d) { return d.name == measured && d.of == of; });
    if (found == m_.distributions.end()) return;
    const metrics::histogram& h = found->values;
    const std::string series(name);
    const std::string prefix = label.empty() ? label : label + ",";
    const auto bucket = [&](const std::string& le, std::uint64_t n) {
      out_ += std::format("{}_bucket{{{}le=\"{}\"}} {}\n", series, prefix, le, n);
    };
    for (const std::uint64_t bound : buckets) bucket(prometheus_seconds(bound), h.count_up_to(bound));
    bucket("+Inf", h.count());
    const std::string labels = label.empty() ? label : "{" + label + "}";
    out_ += std::format("{}_sum{} {}\n", series, labels, prometheus_seconds(h.sum()));
    out_ += std::format("{}_count{} {}\n", series, labels, h.count());
  }

  const client::metrics_reply& m_;
  std::string out_;
};

} // namespace

std::string process_metrics_text(const client::metrics_reply& m) {
  return page(m).take_process();
}

std::string etcd_variables_text(const client::metrics_reply& m) {
  return page(m).variables();
}

std::string etcd_metrics_text(const client::metrics_reply& m, const emulated_etcd& as,
                              const grpc_type_lookup& type_of) {
  return page(m).take(as, type_of);
}

} // namespace quorumd::api
