#pragma once

#include "daemon/archive/failure.hpp"

#include <initializer_list>
#include <map>
#include <string>

namespace quorumd::archive {

/// The environment and the chosen profile of AWS's tools, as they were at one moment.
struct aws_settings {
  std::map<std::string, std::string> variables{};
  std::map<std::string, std::string> profile{};
  bool has_profile = false; ///< a file has its section, which may be empty

  /// Reads the environment and the two files. A file that cannot be read counts as empty, and one that is not text is
  /// an error. Blocking.
  [[nodiscard]] static result<aws_settings> read();
  /// Adds the settings of the profile `name` from the text of a file. They replace earlier ones.
  void add_profile(const std::string& text, const std::string& name);

  /// Both return an empty text for a name that is not set.
  [[nodiscard]] std::string variable(const std::string& name) const;
  [[nodiscard]] std::string in_profile(const std::string& name) const;
};

/// The host of a service of AWS, such as `s3`, in a region.
[[nodiscard]] std::string aws_host(const std::string& service, const std::string& region);

/// The first text that is not empty.
[[nodiscard]] std::string first_given(std::initializer_list<std::string> all);

} // namespace quorumd::archive
