#include "daemon/api/auth/passwords.hpp"

#include "consensus/types/hex.hpp"
#include "consensus/types/invariant.hpp"
#include "consensus/types/number.hpp"
#include "daemon/api/auth/jwt.hpp"
#include "daemon/api/auth/tokens.hpp"

#include <crypt.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <algorithm>
#include <cstdint>
#include <format>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace quorumd::api {
namespace {

constexpr std::string_view method = "$scrypt$";
// Maximums for hashes from outside, which must take neither all memory nor a thread for hours.
constexpr unsigned log_cost_max = passwords::options().log_cost;
constexpr std::string_view bcrypt_cost_max = "14";
constexpr std::uint64_t block_size = 8;
constexpr std::size_t salt_bytes = 16;
constexpr std::size_t key_bytes = 32;
constexpr std::size_t token_letters = 16;

std::string random_bytes(std::size_t n) {
  std::string out(n, '\0');
  const int drawn = RAND_bytes(reinterpret_cast<unsigned char*>(out.data()), static_cast<int>(n));
  QUORUMD_INVARIANT(drawn == 1, "OpenSSL has random numbers");
  return out;
}

/// Empty if there is not enough memory.
std::string scrypt(std::string_view password, std::string salt, unsigned log_cost) {
  // scrypt pads the password with zero bytes. So one that ends with such bytes needs something to tell it apart.
  if (password.ends_with('\0')) salt += std::format("/{}", password.size());
  std::string key(key_bytes, '\0');
  const std::uint64_t cost = std::uint64_t{1} << log_cost;
  const std::uint64_t memory =
      128 * block_size * (cost + 2) + std::uint64_t{1024} * 1024; // OpenSSL's own limit is just too small
  const int made =
      EVP_PBE_scrypt(password.data(), password.size(), reinterpret_cast<const unsigned char*>(salt.data()), salt.size(),
                     cost, block_size, 1, memory, reinterpret_cast<unsigned char*>(key.data()), key.size());
  return made == 1 ? key : std::string();
}

bool same(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

/// `$scrypt$15$SALT$KEY`, both hexadecimal.
struct scrypt_hash {
  unsigned log_cost = 0;
  std::string salt;
  std::string key;
};
std::optional<scrypt_hash> parse(std::string_view text) {
  if (!text.starts_with(method)) return std::nullopt;
  text.remove_prefix(method.size());
  const std::size_t first = text.find('$');
  const std::size_t second = first == std::string_view::npos ? first : text.find('$', first + 1);
  if (second == std::string_view::npos) return std::nullopt;
  scrypt_hash h;
  h.log_cost = parse_number<unsigned>(text.substr(0, first)).value_or(0);
  const auto salt = bytes_of_hex(text.substr(first + 1, second - first - 1));
  const auto key = bytes_of_hex(text.substr(second + 1));
  const bool sound = h.log_cost >= 1 && h.log_cost <= log_cost_max && salt && key && key->size() == key_bytes;
  if (!sound) return std::nullopt;
  h.salt = *salt;
  h.key = *key;
  return h;
}
/// Empty if bcrypt would ignore a part of the password.
std::string bcrypt(const std::string& password, unsigned cost) {
  if (password.size() > 72 || password.contains('\0')) return {};
  char setting[CRYPT_GENSALT_OUTPUT_SIZE];
  if (crypt_gensalt_rn("$2a$", cost, random_bytes(salt_bytes).data(), salt_bytes, setting, sizeof setting) == nullptr)
    return {};
  const auto data = std::make_unique<crypt_data>();
  const char* const made = crypt_rn(password.c_str(), setting, data.get(), sizeof(crypt_data));
  std::string hashed = made != nullptr ? made : "";
  OPENSSL_cleanse(data.get(), sizeof(crypt_data));
  return hashed;
}

std::string new_hash(const std::string& password, const passwords::options& o) {
  const std::string hashed = o.bcrypt_cost != 0 ? bcrypt(password, o.bcrypt_cost) : std::string();
  return hashed.empty() ? hash_password(password, o.log_cost) : hashed;
}

} // namespace

std::string hash_password(std::string_view password, unsigned log_cost) {
  const std::string salt = random_bytes(salt_bytes);
  const std::string key = scrypt(password, salt, log_cost);
  QUORUMD_INVARIANT(!key.empty(), "scrypt has memory");
  return std::format("{}{}${}${}", method, log_cost, hex_of_bytes(salt), hex_of_bytes(key));
}

bool is_password_hash(std::string_view hashed) {
  const bool is_bcrypt = hashed.starts_with("$2a$") || hashed.starts_with("$2b$") || hashed.starts_with("$2y$");
  return is_bcrypt ? hashed.size() == 60 && hashed.substr(4, 2) <= bcrypt_cost_max : parse(hashed).has_value();
}

bool matches_password(std::string_view password, const std::string& hashed) {
  if (const auto own = parse(hashed)) return same(scrypt(password, own->salt, own->log_cost), own->key);
  if (!is_password_hash(hashed)) return false;
  auto data = std::make_unique<crypt_data>();
  const std::string text(password);
  const char* const made = crypt_r(text.c_str(), hashed.c_str(), data.get());
  const bool is_whole = !text.contains('\0'); // crypt_r ignores everything after a zero byte
  const bool matches = made != nullptr && same(made, hashed) && is_whole;
  OPENSSL_cleanse(data.get(), sizeof(crypt_data));
  return matches;
}

passwords::passwords(const options& o)
    : options_(o) {
  const std::string key = random_bytes(key_.size());
  std::copy(key.begin(), key.end(), key_.begin());
  for (std::size_t i = 0; i < std::max<std::size_t>(o.threads, 1); ++i)
    lanes_.push_back(
        {std::make_unique<coro::thread_worker>(std::format("password-{}", i), coro::thread_worker::priority::humble)});
}

passwords::~passwords() = default;

struct passwords::listed_job : coro::worker::job {
  passwords* of = nullptr;
  lane* in = nullptr;
  std::list<std::unique_ptr<listed_job>>::iterator self;
};

template <class Result>
struct passwords::one_job final : listed_job {
  std::function<Result()> work;
  std::function<void(Result)> tell;
  std::optional<Result> result;

  void run() override { result.emplace(work()); }
  void done() override {
    std::unique_lock lock(of->mutex_);
    const std::unique_ptr<listed_job> me = std::move(*self);
    of->jobs_.erase(self);
    --in->jobs;
    lock.unlock();
    tell(std::move(*result));
  }
};

passwords::lane& passwords::lane_for(job_kind kind) {
  if (kind == job_kind::password) return *std::ranges::min_element(lanes_, {}, &lane::jobs);
  if (!signer_.thread) signer_.thread = std::make_unique<coro::thread_worker>("jwt");
  return signer_;
}

template <class Result>
void passwords::run(job_kind kind, std::function<Result()> work, coro::loop& back, std::function<void(Result)> done) {
  auto j = std::make_unique<one_job<Result>>();
  j->work = std::move(work);
  j->tell = std::move(done);
  j->of = this;
  one_job<Result>& submitted = *j;
  const std::lock_guard lock(mutex_);
  submitted.self = jobs_.insert(jobs_.end(), std::move(j));
  submitted.in = &lane_for(kind);
  ++submitted.in->jobs;
  submitted.in->thread->submit(submitted, back);
}

void passwords::hash(std::string password, coro::loop& back, std::function<void(std::string)> done) {
  run<std::string>(
      job_kind::password,
      [password = std::move(password), o = options_]() mutable {
        std::string hashed = new_hash(password, o);
        OPENSSL_cleanse(password.data(), password.size());
        return hashed;
      },
      back, std::move(done));
}

void passwords::compare(std::string password, std::string hashed, coro::loop& back, std::function<void(bool)> done) {
  run<bool>(
      job_kind::password,
      [password = std::move(password), hashed = std::move(hashed), o = options_]() mutable {
        const bool matches = !hashed.empty() && matches_password(password, hashed);
        if (hashed.empty()) (void)new_hash("nobody", o); // takes as long as for a user who exists
        OPENSSL_cleanse(password.data(), password.size());
        return matches;
      },
      back, std::move(done));
}

void passwords::write_token(grant g, coro::loop& back, std::function<void(std::string)> done) {
  const auto keys = options_.jwt != nullptr ? options_.jwt->current() : nullptr;
  if (!keys || !keys->signs()) return done(token_text(g, nullptr));
  run<std::string>(
      job_kind::signature, [g = std::move(g), keys] { return token_text(g, keys.get()); }, back, std::move(done));
}

std::string passwords::keyed_digest(std::string_view password) {
  std::string digest(EVP_MAX_MD_SIZE, '\0');
  unsigned size = 0;
  HMAC(EVP_sha256(), key_.data(), static_cast<int>(key_.size()),
       reinterpret_cast<const unsigned char*>(password.data()), password.size(),
       reinterpret_cast<unsigned char*>(digest.data()), &size);
  digest.resize(size);
  return digest;
}

node::password_hasher::token passwords::new_token() {
  static constexpr std::string_view alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  std::string letters;
  while (letters.size() < token_letters)
    for (const char c : random_bytes(token_letters)) {
      const auto drawn = static_cast<unsigned char>(c);
      // Each letter is as likely as the others.
      if (drawn < 256 / alphabet.size() * alphabet.size() && letters.size() < token_letters)
        letters += alphabet[drawn % alphabet.size()];
    }
  return {.letters = letters, .digest = token_digest(letters)};
}

} // namespace quorumd::api
