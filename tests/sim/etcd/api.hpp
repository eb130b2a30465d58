#pragma once

#include "daemon/kv/command.hpp"
#include "daemon/kv/result.hpp"
#include "tests/sim/checkers/change_history.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::sim::etcd {

/// A call of etcd's API, with its names in gRPC and in JSON.
struct method {
  std::string_view path; ///< in gRPC
  std::string_view json; ///< in HTTP/1.1
  std::string_view request;
  std::string_view response;
  bool goes_on = false; ///< both ends may send several messages
};
extern const method range_call;
extern const method watch_call;

/// A call with its message in protobuf's encoding, for any protocol.
struct request {
  const method* of = nullptr;
  std::string message;
  std::string token{};
  bool is_unread = false; ///< in gRPC, the client never opens this call's window again
};

/// The result of a call as a gRPC code. Lower codes report errors of the request.
struct ending {
  static constexpr std::uint32_t unknown = 2;
  static constexpr std::uint32_t exhausted = 8;
  static constexpr std::uint32_t out_of_range = 11;
  static constexpr std::uint32_t unimplemented = 12; ///< codes from here on report errors of the node
  static constexpr std::uint32_t unavailable = 14;

  std::uint32_t code = 0; ///< 0: success
  std::string text;

  [[nodiscard]] bool says(std::string_view what) const { return text.contains(what); }
};

// Requests and answers of a run's clients. The views are valid during the call. A function returns false if the answer
// is invalid.
[[nodiscard]] request request_of(const kv::command& c);
[[nodiscard]] request request_of(const kv::range_request& r, bool serializable);
[[nodiscard]] bool read_reply(const request& to, std::string_view message,
                              const std::function<void(const kv::reply&)>& take);
[[nodiscard]] bool read_range(std::string_view message, const std::function<void(const kv::range_reply&)>& take);

/// A request for a watch.
struct watch_request {
  std::int64_t id = 0;
  std::string key;
  std::string end;
  std::uint64_t from = 0;
  bool no_put = false;
  bool no_delete = false;
  bool prev_kv = false;
  bool fragment = false;
};
[[nodiscard]] std::string message_of(const watch_request& w);

/// One message of a stream of watches.
struct watch_response {
  std::uint64_t revision = 0;
  std::int64_t id = 0;
  bool created = false;
  bool canceled = false;
  std::uint64_t compact_revision = 0;
  std::string reason;
  bool fragment = false;
  std::vector<seen_change> events;
};
[[nodiscard]] std::optional<watch_response> read_watch(std::string_view message);

/// The version of a key in a list, as a change.
[[nodiscard]] seen_change change_of(const kv::key_value_view& v);

} // namespace quorumd::sim::etcd
