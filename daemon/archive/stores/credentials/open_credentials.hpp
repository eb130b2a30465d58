#pragma once

#include "daemon/archive/stores/credentials/credential_choice.hpp"
#include "daemon/archive/stores/store_clock.hpp"

namespace quorumd::archive {

/// Builds the chosen source, with a cache if its credentials are temporary. The clock must outlive the source.
[[nodiscard]] result<std::unique_ptr<credential_source>> open_credentials(const credential_choice& choice,
                                                                          http_context with, const store_clock& clock);

} // namespace quorumd::archive
