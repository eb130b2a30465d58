#include "daemon/cli/keyspaces/keyspace_options.hpp"

#include "config/values.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"

#include <algorithm>
#include <format>
#include <utility>

namespace quorumd::cli {

result<client::keyspace_settings> with_keyspace_options(client::keyspace_settings s, const invocation& in) {
  const std::string command = std::format("keyspace {}: ", in.argument(0));
  if (in.has("open") && in.has("closed")) return usage(command + "use either --open or --closed");
  s.open = in.has("open") || (s.open && !in.has("closed"));
  for (const std::string& name : in.all("remove-certificate"))
    if (std::erase(s.certificates, name) == 0)
      return usage(std::format("{}the keyspace does not list the certificate {}", command, shown(name)));
  for (const std::string& name : in.all("certificate"))
    if (std::ranges::count(s.certificates, name) == 0) s.certificates.push_back(name);
  s.connections_max = in.count("connections", s.connections_max);
  for (const auto& [option, bytes] :
       {std::pair("quota", &s.quota_bytes), std::pair("watches-bytes", &s.watches_bytes_max),
        std::pair("queues-bytes", &s.queues_bytes_max)}) {
    if (!in.has(option)) continue;
    const std::string text = in.text(option);
    const auto size = config::parse_size(text);
    if (!size) {
      const std::string why = config::size_hint(text);
      return usage(std::format("{}--{} expects a size such as 64MiB and got {}{}", command, option, shown(text),
                               why.empty() ? "" : ": " + why));
    }
    *bytes = *size;
  }
  if (const auto flaw = client::objection_to(s)) return usage(command + flaw->message());
  return s;
}

std::uint64_t quota_for_backup(std::uint64_t stored_bytes) {
  constexpr std::uint64_t mib = std::uint64_t{1024} * 1024;
  return std::max(client::keyspace_settings().quota_bytes, (2 * stored_bytes + mib - 1) / mib * mib);
}

} // namespace quorumd::cli
