#pragma once

#include "config/etcd_settings.hpp"

#include <cstdint>
#include <format>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::config {

/// Reads the values of etcd's flags, and collects the keys of a configuration file, each with the flag that it comes
/// from. So an error in the file names that flag.
class translation {
 public:
  explicit translation(const etcd_flags& f)
      : flags(f) {}

  /// Empty values are left out.
  void set(const std::string& key, const std::string& flag, const std::string& value);
  void set_list(const std::string& key, const std::string& flag, const std::vector<std::string>& items);
  void set_map(const std::string& key, const std::string& flag, const std::map<std::string, std::string>& items);
  void copy(const char* key, const char* flag) { set(key, flag, flags.text(flag)); }
  /// In etcd, 0 means the default.
  void copy_number(const char* key, const char* flag, std::uint64_t low, std::uint64_t high, const char* unit = "");

  [[nodiscard]] std::vector<std::string> list(const char* flag) const;
  [[nodiscard]] std::uint64_t number(const char* flag, std::uint64_t otherwise = 0);
  /// Reads one of Go's durations, rounded up to milliseconds.
  [[nodiscard]] std::uint64_t milliseconds_in(const char* flag, const std::string& text);
  /// The nearest value that quorumd supports.
  [[nodiscard]] std::uint64_t within(const char* flag, std::uint64_t n, std::uint64_t low, std::uint64_t high,
                                     const char* unit = "");
  [[nodiscard]] std::vector<url> urls_in(const char* flag, std::string_view text);
  /// Without the flag: localhost at that port, or with 0 none.
  [[nodiscard]] std::vector<url> urls(const char* flag, std::uint16_t default_port = 0);

  void wrong(const std::string& flag, const std::string& what) { found_.push_back({"--" + flag, 0, 0, what}); }
  void note(const std::string& flag, const std::string& what) {
    out_.notes.push_back(std::format("--{}: {}", flag, what));
  }
  void make(self_signed certificate) { out_.certificates.push_back(std::move(certificate)); }
  /// Parses the file.
  [[nodiscard]] result<translated_flags> finish(environment env, std::uint64_t container_bytes);

  const etcd_flags& flags;

 private:
  std::map<std::string, std::pair<std::string, std::string>> keys_; ///< the value in YAML, and the flag
  std::vector<mistake> found_;
  translated_flags out_;
};

/// The ports that use TLS.
struct secure_ports {
  bool peers = false;
  bool clients = false;
  bool metrics = false;
};
/// The node's name and directory, its listeners, and the members.
[[nodiscard]] secure_ports translate_addresses(translation& t, bool is_member);
/// Certificates and tokens.
void translate_security(translation& t, secure_ports tls);

} // namespace quorumd::config
