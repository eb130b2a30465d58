#include "wire/tls/pem.hpp"

#include "coro/text_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <format>
#include <string_view>
#include <utility>

namespace quorumd::tls {
namespace {

constexpr std::size_t file_bytes_max = std::size_t{4} * 1024 * 1024;

/// No terminal is asked: what needs a passphrase is refused.
int give_no_passphrase(char*, int, int, void* asked) {
  *static_cast<bool*>(asked) = true;
  return -1;
}

bio_ptr over(const std::string& bytes) {
  return bio_ptr(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
}

/// Whether the last object ended where the file does, and not at a mistake.
bool ended_well() {
  const unsigned long last = ERR_peek_last_error();
  ERR_clear_error();
  return ERR_GET_LIB(last) == ERR_LIB_PEM && ERR_GET_REASON(last) == PEM_R_NO_START_LINE;
}

/// The system would take the part before a zero byte, which is another file.
std::string check_path(const std::string& path) {
  const std::size_t zero = path.find('\0');
  return zero == std::string::npos ? ""
                                   : std::format("{}: a zero byte follows in the file's name", path.substr(0, zero));
}

std::string read_with(decltype(coro::read_text_file) read, const std::string& path, std::string& into) {
  into.clear();
  if (std::string wrong = check_path(path); !wrong.empty()) return wrong;
  auto text = read(path, file_bytes_max);
  if (!text && text.error().value() == EFBIG)
    return std::format("{}: it has more than 4 MiB, which no such file has", path);
  if (!text) return std::format("{}: {}", path, text.error().message());
  into = *std::move(text);
  return {};
}

} // namespace

std::string read_file(const std::string& path, std::string& into) {
  return read_with(coro::read_text_file, path, into);
}

std::string write_file(const std::string& path, std::string_view text, bool secret) {
  if (std::string wrong = check_path(path); !wrong.empty()) return wrong;
  const std::string part = path + ".part";
  ::unlink(part.c_str());
  const int folder = ::open(std::filesystem::absolute(path).parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const int fd = folder < 0 ? -1 : ::open(part.c_str(), O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, secret ? 0600 : 0644);
  struct stat owner{};
  const bool written = fd >= 0 && ::fstat(folder, &owner) == 0 &&
                       (::geteuid() != 0 || owner.st_uid == 0 || ::fchown(fd, owner.st_uid, owner.st_gid) == 0) &&
                       ::write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size()) && ::fsync(fd) == 0 &&
                       ::rename(part.c_str(), path.c_str()) == 0 && ::fsync(folder) == 0;
  const int why = errno;
  for (const int open : {fd, folder})
    if (open >= 0) ::close(open);
  if (written) return {};
  ::unlink(part.c_str());
  return std::format("{}: {}", path, std::strerror(why));
}

std::string read_certificates(const std::string& path, std::vector<certificate_ptr>& into) {
  std::string bytes;
  if (std::string wrong = read_file(path, bytes); !wrong.empty()) return wrong;
  const bio_ptr from = over(bytes);
  while (X509* const one = PEM_read_bio_X509(from.get(), nullptr, nullptr, nullptr)) into.emplace_back(one);
  const bool whole = ended_well();
  if (into.empty())
    return std::format("{}: expected a certificate in PEM (-----BEGIN CERTIFICATE-----), found none", path);
  if (!whole) return std::format("{}: certificate {} is damaged", path, into.size() + 1);
  return {};
}

std::string read_key(const std::string& path, key_ptr& into) {
  std::string bytes;
  if (std::string wrong = read_file(path, bytes); !wrong.empty()) return wrong;
  bool passphrase = false;
  {
    const bio_ptr from = over(bytes);
    into.reset(PEM_read_bio_PrivateKey(from.get(), nullptr, give_no_passphrase, &passphrase));
  }
  OPENSSL_cleanse(bytes.data(), bytes.size());
  ERR_clear_error();
  if (into) return {};
  if (passphrase)
    return std::format("{}: the key has a passphrase, which nobody can enter here: store it without one", path);
  return std::format("{}: expected a private key in PEM (-----BEGIN PRIVATE KEY-----), found none", path);
}

std::string read_public_key(const std::string& path, key_ptr& into) {
  std::string bytes;
  if (std::string wrong = read_file(path, bytes); !wrong.empty()) return wrong;
  if (bytes.contains("PRIVATE KEY-----")) return read_key(path, into);
  bool passphrase = false;
  const certificate_ptr certificate(PEM_read_bio_X509(over(bytes).get(), nullptr, give_no_passphrase, &passphrase));
  into.reset(certificate ? X509_get_pubkey(certificate.get())
                         : PEM_read_bio_PUBKEY(over(bytes).get(), nullptr, give_no_passphrase, &passphrase));
  ERR_clear_error();
  return into ? "" : std::format("{}: expected a public key in PEM (-----BEGIN PUBLIC KEY-----), found none", path);
}

std::string read_revocation_lists(const std::string& path, std::vector<crl_ptr>& into) {
  std::string bytes;
  if (std::string wrong = read_with(coro::read_file_bytes, path, bytes); !wrong.empty()) return wrong;
  const std::size_t before = into.size();
  const auto text = coro::decode_text(bytes);
  const bool is_pem = text && text->contains("-----BEGIN");
  const bio_ptr from = over(is_pem ? *text : bytes);
  if (is_pem) {
    while (X509_CRL* const one = PEM_read_bio_X509_CRL(from.get(), nullptr, nullptr, nullptr)) into.emplace_back(one);
    if (!ended_well()) return std::format("{}: it is damaged", path);
  } else if (X509_CRL* const one = d2i_X509_CRL_bio(from.get(), nullptr)) {
    into.emplace_back(one);
  }
  ERR_clear_error();
  return into.size() != before ? std::string()
                               : std::format("{}: expected a revocation list in PEM or DER, found none", path);
}

std::chrono::system_clock::time_point time_of(const ASN1_TIME* t) {
  std::tm parts{};
  if (t == nullptr || ASN1_TIME_to_tm(t, &parts) != 1) return {};
  // The clock's nanoseconds overflow in 2262, and a certificate that never expires names the year 9999.
  constexpr std::chrono::sys_seconds latest = std::chrono::sys_days(std::chrono::year(2200) / 1 / 1);
  return std::clamp(std::chrono::sys_seconds(std::chrono::seconds(::timegm(&parts))), {}, latest);
}

std::string name_text(const X509_NAME* name) {
  const bio_ptr out(BIO_new(BIO_s_mem()));
  X509_NAME_print_ex(out.get(), name, 0, XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB);
  char* text = nullptr;
  const long n = BIO_get_mem_data(out.get(), &text);
  return {text, static_cast<std::size_t>(n)};
}

} // namespace quorumd::tls
