#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace quorumd::cli {

/// Uses the whole terminal while this object exists: alternate screen, hidden cursor, no echo. Restores the terminal at
/// the end, after a signal that ends the process (also a crash), and while the process is stopped (^Z). Only one object
/// at a time.
class screen {
 public:
  screen();
  screen(const screen&) = delete;
  screen& operator=(const screen&) = delete;
  ~screen();

  struct size {
    std::size_t columns = 80;
    std::size_t rows = 24;
  };
  [[nodiscard]] size measure() const;
  /// Draws the lines, cropped to the screen. Returns false if the terminal is gone.
  [[nodiscard]] bool draw(const std::vector<std::string>& lines);
  /// Whether the screen must be redrawn, because its size changed or the process was stopped.
  [[nodiscard]] bool stale();
  /// The next key that was pressed; 0: none. Never blocks.
  [[nodiscard]] char key();
};

} // namespace quorumd::cli
