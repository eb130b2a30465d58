#pragma once

// quorumd's client library. docs/reference/cpp-client.md describes it.
#include <quorumd/v1/client.hpp>

namespace quorumd {
using namespace v1; // NOLINT(google-build-using-namespace)
} // namespace quorumd
