#include "daemon/cli/framework/ca_folder.hpp"

#include "config/exit_codes.hpp"
#include "daemon/cli/framework/escapes.hpp"
#include "wire/tls/pem.hpp"

#include <unistd.h>

#include <algorithm>
#include <filesystem>

namespace quorumd::cli {
namespace {

/// Success if the text is empty.
result<void> file_outcome(const std::string& wrong) {
  if (wrong.empty()) return {};
  return error(config::exit_code::configuration, wrong);
}

std::chrono::seconds validity_of(std::uint64_t days) {
  return std::chrono::hours(24) * std::min<std::uint64_t>(days, 36'500);
}

} // namespace

result<void> ca_folder::create(const std::string& name, std::uint64_t days) const {
  const auto made = tls::make_authority(name, validity_of(days));
  if (!made) return file_outcome(made.error().what());
  std::error_code ignored; // an error shows when the files are written
  std::filesystem::create_directories(path_, ignored);
  return write("ca", *made);
}

result<tls::identity> ca_folder::authority() const {
  tls::identity ca;
  std::string wrong = tls::read_file(file("ca.crt"), ca.certificate);
  if (wrong.empty()) wrong = tls::read_file(file("ca.key"), ca.key);
  if (!wrong.empty()) return file_outcome(wrong + ". 'quorumd cert ca' makes a CA; --dir says where it is").error();
  return ca;
}

result<tls::identity> ca_folder::issue(const std::string& name, const std::vector<std::string>& hosts,
                                       std::uint64_t days) const {
  tls::subject s{.common_name = name, .names = {name}, .valid = validity_of(days)};
  for (const std::string& host : hosts)
    if (std::ranges::count(s.names, host) == 0) s.names.push_back(host);
  return sign(s);
}

result<tls::identity> ca_folder::issue_for_user(const std::string& name, std::uint64_t days) const {
  return sign({.common_name = name, .names = {}, .valid = validity_of(days), .is_user = true});
}

result<tls::identity> ca_folder::sign(const tls::subject& s) const {
  const std::string& name = s.common_name;
  if (name == "ca" || name.find('/') != std::string::npos || name.starts_with('.') || name.empty())
    return usage(shown(name) + " cannot be the name of a file: choose another one");
  const auto ca = authority();
  if (ca.has_error()) return ca.error();
  auto made = tls::issue(*ca, s);
  if (!made) return usage(made.error().what());
  return *std::move(made);
}

result<void> ca_folder::write(const std::string& name, const tls::identity& made) const {
  for (const std::string& path : {file(name + ".crt"), file(name + ".key")})
    if (!force_ && ::access(path.c_str(), F_OK) == 0)
      return file_outcome(path + " exists: --force replaces it" +
                          (name == "ca" ? ", and then no certificate of the old CA counts any more" : ""));
  std::string wrong = made.key.empty() ? "" : tls::write_file(file(name + ".key"), made.key, true);
  if (wrong.empty()) wrong = tls::write_file(file(name + ".crt"), made.certificate, false);
  return file_outcome(wrong);
}

result<void> ca_folder::revoke(const std::string& path, std::uint64_t days) const {
  const auto ca = authority();
  if (ca.has_error()) return ca.error();
  std::string certificate;
  std::string before;
  std::string wrong = tls::read_file(path, certificate);
  if (wrong.empty() && ::access(file("ca.crl").c_str(), F_OK) == 0) wrong = tls::read_file(file("ca.crl"), before);
  if (!wrong.empty()) return file_outcome(wrong);
  const auto list = tls::revoke(*ca, certificate, before, validity_of(days));
  return file_outcome(list ? tls::write_file(file("ca.crl"), *list, false) : path + ": " + list.error().what());
}

} // namespace quorumd::cli
