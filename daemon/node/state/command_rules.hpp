#pragma once

#include "daemon/kv/command.hpp"
#include "daemon/kv/result.hpp"
#include "wire/request_error.hpp"

#include <optional>
#include <string>
#include <variant>

namespace quorumd::node {

/// Decides about each command just before the store would apply it. An ordering without a trusted leader has such
/// rules. They must decide alike on all members.
class command_rules {
 public:
  struct refusal {
    wire::request_errc why = wire::request_errc::refused;
    std::string detail;
  };
  /// The outcome of a command that does not reach the store. Views are valid until the next command.
  using ruling = std::variant<kv::result<kv::reply>, refusal>;

  virtual ~command_rules() = default;
  /// Nothing: the store applies the command, which this call may have changed. `awaited`: a client waits here.
  [[nodiscard]] virtual std::optional<ruling> before(log_index at, kv::logged_command& c, bool awaited) = 0;
  /// The store has applied it.
  virtual void after(const kv::logged_command& c, const kv::result<kv::reply>& r) = 0;
  /// Whether a full store gives up its history before it refuses a put.
  [[nodiscard]] virtual bool compacts_when_full() const = 0;
};

} // namespace quorumd::node
