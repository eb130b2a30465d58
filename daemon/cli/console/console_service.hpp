#pragma once

#include "daemon/cli/console/cluster_view.hpp"
#include "daemon/cli/console/gate.hpp"
#include "daemon/cli/console/http_server.hpp"
#include "daemon/cli/console/url_text.hpp"
#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/cli/framework/views/client_rows.hpp"

#include <string>

namespace quorumd::cli {

/// Answers the requests of the page: its files, reads of the cluster, and changes if they are allowed.
class console_service final : public http_handler {
 public:
  /// `bulk` is for searches. Its client yields to other clients of the cluster.
  console_service(command_context& s, command_context& bulk, fleet& f, const cluster_view& v, const gate& g,
                  bool may_write);

  [[nodiscard]] coro::task<http_response> answer(http_request r) override;

 private:
  coro::task<http_response> read(std::string path, url_query q);
  coro::task<http_response> read_tree(std::string prefix, std::string from);
  coro::task<http_response> search(std::string text, std::string from);
  coro::task<http_response> change(std::string path, url_query q, std::string body);
  coro::task<http_response> put(std::string key, revision seen, std::string value);
  coro::task<http_response> remove(std::string key, revision seen);
  coro::task<http_response> transfer(std::string to);

  command_context& session_;
  command_context& bulk_;
  fleet& fleet_;
  const cluster_view& view_;
  const gate& gate_;
  const bool may_write_;
  client_sight busiest_;
  bool keyspaces_refused_ = false; ///< each further question would add a refusal to the audit log
};

} // namespace quorumd::cli
