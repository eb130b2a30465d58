#pragma once

#include "daemon/protocol/fields.hpp"
#include "wire/peer_message.hpp"
#include <cstdint>
#include <string>
#include <vector>

namespace quorumd::client {

/// A reply with this many rows still fits into a message between members.
inline constexpr std::size_t client_rows_max = 384;
/// A row keeps this many bytes of a user or a user agent.
inline constexpr std::size_t client_text_max = 128;

enum class clients_action : std::uint8_t {
  list = 0,    ///< the connections with higher ids
  busiest = 1, ///< estimates for the last seconds, which include closed connections
  close = 2,   ///< answered with the connection's row, if this member has it
};

/// Asks a member about its clients.
struct clients_request {
  clients_action action = clients_action::list;
  std::uint64_t id = 0;

  static constexpr const char* wire_name = "clients";
  [[nodiscard]] request_rules rules() const {
    return {.right = action == clients_action::close ? kv::action::maintain : kv::action::inspect,
            .bytes = wire::relayed_bytes_max};
  }
};

void fields(auto& f, is<clients_request> auto& m) {
  f("action", m.action, up_to{clients_action::close});
  f("id", m.id);
}

/// A connection. Its texts may have any bytes, and its rates are for a second.
struct client_row {
  std::uint64_t id = 0; ///< 0: a sum over several connections of one host
  std::string address{};
  std::string user{};
  std::string keyspace{};
  std::string agent{};
  double requests = 0;
  double received_bytes = 0;
  double sent_bytes = 0;
  std::uint64_t watches = 0;
  std::uint64_t queued_bytes = 0;
};

void fields(auto& f, is<client_row> auto& m) {
  f("id", m.id);
  f("address", m.address);
  f("user", m.user);
  f("keyspace", m.keyspace);
  f("agent", m.agent);
  f("requests", m.requests);
  f("receivedBytes", m.received_bytes);
  f("sentBytes", m.sent_bytes);
  f("watches", m.watches);
  f("queuedBytes", m.queued_bytes);
}

/// The requests for a key prefix, without those of a longer prefix that has its own row. Rates are for a second.
struct prefix_row {
  std::string keyspace;
  std::string prefix;
  double reads = 0;
  double writes = 0;
  double bytes = 0;     ///< requests and replies
  std::string client{}; ///< the address with the most requests
};

void fields(auto& f, is<prefix_row> auto& m) {
  f("keyspace", m.keyspace);
  f("prefix", m.prefix);
  f("reads", m.reads);
  f("writes", m.writes);
  f("bytes", m.bytes);
  f("client", m.client);
}

struct clients_reply {
  std::vector<client_row> clients{};
  std::vector<prefix_row> prefixes{};
  bool more = false; ///< a list continues after its last id

  static constexpr const char* wire_name = "clients";
};

void fields(auto& f, is<clients_reply> auto& m) {
  f("clients", m.clients, at_most(client_rows_max));
  f("prefixes", m.prefixes, at_most(client_rows_max));
  f("more", m.more);
}

} // namespace quorumd::client
