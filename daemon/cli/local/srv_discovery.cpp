#include "daemon/cli/local/srv_discovery.hpp"

#include "config/values.hpp"

#include <absl/strings/ascii.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <arpa/nameser.h>
#include <netdb.h>
#include <resolv.h>

#include <algorithm>
#include <array>
#include <format>
#include <set>
#include <vector>

namespace quorumd::cli {
namespace {

/// Adds the targets of the name's SRV records. A name without records adds none.
result<void> add_targets(const std::string& name, bool tls, std::vector<config::url>& to) {
  const auto failed = [&](const std::string& why) { return usage(std::format("--discovery-srv: {}: {}", name, why)); };
  std::vector<unsigned char> answer(NS_MAXMSG);
  const int bytes = ::res_search(name.c_str(), ns_c_in, ns_t_srv, answer.data(), NS_MAXMSG);
  if (bytes < 0 && (h_errno == HOST_NOT_FOUND || h_errno == NO_DATA)) return {};
  if (bytes < 0) return failed(std::format("the look-up failed: {}", ::hstrerror(h_errno)));
  ns_msg message;
  if (::ns_initparse(answer.data(), std::min(bytes, NS_MAXMSG), &message) != 0)
    return failed("the answer is malformed");
  for (int i = 0; i < ns_msg_count(message, ns_s_an); ++i) {
    constexpr int port_at = 4; // after the priority and the weight
    constexpr int target_at = 6;
    ns_rr record;
    std::array<char, NS_MAXDNAME> target{};
    if (::ns_parserr(&message, ns_s_an, i, &record) != 0) return failed("the answer is malformed");
    if (ns_rr_type(record) != ns_t_srv) continue;
    const unsigned char* const data = ns_rr_rdata(record);
    if (ns_rr_rdlen(record) <= target_at ||
        ::dn_expand(ns_msg_base(message), ns_msg_end(message), data + target_at, target.data(), NS_MAXDNAME) < 0)
      return failed("the answer is malformed");
    const auto at =
        config::parse_address(std::format("{}:{}", absl::AsciiStrToLower(target.data()), ::ns_get16(data + port_at)));
    if (!at) return failed(at.error().what);
    to.push_back({*at, tls});
  }
  return {};
}

std::set<boost::asio::ip::address> addresses_of(const std::string& host) {
  boost::asio::io_context blocking;
  boost::system::error_code unknown;
  std::set<boost::asio::ip::address> all;
  for (const auto& found : boost::asio::ip::tcp::resolver(blocking).resolve(host, "", unknown))
    all.insert(found.endpoint().address());
  return all;
}

bool is_same_place(const config::url& a, const config::url& b) {
  if (a.tls != b.tls || a.at.port != b.at.port) return false;
  if (a.at.host == b.at.host) return true;
  const auto others = addresses_of(b.at.host);
  return std::ranges::any_of(addresses_of(a.at.host), [&](const auto& one) { return others.contains(one); });
}

} // namespace

result<void> discover_members(config::etcd_flags& flags) {
  const std::string suffix = (flags.has("discovery-srv-name") ? "-" + flags.text("discovery-srv-name") : "") +
                             "._tcp." + flags.text("discovery-srv");
  std::vector<config::url> targets;
  if (auto found = add_targets("_etcd-server-ssl" + suffix, true, targets); !found) return found;
  if (auto found = add_targets("_etcd-server" + suffix, false, targets); !found) return found;
  if (targets.empty())
    return usage(
        std::format("--discovery-srv: neither _etcd-server-ssl{} nor _etcd-server{} has SRV records", suffix, suffix));

  const std::string advertised = flags.text("initial-advertise-peer-urls", "http://localhost:2380");
  std::string members;
  std::set<std::string> own;
  for (const config::url& target : targets) {
    members += std::format("{}{}={}", members.empty() ? "" : ",", target.at.text(), target.text());
    for (const std::string_view text : config::parts_of(advertised, ','))
      if (const auto mine = config::parse_url(text); mine && is_same_place(*mine, target)) own.insert(target.text());
  }
  if (own.size() != 1)
    return usage(
        std::format("--discovery-srv: expected one SRV record for --initial-advertise-peer-urls {}, found {} among {}",
                    advertised, own.size(), members));
  flags.values["initial-cluster"] = members;
  flags.values["initial-advertise-peer-urls"] = *own.begin();
  return {};
}

} // namespace quorumd::cli
