#pragma once

#include "coro/certificate.hpp"
#include "wire/tls/ed25519.hpp"

#include <boost/system/result.hpp>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

struct ssl_ctx_st;
struct x509_st;

namespace quorumd::tls {

/// How strictly this end asks the other one for a certificate.
enum class demand : std::uint8_t { off, optional, required };
/// Which name of a client's certificate is its user.
enum class user_name : std::uint8_t { common_name, alternative_name, none };

/// When a member's certificate must name the member. Unless it is `always`, the certificate may be for clients only.
enum class naming : std::uint8_t { always, unless_unnamed, never };

/// As context_options::authorities: the system's CAs, also for the certificates of clients.
inline constexpr const char* system_authorities = "<system>";

/// Names of protocols for ALPN.
inline constexpr const char* native_protocol = "quorumd";
inline constexpr const char* member_protocol = "quorumd-member";
/// A new member fetches its certificate, so a server that offers this asks for none (coro::secured::lacks_certificate).
inline constexpr const char* invitation_protocol = "quorumd-invitation";

struct context_options {
  bool server = false;
  std::string certificate;               ///< PEM file, with intermediate certificates after it; empty: none
  std::string key;                       ///< PEM file
  std::string authorities;               ///< PEM file of CAs; empty: the system's
  std::vector<std::string> revocations;  ///< files of revocation lists, PEM or DER
  demand peer_certificate = demand::off; ///< a client always verifies its server, unless this is `off`
  std::vector<std::string> allowed;      ///< one of them must be among the other end's names; none: all may connect
  user_name user = user_name::common_name;
  std::vector<std::string> protocols; ///< for ALPN, the best first; none: ALPN is not used
  std::string other_authorities{}; ///< PEM file of CAs that are not trusted here, but may have signed a revocation list
  bool only_1_3 = false;
  std::vector<std::string> ciphers{}; ///< limits those of TLS 1.2, by IANA's names
  naming member_names = naming::always;
  /// In place of files: this end shows this key, and takes any key from the other end. The caller compares it.
  std::optional<ed25519_key> own_key{};
};

/// Why files cannot be used: one sentence that names the file.
class refusal {
 public:
  refusal() = default;
  explicit refusal(std::string what)
      : what_(std::move(what)) {}
  [[nodiscard]] const std::string& what() const { return what_; }

 private:
  std::string what_;
};
[[noreturn]] void throw_exception_from_error(const refusal& e, const boost::source_location& where);
template <class T>
using loaded = boost::system::result<T, refusal>;

/// The files of one role, read and checked. It never changes; each has its own ticket keys, so nobody resumes a session
/// that an earlier context verified.
class context {
 public:
  [[nodiscard]] static loaded<std::shared_ptr<const context>> load(const context_options& o);
  context(const context&) = delete;
  context& operator=(const context&) = delete;
  ~context();

  [[nodiscard]] ssl_ctx_st* native() const { return native_; }
  [[nodiscard]] const context_options& options() const { return options_; }
  /// When this end's certificate or a CA above it expires; the epoch without one.
  [[nodiscard]] std::chrono::system_clock::time_point expires() const { return expires_; }
  /// Names the certificate that expires then: `n1.crt`, or `the CA CN=issuing in n1.crt`.
  [[nodiscard]] const std::string& expiring() const { return expiring_; }
  [[nodiscard]] bool expires_by_ca() const { return expiring_ != options_.certificate; }
  /// Problems that are no reason to refuse the files.
  [[nodiscard]] const std::vector<std::string>& warnings() const { return warnings_; }
  /// Whether one of the revocation lists names it. A list counts after its end, too: OpenSSL would then refuse
  /// everybody.
  [[nodiscard]] bool is_revoked(x509_st* certificate) const;
  /// Whether one of its names may connect.
  [[nodiscard]] bool is_allowed(x509_st* certificate) const;

 private:
  struct list; ///< a revocation list

  explicit context(const context_options& o);
  [[nodiscard]] std::string read_all();
  [[nodiscard]] std::string show_key();
  [[nodiscard]] std::string read_identity();
  [[nodiscard]] std::string read_authorities();
  [[nodiscard]] std::string read_revocations();
  [[nodiscard]] std::string limit_ciphers();
  void choose_protocols();

  const context_options options_;
  ssl_ctx_st* native_ = nullptr;
  std::vector<list> lists_;
  std::string protocols_; ///< as ALPN writes them
  std::chrono::system_clock::time_point expires_{};
  std::string expiring_;
  std::vector<std::string> warnings_;
};

/// The context that new handshakes use. Streams keep theirs, and compare their certificate with later revocation lists.
/// From any thread.
class live_context {
 public:
  explicit live_context(std::shared_ptr<const context> c)
      : current_(std::move(c)) {}

  [[nodiscard]] std::shared_ptr<const context> current() const {
    const std::lock_guard lock(mutex_);
    return current_;
  }
  void replace(std::shared_ptr<const context> c) {
    const std::lock_guard lock(mutex_);
    current_ = std::move(c);
    changes_.fetch_add(1, std::memory_order_release);
  }
  /// How often it was replaced.
  [[nodiscard]] std::uint64_t changes() const { return changes_.load(std::memory_order_acquire); }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const context> current_;
  std::atomic<std::uint64_t> changes_{0};
};

/// The names in a certificate; the user by `user`.
[[nodiscard]] coro::certificate describe(x509_st* certificate, user_name user);

} // namespace quorumd::tls
