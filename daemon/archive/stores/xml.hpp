#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::archive {

/// An element of an XML document, without its attributes.
struct xml_element {
  std::string name;
  std::string text{};
  std::vector<xml_element> children{};

  /// The first child with that name, or an empty element.
  [[nodiscard]] const xml_element& operator[](std::string_view child) const;
};

/// Returns the root. Refuses a document that is malformed, has a DTD, or is far deeper or larger than S3's are.
[[nodiscard]] std::optional<xml_element> parse_xml(std::string_view document);

[[nodiscard]] std::string xml_escaped(const std::string& text);

} // namespace quorumd::archive
