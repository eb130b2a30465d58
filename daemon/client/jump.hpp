#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

namespace quorumd::client {

struct change {
  enum class kind : std::uint8_t { put, erase, attach };
  kind what = kind::put;
  std::string text{};     ///< put: the value. erase: the name after the range, or empty for one key
  std::int64_t lease = 0; ///< attach
};

/// The difference between two states: the last change of each name.
class jump {
 public:
  void add(std::string name, change c) {
    if (const auto earlier = changes_.find(name); earlier != changes_.end())
      bytes_ -= name.size() + earlier->second.text.size();
    bytes_ += name.size() + c.text.size();
    changes_.insert_or_assign(std::move(name), std::move(c));
  }
  void add(jump later) {
    for (auto& [name, c] : later.changes_) add(name, std::move(c));
  }

  [[nodiscard]] const std::map<std::string, change>& changes() const { return changes_; }
  [[nodiscard]] std::size_t size() const { return changes_.size(); }
  /// The size of the names and texts.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  std::map<std::string, change> changes_;
  std::size_t bytes_ = 0;
};

} // namespace quorumd::client
