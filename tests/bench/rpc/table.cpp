#include "tests/bench/rpc/table.hpp"

#include "tests/bench/rpc/processes.hpp"

#include <algorithm>
#include <cmath>
#include <cstdio>

namespace quorumd::bench {
namespace {

constexpr std::size_t text_columns = 2;

/// Three significant digits, without an exponent.
std::string rounded(double value) {
  require(std::isfinite(value) && value >= 0, "a round measured nothing");
  if (value == 0) return "0";
  const double unit = std::pow(10.0, std::floor(std::log10(value)) - 2);
  value = std::round(value / unit) * unit;
  if (value >= 100) return with_commas(std::llround(value));
  char text[32];
  std::snprintf(text, sizeof text, "%.*f", 2 - static_cast<int>(std::floor(std::log10(value))), value);
  return text;
}

} // namespace

std::string with_commas(unsigned long long n) {
  std::string text = std::to_string(n);
  for (std::size_t at = text.size(); at > 3; at -= 3) text.insert(at - 3, ",");
  return text;
}

void table::columns(const std::string& varied, const std::vector<std::string>& numeric) {
  rows_ = {{varied, "way"}};
  rows_[0].insert(rows_[0].end(), numeric.begin(), numeric.end());
}

void table::compare(const std::string& quantity, const std::vector<way>& ways) {
  std::fprintf(stderr, "%s: %s: %s\n", id_.c_str(), rows_[0][0].c_str(), quantity.c_str());
  const std::size_t rounds = quick_ ? 1 : 3;
  const std::size_t numbers = rows_[0].size() - text_columns;
  std::vector<std::vector<figures>> results(ways.size());
  for (std::size_t r = 0; r < rounds; ++r) {
    for (std::size_t w = 0; w < ways.size(); ++w) {
      results[w].push_back(ways[w].measure());
      require(results[w].back().size() == numbers, "a round has the wrong number of figures");
    }
  }
  for (std::size_t w = 0; w < ways.size(); ++w) {
    std::vector<std::string> row{quantity, ways[w].name};
    for (std::size_t column = 0; column < numbers; ++column) {
      figures seen;
      for (const figures& f : results[w]) seen.push_back(f[column]);
      std::sort(seen.begin(), seen.end());
      row.push_back(rounded(seen[rounds / 2]));
    }
    rows_.push_back(std::move(row));
  }
}

std::string table::markdown() const {
  std::vector<std::size_t> widths(rows_[0].size(), 3);
  for (const auto& row : rows_)
    for (std::size_t c = 0; c < row.size(); ++c) widths[c] = std::max(widths[c], row[c].size());

  std::string out = "### " + id_ + ": " + title_ + "\n\n";
  for (const auto& row : rows_) {
    for (std::size_t c = 0; c < row.size(); ++c) {
      const std::string padding(widths[c] - row[c].size(), ' ');
      out += "| " + (c < text_columns ? row[c] + padding : padding + row[c]) + " ";
    }
    out += "|\n";
    if (&row != rows_.data()) continue;
    for (std::size_t c = 0; c < row.size(); ++c)
      out += "| " + std::string(widths[c] - 1, '-') + (c < text_columns ? "- " : ": ");
    out += "|\n";
  }
  return out + "\n" + method_ + "\n\n";
}

} // namespace quorumd::bench
