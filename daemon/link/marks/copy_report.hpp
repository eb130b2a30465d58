#pragma once

#include "coro/clock.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/link/marks/mark.hpp"
#include "daemon/protocol/links.hpp"

#include <string>

/// Describes the copies in a store for people.
namespace quorumd::link {

inline constexpr const char* diverged_text =
    "the source has lost writes or cannot prove that it has them, or somebody has changed the copy. The link has "
    "stopped. To replace the copy, run 'quorumd link accept' at the source, or 'quorumd link reset' in the copy's "
    "cluster";

[[nodiscard]] moment moment_of(const coro::clock& c, boot_id boot);
/// The copies of the store, as a member sees them at that moment.
[[nodiscard]] client::links_reply report_copies(const kv::store& s, const moment& now);
/// The message of a store's error. For kv::errc::is_copy it names the prefix and its home.
[[nodiscard]] std::string explain(const kv::error& e, const kv::store& s);

} // namespace quorumd::link
