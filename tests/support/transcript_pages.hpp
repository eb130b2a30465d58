#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <sstream>
#include <stdexcept>
#include <string>
#include <vector>

namespace quorumd::testing {

/// A transcript is a page of text that shows how a state machine behaves. Empty lines separate its blocks. A block has
/// lines with commands, `----`, and their results. Lines that begin with `#` are comments.

using page_words = std::vector<std::string>;

/// Returns the page with the actual results of its commands. Throws std::runtime_error with the line of a command that
/// throws.
inline std::string run_page(std::string_view page, const std::function<void(const page_words&)>& obey,
                            const std::function<std::string()>& take_results) {
  std::istringstream in{std::string(page)};
  std::string out;
  bool commands = false; // in this block
  bool results = false;
  const auto end_block = [&] {
    if (commands) out += "----\n" + take_results();
    commands = results = false;
  };
  std::size_t number = 0;
  for (std::string line; std::getline(in, line);) {
    ++number;
    if (line.empty()) {
      end_block();
      out += '\n';
    } else if (line == "----") {
      results = true;
    } else if (!results) {
      out += line + '\n';
      if (line.front() == '#') continue;
      commands = true;
      try {
        std::istringstream words(line);
        obey({std::istream_iterator<std::string>(words), {}});
      } catch (const std::exception& e) {
        throw std::runtime_error("line " + std::to_string(number) + ": " + e.what());
      }
    }
  }
  end_block();
  return out;
}

/// The first line that differs between two pages.
inline std::string first_difference(const std::string& a, const std::string& b) {
  const auto at = std::mismatch(a.begin(), a.end(), b.begin(), b.end()).first - a.begin();
  const std::size_t begin = at == 0 ? 0 : a.rfind('\n', static_cast<std::size_t>(at) - 1) + 1;
  return a.substr(begin, a.find('\n', begin) - begin) +
         "\n   where it should be: " + b.substr(begin, b.find('\n', begin) - begin);
}

/// Compares each page in the folder with what `run` makes of it, and returns their number. QUORUMD_REGENERATE=1 writes
/// them again, and `git diff` shows the changes. No page may have the word BROKEN.
inline std::size_t check_pages(const std::filesystem::path& folder,
                               const std::function<std::string(std::string_view)>& run) {
  std::size_t count = 0;
  for (const std::filesystem::path& path : std::filesystem::directory_iterator(folder)) {
    std::ifstream in(path, std::ios::binary);
    const std::string page{std::istreambuf_iterator<char>(in), {}};
    const std::string now = run(page);
    CHECK_MESSAGE(!now.contains("BROKEN"), path.filename().string());
    if (std::getenv("QUORUMD_REGENERATE") != nullptr) {
      std::ofstream(path, std::ios::binary | std::ios::trunc) << now;
    } else {
      INFO(path.filename().string(), ": ", first_difference(now, page));
      CHECK(bool(now == page));
    }
    ++count;
  }
  return count;
}

} // namespace quorumd::testing
