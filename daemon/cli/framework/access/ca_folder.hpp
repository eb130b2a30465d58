#pragma once

#include "daemon/cli/framework/terminal/command_error.hpp"
#include "wire/tls/authority.hpp"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::cli {

/// A folder with ca.crt, ca.key, and the certificates that this CA issued.
class ca_folder {
 public:
  static constexpr std::uint64_t authority_days = 3650;
  static constexpr std::uint64_t certificate_days = 365;

  /// Existing files are replaced only with `force`.
  explicit ca_folder(std::string path, bool force = false)
      : path_(std::move(path))
      , force_(force) {}

  [[nodiscard]] std::string file(const std::string& name) const { return path_ + "/" + name; }
  /// Makes the folder and a new CA in it.
  [[nodiscard]] result<void> create(const std::string& name, std::uint64_t days = authority_days) const;
  [[nodiscard]] result<tls::identity> authority() const;
  /// Makes a certificate for the name and the hosts. It writes nothing.
  [[nodiscard]] result<tls::identity> issue(const std::string& name, const std::vector<std::string>& hosts,
                                            std::uint64_t days = certificate_days) const;
  /// Makes a certificate that can be no member's. It writes nothing.
  [[nodiscard]] result<tls::identity> issue_for_user(const std::string& name, std::uint64_t days) const;
  /// Writes NAME.crt, and NAME.key unless the key is empty.
  [[nodiscard]] result<void> write(const std::string& name, const tls::identity& made) const;
  /// The file of the certificate with this name, or the name itself if it is a path. Fails if several have the name.
  [[nodiscard]] result<std::string> find(const std::string& name) const;
  /// Replaces the certificate in that file by one with new dates. The folder `renewed` keeps both, for revoke().
  [[nodiscard]] result<void> renew(const std::string& path, std::uint64_t days) const;
  /// Fails if the certificate in that file is revoked, or from another CA.
  [[nodiscard]] result<void> check(const std::string& path) const;
  /// Adds the certificate in that file to ca.crl, and those that renew() made for the same key.
  [[nodiscard]] result<void> revoke(const std::string& path, std::uint64_t days) const;

 private:
  [[nodiscard]] result<tls::identity> sign(const tls::subject& s) const;
  /// The certificate in that file, and the same with new dates.
  [[nodiscard]] result<std::pair<std::string, std::string>> renewed(const std::string& path, std::uint64_t days) const;
  /// Empty if nothing was revoked yet.
  [[nodiscard]] result<std::string> revocation_list() const;
  [[nodiscard]] result<void> keep_copy(const std::string& certificate) const;

  std::string path_;
  bool force_;
};

} // namespace quorumd::cli
