#pragma once

#include "tests/sim/client_host.hpp"
#include "tests/sim/etcd/dialer.hpp"

#include <memory>
#include <string>
#include <string_view>

namespace quorumd::sim::etcd {

/// One connection that sends a text to a node's client port and keeps all that comes back. Used outside of the
/// dialer's loop.
class text_client {
 public:
  text_client(dialer& d, node_id to, std::string text);
  text_client(client_host& h, node_id to, std::string text);
  text_client(const text_client&) = delete;
  text_client& operator=(const text_client&) = delete;
  ~text_client();

  [[nodiscard]] const std::string& answer() const;
  [[nodiscard]] bool has(std::string_view part) const { return answer().contains(part); }

 private:
  class text_line;
  coro::loop& loop_;
  std::shared_ptr<text_line> line_;
};

/// A call of the JSON API. `path` follows /v3/, and each of the `headers` ends with its line break.
[[nodiscard]] std::string json_post(const std::string& path, const std::string& body, const std::string& headers = {});

} // namespace quorumd::sim::etcd
