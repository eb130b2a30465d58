#include "daemon/cli/keys/source_options.hpp"

#include "daemon/cli/framework/terminal/terminal.hpp"

#include <cstdlib>
#include <format>
#include <utility>

namespace quorumd::cli {

result<way_to_cluster> way_to_source(const invocation& in, const char* password_variable, const char* protocol) {
  if (!in.has("from")) return usage(std::format("{}: --from URL is missing", in.command().name));
  invocation own(in.command());
  own.add_default("endpoint", in.text("from"));
  for (const std::string option : {"cacert", "cert", "key", "user", "keyspace"})
    if (in.has("from-" + option)) own.add_default(option, in.text("from-" + option));
  if (in.has("dial-timeout")) own.add_default("dial-timeout", in.text("dial-timeout"));
  return find_way(own, protocol, [password_variable](const char* name) -> const char* {
    return std::string_view(name) == "QUORUMD_PASSWORD" ? std::getenv(password_variable) : nullptr;
  });
}

mirror::side side_of(const invocation& in, const way_to_cluster& way, coro::loop& loop, coro::network& network,
                     std::string prefix) {
  const client::client_options& o = way.options;
  mirror::side s{.loop = loop,
                 .network = network,
                 .endpoints = {},
                 .tls = way.tls != nullptr,
                 .user = o.user,
                 .password = o.password,
                 .token = o.token,
                 .prefix = std::move(prefix),
                 .timeout = in.duration("timeout", default_timeout),
                 .dial_timeout = in.duration("dial-timeout", {}),
                 .tell = remark,
                 .keyspace = o.keyspace};
  for (const client::client_endpoint& e : o.endpoints) s.endpoints.push_back(e.tcp);
  return s;
}

} // namespace quorumd::cli
