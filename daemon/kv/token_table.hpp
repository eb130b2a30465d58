#pragma once

#include "consensus/types/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace quorumd::kv {

/// The tokens of log-ins, by digest, by user and by their last use. A change of one token takes O(log n).
class token_table {
 public:
  struct token {
    log_index user; ///< the entry that added the user
    log_index made; ///< the entry of the log-in
    std::uint64_t idle_ms_max = 0;
    std::uint64_t used_ms = 0; ///< the log's time at the last use
  };
  using by_digest = std::map<std::string, token, std::less<>>;

  token_table() = default;
  // The indexes point into the table's nodes.
  token_table(token_table&&) = default;
  token_table& operator=(token_table&&) = default;

  [[nodiscard]] const by_digest& all() const { return all_; }
  /// Null: there is no such token.
  [[nodiscard]] const token* find(std::string_view digest) const;
  [[nodiscard]] std::size_t count_of(log_index user) const;
  // A returned digest is valid until its token is erased.
  [[nodiscard]] std::vector<std::string_view> of_user(log_index user) const;
  /// The tokens that were idle for too long at that time of the log.
  [[nodiscard]] std::vector<std::string_view> idle_at(std::uint64_t now_ms) const;
  /// The table must not be empty.
  [[nodiscard]] std::string_view longest_idle() const { return std::get<std::string_view>(*by_use_.begin()); }

  /// False: the digest is taken.
  bool add(std::string_view digest, const token& t);
  // The token must exist.
  void use(std::string_view digest, std::uint64_t now_ms);
  void erase(std::string_view digest);

 private:
  by_digest all_;
  std::set<std::tuple<std::uint64_t, log_index, std::string_view>> by_use_; ///< used_ms, made, digest
  std::map<log_index, std::set<std::string_view>> by_user_;
};

} // namespace quorumd::kv
