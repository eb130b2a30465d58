#include "config/utf8.hpp"

#include <boost/locale/utf.hpp>

namespace quorumd::config {

std::size_t character_bytes(std::string_view s) {
  namespace utf = boost::locale::utf;
  const char* at = s.data();
  const utf::code_point character = utf::utf_traits<char>::decode(at, s.data() + s.size());
  return character == utf::illegal || character == utf::incomplete ? 0 : static_cast<std::size_t>(at - s.data());
}

} // namespace quorumd::config
