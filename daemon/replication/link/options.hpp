#pragma once

#include "coro/entropy.hpp"
#include "coro/loop.hpp"
#include "coro/net.hpp"
#include "daemon/client/client.hpp"

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

namespace quorumd::link {

/// The way to one cluster.
struct way {
  coro::network* network = nullptr;
  std::vector<client::client_endpoint> endpoints;
  std::uint64_t certificates = 0; ///< counts their changes, because an open connection keeps the old ones
  std::string fault = {};         ///< unless it is empty, nothing is dialed, and this says why

  friend bool operator==(const way&, const way&) = default;
};

/// The settings that all prefixes of a site share.
struct line_options {
  way centre;
  way own;
  std::chrono::milliseconds check_every{5000}; ///< all other times of a link are multiples of it
  /// Bounds of one transaction. These fit a target with the usual limits. A link learns lower ones from refusals.
  std::size_t changes_max = 3969;
  std::size_t bytes_max = std::size_t{1024} * 1024;

  friend bool operator==(const line_options&, const line_options&) = default;
};

struct options {
  line_options line;
  std::vector<std::string> reads;         ///< prefixes whose home is the centre
  std::vector<std::string> writes;        ///< prefixes whose home is this site
  std::uint64_t certificate_expiry_s = 0; ///< see client::site_row
};

/// Called on the loop of the links.
class observer {
 public:
  virtual ~observer() = default;
  /// Also called once if a link that is cut off does not get going, or is then refused.
  virtual void mode_changed(const std::string& prefix, client::link_mode now, const std::string& why) = 0;
};

struct seams {
  coro::loop& loop;
  coro::entropy& entropy;
  link::observer& observer;
};

} // namespace quorumd::link
