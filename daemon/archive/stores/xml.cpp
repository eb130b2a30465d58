#include "daemon/archive/stores/xml.hpp"

#include <absl/strings/str_replace.h>
#include <algorithm>
#include <expat.h>
#include <limits>
#include <memory>

namespace quorumd::archive {

namespace {

/// Builds the tree from Expat's events.
class xml_builder {
 public:
  xml_builder() {
    if (!parser_) throw std::bad_alloc();
    XML_SetUserData(parser_.get(), this);
    XML_SetElementHandler(
        parser_.get(), [](void* self, const char* name, const char**) { of(self).begin(name); },
        [](void* self, const char*) { of(self).end(); });
    XML_SetCharacterDataHandler(parser_.get(), [](void* self, const char* text, int bytes) {
      of(self).open_.back().text.append(text, static_cast<std::size_t>(bytes));
    });
    // A DTD can define entities that expand to gigabytes.
    XML_SetStartDoctypeDeclHandler(parser_.get(),
                                   [](void* self, const char*, const char*, const char*, int) { of(self).refuse(); });
  }

  std::optional<xml_element> parse(std::string_view document) {
    if (document.size() > std::numeric_limits<int>::max() ||
        XML_Parse(parser_.get(), document.data(), static_cast<int>(document.size()), XML_TRUE) != XML_STATUS_OK)
      return std::nullopt;
    return std::move(open_.front().children.front());
  }

 private:
  static constexpr std::size_t depth_max = 16;
  static constexpr std::size_t elements_max = 200'000; ///< a page of a listing has about 10,000

  static xml_builder& of(void* self) { return *static_cast<xml_builder*>(self); }

  void begin(const char* name) {
    open_.push_back({name});
    if (open_.size() > depth_max || ++elements_ > elements_max) refuse();
  }

  void end() {
    xml_element ended = std::move(open_.back());
    open_.pop_back();
    open_.back().children.push_back(std::move(ended));
  }

  void refuse() { XML_StopParser(parser_.get(), XML_FALSE); }

  std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser_{XML_ParserCreate(nullptr), XML_ParserFree};
  std::vector<xml_element> open_{xml_element{}}; ///< the first one stands for the document
  std::size_t elements_ = 0;
};

} // namespace

const xml_element& xml_element::operator[](std::string_view child) const {
  static const xml_element none{};
  const auto found = std::ranges::find(children, child, &xml_element::name);
  return found == children.end() ? none : *found;
}

std::optional<xml_element> parse_xml(std::string_view document) {
  // A store sends spaces while it completes an upload. XML allows none before its declaration.
  document.remove_prefix(std::min(document.find_first_not_of(" \t\r\n"), document.size()));
  return xml_builder().parse(document);
}

std::string xml_escaped(const std::string& text) {
  return absl::StrReplaceAll(text, {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}});
}

} // namespace quorumd::archive
