#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::bench {

/// The result of one round: a number for each numeric column.
using figures = std::vector<double>;

/// One way to solve a problem.
struct way {
  std::string name;
  std::function<figures()> measure;
};

/// Measures ways in alternating rounds, and shows the medians. The report's generator parses the output: the first
/// column is the varied quantity, the second is `way`, and every other cell is one number.
class table {
 public:
  table(std::string id, std::string title, bool quick)
      : id_(std::move(id))
      , title_(std::move(title))
      , quick_(quick) {}

  [[nodiscard]] bool quick() const { return quick_; }
  /// The length of a round that lasts `full_ms` in a full run.
  [[nodiscard]] std::chrono::milliseconds round(int full_ms) const {
    return std::chrono::milliseconds(quick_ ? full_ms / 20 : full_ms);
  }

  /// Call it before compare().
  void columns(const std::string& varied, const std::vector<std::string>& numeric);
  /// Adds a row for each way.
  void compare(const std::string& quantity, const std::vector<way>& ways);
  void method(std::string paragraph) { method_ = std::move(paragraph); }

  [[nodiscard]] std::string markdown() const;

 private:
  std::string id_;
  std::string title_;
  bool quick_;
  std::vector<std::vector<std::string>> rows_; ///< the first one is the header
  std::string method_;
};

/// A quantile of a histogram of nanoseconds, in microseconds.
template <class Histogram>
[[nodiscard]] double quantile_us(const Histogram& h, double q) {
  return static_cast<double>(h.quantile(q)) / 1e3;
}

/// A whole number, with commas between the thousands.
[[nodiscard]] std::string with_commas(unsigned long long n);

} // namespace quorumd::bench
