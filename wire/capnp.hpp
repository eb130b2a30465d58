#pragma once

// The only header that includes Cap'n Proto. The headers of 0.9.2 do not compile in C++20: it replaces the comparisons
// below, but does not find them where they are needed. Include generated headers after this one.
#include <kj/string.h>

namespace kj {
// Not `b == a`: in C++20 that would call this function with reversed arguments.
inline bool operator==(const char* a, const StringPtr& b) {
  return b == StringPtr(a);
}
inline bool operator!=(const char* a, const StringPtr& b) {
  return !(b == StringPtr(a));
}
} // namespace kj

#include <capnp/dynamic.h>
#include <capnp/message.h>
#include <kj/exception.h>
