#pragma once

#include "consensus/types/ids.hpp"
#include "consensus/types/out_of_line.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/kv/key_event.hpp"
#include "daemon/kv/packing_meter.hpp"
#include "daemon/kv/result.hpp"
#include "daemon/kv/watch.hpp"
#include "daemon/protocol/clients.hpp"
#include "daemon/protocol/cluster_status.hpp"
#include "daemon/protocol/error_detail.hpp"
#include "daemon/protocol/fields.hpp"
#include "daemon/protocol/keyspaces.hpp"
#include "daemon/protocol/links.hpp"
#include "daemon/protocol/log_shipping.hpp"
#include "daemon/protocol/members.hpp"
#include "daemon/protocol/metrics.hpp"
#include "wire/byte_buffer.hpp"
#include "wire/codec_error.hpp"
#include "wire/request_error.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

/// The client protocol, on the client port and the admin socket. Request frames flow one way and reply frames the
/// other. Each request has an id, which its reply repeats. Replies may come in any order.
///
/// Decoded texts are views of their frame. The encoders write directly into the outgoing buffer. Except for
/// transactions, lists and status, no call allocates once the buffer has its size.
namespace quorumd::client {

using wire::byte_buffer;
using wire::codec_errc;
using wire::decoded;
using wire::request_errc;

inline constexpr std::uint16_t client_version_min = 1;
inline constexpr std::uint16_t client_version_max = 1;

/// Maximum size of a request frame under the usual limits, with room for the encoding.
inline constexpr std::size_t client_request_frame_max = kv::request_bytes_max + std::size_t{128} * 1024;
/// A frame between client_request_frame_max and this size is skipped and refused as `too_large`. A larger one ends the
/// connection.
inline constexpr std::size_t client_request_skip_max = std::size_t{64} * 1024 * 1024;
/// Maximum size of a reply frame. Replies are never truncated here: the store limits its answers (kv::reply_bytes_max,
/// or one item), and each operation of a transaction adds less than 64 bytes. A larger reply is a broken invariant.
inline constexpr std::size_t client_reply_frame_max = std::size_t{24} * 1024 * 1024; // an event has two values

/// The optional first message of a connection. The client names its protocol versions. The server answers with the
/// highest common one, or with an error.
struct client_hello {
  std::uint16_t version_min = client_version_min;
  std::uint16_t version_max = client_version_max;
  std::string_view software;
  bool bulk = false;        ///< let the requests of other clients go first
  std::string_view token{}; ///< from a log-in: the caller of all later requests; empty: the caller stays

  static constexpr const char* wire_name = "hello";
};

void fields(auto& f, is<client_hello> auto& m) {
  f("versionMin", m.version_min);
  f("versionMax", m.version_max);
  f("software", m.software);
  f("bulk", m.bulk);
  f("token", m.token);
}

/// A linearizable read, or a read of this node's own state.
struct range_read {
  kv::range_request request;
  bool serializable = false;
  /// Allows a read of this node's own state if that includes everything acknowledged until max_age before the request.
  /// If the node cannot know that, the read is linearizable. 0: always linearizable.
  std::chrono::milliseconds max_age{0};
  /// How long the answering node keeps the answer's revision readable for further requests with `keep`, even if it is
  /// compacted meanwhile. For reads in pages. 0: not at all.
  std::chrono::milliseconds keep{0};
  /// See kv::paging::after. It is sent only together with the request's next_changes.
  std::string_view after{};
};

/// Asks for the status of every member, or of this node alone.
struct status_request {
  bool all = false;

  static constexpr const char* wire_name = "status";
  [[nodiscard]] static request_rules rules() { return {.right = kv::action::see_cluster, .bytes_per_member = 2048}; }
};

void fields(auto& f, is<status_request> auto& m) {
  f("status", m.all);
}

/// Asks whether this node can serve a linearizable read.
struct health_request {
  static constexpr const char* wire_name = "health";
};

void fields(auto&, is<health_request> auto&) {}

/// Asks for this node's measurements.
struct metrics_request {
  static constexpr const char* wire_name = "metrics";
};

void fields(auto&, is<metrics_request> auto&) {}

enum class profile_kind : std::uint8_t { cpu = 0, heap = 1 };

/// Asks this node to record a profile of this length and to return it. Only on the admin socket. One profile at a time.
/// It is cancelled if its connection ends.
struct profile_request {
  profile_kind kind = profile_kind::cpu;
  std::chrono::seconds length{0};

  static constexpr const char* wire_name = "profile";
};

void fields(auto& f, is<profile_request> auto& m) {
  f("kind", m.kind, up_to{profile_kind::heap});
  f("seconds", m.length);
}

/// Opens a snapshot for copying, or asks for a piece of an open one. Without a handle: opens one that includes
/// everything that the node has applied by now, or at least up to the index `at_least`. If there is none yet, the node
/// takes one, and the client asks again.
struct snapshot_request {
  std::uint64_t handle = 0;
  std::uint64_t offset = 0;
  log_index at_least;
  /// Which group's snapshot; a cluster with one group ignores it. A further group first asks a majority, unless
  /// `stale`.
  group_id group{};
  bool stale = false;
  bool for_archive = false; ///< the copy is no backup until the archiver reports it as stored
  bool abandons = false;    ///< the handle's client has left; stays inside the member

  static constexpr const char* wire_name = "snapshot";
  [[nodiscard]] static request_rules rules() { return {.right = kv::action::copy_state}; }
};

void fields(auto& f, is<snapshot_request> auto& m) {
  f("handle", m.handle);
  f("offset", m.offset);
  f("atLeast", m.at_least);
  f("group", m.group);
  f("stale", m.stale);
  f("forArchive", m.for_archive);
}

/// Asks for all changes of keys from a place in history on, in order. The answer comes as soon as there are changes, or
/// after `wait`. It says where to continue, on any member. So a client that asks again and again sees each change once.
struct watch_request {
  std::string_view key;
  std::string_view range_end;
  kv::change_place start; ///< revision 0: the answer comes at once, and says where future changes begin
  bool no_put = false;
  bool no_delete = false;
  bool prev_kv = false;
  std::chrono::milliseconds wait{0};
};

enum class password_use : std::uint8_t { log_in = 0, add_user = 1, set_password = 2 };

/// A request with a password in clear, which the node hashes or compares. A log-in is answered with a token.
struct password_request {
  password_use what = password_use::log_in;
  std::string_view name;
  std::string_view password;

  static constexpr const char* wire_name = "password";
};

void fields(auto& f, is<password_request> auto& m) {
  f("what", m.what, up_to{password_use::set_password});
  f("name", m.name);
  f("password", m.password);
}

/// Asks which clients of the answering node watch a key. The answer names other clients and their ranges.
struct watchers_request {
  std::string key;

  static constexpr const char* wire_name = "watchers";
  [[nodiscard]] request_rules rules() const { return {.right = kv::action::inspect, .bytes = key.size() + 512}; }
};

void fields(auto& f, is<watchers_request> auto& m) {
  f("watchers", m.key);
}

/// A question that the answering node passes on to a member, over their stream. Only on the admin socket, whose users
/// may be unable to use the other members' client ports.
struct member_question {
  node_id member;
  std::variant<metrics_request, watchers_request, links_request, clients_request> what;

  static constexpr const char* wire_name = "askMember";
  [[nodiscard]] request_rules rules() const {
    const auto* const clients = std::get_if<clients_request>(&what);
    const auto* const watchers = std::get_if<watchers_request>(&what);
    return {.right = clients != nullptr ? clients->rules().right : kv::action::inspect,
            .bytes = wire::relayed_bytes_max + (watchers != nullptr ? watchers->key.size() : 0)};
  }
};

void fields(auto& f, is<member_question> auto& m) {
  f("member", m.member);
  f.one_of(m.what);
}

/// The time limits of a request.
struct request_limits {
  request_limits() = default;
  /// Implicit, because most requests only have a deadline.
  template <class Rep, class Period>
  request_limits(std::chrono::duration<Rep, Period> until_deadline, // NOLINT(google-explicit-constructor)
                 std::chrono::milliseconds wait = std::chrono::milliseconds(0))
      : remaining(until_deadline)
      , leader_wait(wait) {}

  std::chrono::milliseconds remaining{0}; ///< time until the deadline when the client sent the request
  /// How long the request may wait for a leader with a quorum. After that it is refused as `no_quorum`, so that the
  /// client can ask another member. 0: until the deadline.
  std::chrono::milliseconds leader_wait{0};
};

using request_variant =
    std::variant<client_hello, kv::command, range_read, status_request, health_request, metrics_request,
                 profile_request, members_request, member_change, leader_transfer, join_request, snapshot_request,
                 watch_request, password_request, watchers_request, invitation_request, member_question, links_request,
                 charter_request, keyspace_request, site_report, log_request, clients_request, receipt_request>;
using request_body = out_of_line<request_variant>;

struct client_request {
  std::uint64_t id = 0;
  request_limits limits;
  kv::session_call call; ///< set if the body is a session's command
  request_body body;
};

struct hello_reply {
  std::uint16_t version = 0;
  std::string_view software;
  std::string_view node_name;
  std::string_view cluster_name;
  cluster_id cluster{};
  boot_id boot{}; ///< changes with each start of the server
  bool hotstuff = false;
  bool lacks_quorum = false; ///< only with `hotstuff`

  static constexpr const char* wire_name = "hello";
};

void fields(auto& f, is<hello_reply> auto& m) {
  f("version", m.version);
  f("software", m.software);
  f("nodeName", m.node_name);
  f("clusterName", m.cluster_name);
  f("cluster", m.cluster);
  f("boot", m.boot);
  f("hotstuff", m.hotstuff);
  f("lacksQuorum", m.lacks_quorum);
}

struct status_reply {
  std::vector<status_row> rows;

  static constexpr const char* wire_name = "status";
};

void fields(auto& f, is<status_reply> auto& m) {
  f("status", m.rows, at_most(1024)); // above the number of members of any cluster
}

struct health_reply {
  bool serving = false;
  std::string_view reason;   ///< why it does not serve
  std::uint64_t unix_ms = 0; ///< the cluster's calendar has reached this time; 0: unknown
  std::uint64_t boot_ms = 0; ///< coro::clock::boot_us() at the server, in milliseconds

  static constexpr const char* wire_name = "health";
};

void fields(auto& f, is<health_reply> auto& m) {
  f("serving", m.serving);
  f("reason", m.reason);
  f("unixMs", m.unix_ms);
  f("bootMs", m.boot_ms);
}

struct profile_reply {
  std::string_view note; ///< describes the profile
  std::string_view bytes;

  static constexpr const char* wire_name = "profile";
};

void fields(auto& f, is<profile_reply> auto& m) {
  f("note", m.note);
  f("bytes", m.bytes);
}
/// Maximum size of a profile. A longer one is an error.
inline constexpr std::size_t profile_bytes_max = std::size_t{3} * 1024 * 1024;

/// Maximum bytes of a snapshot in the own format in one reply.
inline constexpr std::size_t snapshot_piece_max = std::size_t{1} * 1024 * 1024;
/// A piece in etcd's format ends with whole pages, which may hold two of the largest values.
inline constexpr std::size_t etcd_snapshot_piece_max = 2 * (snapshot_piece_max + kv::widest_limits.bytes);
struct snapshot_reply {
  std::uint64_t handle = 0; ///< 0: there is no snapshot yet
  log_index index;          ///< the last entry that the snapshot includes, or will include
  std::uint64_t total = 0;  ///< size of the file in bytes
  std::string_view bytes;   ///< bytes from the requested offset on; empty at the end, or if none were requested
  std::string_view note;    ///< without a handle: why the last snapshot failed; empty if one is being taken
  std::uint16_t groups = 0; ///< their number, in the answer of a further group; otherwise 0

  static constexpr const char* wire_name = "snapshot";
};

void fields(auto& f, is<snapshot_reply> auto& m) {
  f("handle", m.handle);
  f("index", m.index);
  f("total", m.total);
  f("bytes", m.bytes);
  f("note", m.note);
  f("groups", m.groups);
}

struct watch_reply {
  kv::change_place next; ///< the answers so far include everything before it
  std::vector<kv::event> events;
  kv::timeline_id timeline{}; ///< it names the store's current revision
};

/// How many clients of a range a reply names.
inline constexpr std::size_t watchers_named_max = 32;
struct watchers_reply {
  std::vector<kv::watched_range> ranges; ///< those that contain the key
  bool more = false;                     ///< some ranges are left out

  static constexpr const char* wire_name = "watchers";
};

void fields(auto& f, is<kv::watched_range> auto& m) {
  f("key", m.key);
  f("rangeEnd", m.range_end, size_rule().or_null());
  f("watches", m.watches);
  f("clients", m.clients, at_most(watchers_named_max).or_null());
}

void fields(auto& f, is<watchers_reply> auto& m) {
  constexpr std::size_t range_bytes_min = 32;
  const bool is_cut =
      f("ranges", m.ranges, cut_to(kv::reply_bytes_max / range_bytes_min).within_bytes(kv::reply_bytes_max, 1));
  f("more", m.more, or_if{is_cut});
}

void fields(auto& f, is<kv::folder_usage> auto& m) {
  f("prefix", m.prefix);
  f("keys", m.keys);
  f("bytes", m.bytes);
  f("versions", m.versions);
  f("historyBytes", m.history_bytes);
  f("savedBytes", m.saved_bytes, clamped{-kv::saved_bytes_max, kv::saved_bytes_max});
}

struct client_error {
  request_errc code = request_errc::internal;
  std::string_view text;   ///< for people; advice_for(detail) continues it
  std::string_view leader; ///< not_leader: the leader's client address, host:port; empty if unknown
  kv::error store;         ///< for the code `store`: the store's error
  error_detail detail = error_detail::none;
};

using reply_variant =
    std::variant<client_error, hello_reply, kv::reply, kv::range_reply, status_reply, health_reply, metrics_reply,
                 profile_reply, members_reply, snapshot_reply, watch_reply, watchers_reply, invitation_reply,
                 links_reply, charter_reply, keyspaces_reply, log_reply, clients_reply, receipt_reply>;
using reply_body = out_of_line<reply_variant>;

struct client_reply {
  std::uint64_t id = 0;
  reply_body body;
};

/// A request or reply with a table of fields (fields.hpp).
template <class T>
concept tabled_message = requires { T::wire_name; };

namespace detail {

template <class... Bodies>
std::variant<const Bodies*...> pointer_to_one_of(const std::variant<Bodies...>&);

// The tables are compiled only into these two functions.
void encode_tabled(byte_buffer& out, std::uint64_t id, request_limits limits,
                   decltype(pointer_to_one_of(request_body())) body);
void encode_tabled(byte_buffer& out, std::uint64_t id, decltype(pointer_to_one_of(reply_body())) body);

} // namespace detail

// Each encode_request() appends one frame. Commands and ranges must be valid according to validate(), and nested at
// most txn_depth_max deep.
void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const kv::command& c,
                    const kv::session_call& call = {});
void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const range_read& r);
void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const watch_request& w);
void encode_request(byte_buffer& out, std::uint64_t id, request_limits limits, const tabled_message auto& body) {
  detail::encode_tabled(out, id, limits, &body);
}
void encode_request(byte_buffer& out, const client_request& r);

/// Decodes the content of a request frame (frame.hpp). The views are valid as long as the frame's bytes. Does not
/// validate keys, operations and options; kv::validate() does.
[[nodiscard]] decoded<client_request> decode_request(std::span<const std::byte> frame);
/// The id of a request that decode_request refused, if it can be read. For the error reply.
[[nodiscard]] std::optional<std::uint64_t> request_id(std::span<const std::byte> frame);
/// The id from the first bytes of a request that is too large to be read completely.
[[nodiscard]] std::optional<std::uint64_t> request_id_at_front(std::span<const std::byte> front);

// Each encode_reply() appends one frame.
void encode_reply(byte_buffer& out, std::uint64_t id, const client_error& e);
void encode_reply(byte_buffer& out, std::uint64_t id, const tabled_message auto& body) {
  detail::encode_tabled(out, id, &body);
}
/// The reply has views of the store: call this before the store's next mutation. An error becomes a client_error with
/// the code `store`.
void encode_reply(byte_buffer& out, std::uint64_t id, const kv::result<kv::reply>& r);
void encode_reply(byte_buffer& out, std::uint64_t id, const kv::result<kv::range_reply>& r);
/// The events are views of the store, as above.
void encode_reply(byte_buffer& out, std::uint64_t id, kv::change_place next, std::span<const kv::event> events,
                  kv::timeline_id timeline = {});
void encode_reply(byte_buffer& out, std::uint64_t id, const watch_reply& w);
/// Encodes the output of encode_result() (command_codec.hpp), from here or from another node. Returns an error if it is
/// invalid.
[[nodiscard]] decoded<void> encode_reply(byte_buffer& out, std::uint64_t id, std::span<const std::byte> encoded_result);

/// Decodes a reply. The views are valid as long as the frame's bytes.
[[nodiscard]] decoded<client_reply> decode_reply(std::span<const std::byte> frame);

} // namespace quorumd::client

extern template class quorumd::out_of_line<quorumd::client::request_variant>;
extern template class quorumd::out_of_line<quorumd::client::reply_variant>;
