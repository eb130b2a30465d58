#pragma once

#include "consensus/types/ids.hpp"
#include "wire/inbound_window.hpp"
#include "wire/peer_message.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace quorumd::node {

/// An event of the stream to another member, in order with its messages.
struct peer_event {
  enum class kind : std::uint8_t { up, down, full, room, messages, removed };
  node_id from;
  kind what = kind::messages;
  quorumd::incarnation incarnation;                  ///< `up`
  boot_id boot;                                      ///< `up`
  std::uint16_t version = 0;                         ///< `up`: wire::peer_info::version
  log_index members_index;                           ///< `up`, `removed`: the last change that the member knows
  std::string name;                                  ///< `up`
  std::string client_address;                        ///< `up`
  std::string client_urls{};                         ///< `up`
  std::vector<wire::peer_message> messages;          ///< `messages`
  wire::inbound_hold hold;                           ///< until they are taken
  std::shared_ptr<wire::inbound_hold> shared_hold{}; ///< the same, if several groups got messages of one batch
};

} // namespace quorumd::node
