#include "daemon/cli/framework/access/ca_folder.hpp"

#include "config/exit_codes.hpp"
#include "consensus/types/hex.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "wire/tls/pem.hpp"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <format>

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

result<std::string> text_of_file(const std::string& path) {
  std::string text;
  if (const auto read = file_outcome(tls::read_file(path, text)); read.has_error()) return read.error();
  return text;
}

result<tls::certificate_facts> first_in(const std::string& path) {
  const auto all = tls::describe_file(path);
  if (!all) return file_outcome(all.error().what()).error();
  return all->front();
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
  if (!wrong.empty())
    return file_outcome(std::format("{}. 'quorumd cert ca' makes a CA; --dir says where it is", wrong)).error();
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
  if (name == "ca" || name.contains('/') || name.starts_with('.') || name.empty())
    return usage(std::format("{} cannot be the name of a file: choose another one", shown(name)));
  const auto ca = authority();
  if (ca.has_error()) return ca.error();
  auto made = tls::issue(*ca, s);
  if (!made) return usage(made.error().what());
  return *std::move(made);
}

result<void> ca_folder::write(const std::string& name, const tls::identity& made) const {
  for (const std::string& path : {file(name + ".crt"), file(name + ".key")})
    if (!force_ && ::access(path.c_str(), F_OK) == 0)
      return file_outcome(std::format("{} exists: --force replaces it{}", path,
                                      name == "ca" ? ", and then no certificate of the old CA counts any more" : ""));
  std::string wrong = made.key.empty() ? "" : tls::write_file(file(name + ".key"), made.key, true);
  if (wrong.empty()) wrong = tls::write_file(file(name + ".crt"), made.certificate, false);
  return file_outcome(wrong);
}

result<std::string> ca_folder::find(const std::string& name) const {
  if (name.contains('/') || name.ends_with(".crt") || name.ends_with(".pem")) {
    const std::string path =
        ::access(name.c_str(), F_OK) != 0 && ::access(file(name).c_str(), F_OK) == 0 ? file(name) : name;
    std::error_code unread; // shows when the file is read
    return std::filesystem::is_symlink(path, unread) ? std::filesystem::weakly_canonical(path, unread).string() : path;
  }
  const std::string path = file(name + ".crt");
  const auto first = first_in(path);
  if (first.has_error()) return first.error();
  // Each invitation leaves a certificate with another key, and only the member knows which one it has.
  const auto second = first_in(file(name + "-2.crt"));
  if (second.has_error() || second->subject != first->subject) return path;
  return usage(std::format("{} has several certificates here, such as {}.crt and {}-2.crt. Name the file that it uses. "
                           "An invited member has it in its data directory, as tls-member.crt",
                           shown(name), name, name));
}

result<std::string> ca_folder::revocation_list() const {
  return ::access(file("ca.crl").c_str(), F_OK) == 0 ? text_of_file(file("ca.crl")) : std::string();
}

result<void> ca_folder::keep_copy(const std::string& certificate) const {
  const std::string name = hex64(std::hash<std::string>()(certificate));
  std::error_code ignored; // an error shows when the file is written
  std::filesystem::create_directories(file("renewed"), ignored);
  return file_outcome(tls::write_file(file("renewed/" + name + ".crt"), certificate, false));
}

result<std::pair<std::string, std::string>> ca_folder::renewed(const std::string& path, std::uint64_t days) const {
  const auto ca = authority();
  if (ca.has_error()) return ca.error();
  const auto old = text_of_file(path);
  const auto revoked = revocation_list();
  if (old.has_error() || revoked.has_error()) return (old.has_error() ? old : revoked).error();
  if (old->find("-----BEGIN") != old->rfind("-----BEGIN"))
    return file_outcome(
               std::format("{} has more than one certificate, or a key too. Put the certificate into a file of its own",
                           path))
        .error();
  const auto made = tls::renew(*ca, *old, *revoked, validity_of(days));
  if (!made) return file_outcome(std::format("{}: {}", path, made.error().what())).error();
  return std::pair(*old, *made);
}

result<void> ca_folder::check(const std::string& path) const {
  const auto both = renewed(path, 1);
  return both ? result<void>() : both.error();
}

result<void> ca_folder::renew(const std::string& path, std::uint64_t days) const {
  const auto both = renewed(path, days);
  if (both.has_error()) return both.error();
  for (const std::string& one : {both->first, both->second})
    if (auto kept = keep_copy(one); kept.has_error()) return kept;
  return file_outcome(tls::write_file(path, both->second, false));
}

result<void> ca_folder::revoke(const std::string& path, std::uint64_t days) const {
  const auto ca = authority();
  if (ca.has_error()) return ca.error();
  auto list = revocation_list();
  if (list.has_error()) return list.error();
  const auto named = first_in(path);
  if (named.has_error()) return named.error();
  const auto own = first_in(file("ca.crt"));
  if (own.has_error()) return own.error();
  if (named->key_fingerprint == own->key_fingerprint)
    return usage(
        std::format("{} is the CA's own certificate, and revoking it would shut out every member and user. Name a "
                    "certificate that the CA has issued, or rotate the CA: see docs/operating/security.md",
                    path));
  std::vector<std::string> paths{path};
  std::error_code unread;
  for (const auto& entry : std::filesystem::directory_iterator(file("renewed"), unread)) {
    if (entry.path().extension() != ".crt") continue;
    const auto facts = first_in(entry.path());
    if (facts.has_error()) return facts.error();
    if (facts->key_fingerprint == named->key_fingerprint) paths.push_back(entry.path());
  }
  if (unread && unread != std::errc::no_such_file_or_directory)
    return file_outcome(std::format("{}: {}", file("renewed"), unread.message()));
  for (const std::string& one : paths) {
    const auto certificate = text_of_file(one);
    if (certificate.has_error()) return certificate.error();
    auto longer = tls::revoke(*ca, *certificate, *list, validity_of(days));
    if (!longer) return file_outcome(std::format("{}: {}", one, longer.error().what()));
    *list = std::move(*longer);
  }
  return file_outcome(tls::write_file(file("ca.crl"), *list, false));
}

} // namespace quorumd::cli
