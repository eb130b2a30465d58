#pragma once

#include "coro/clock.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/marks/mark.hpp"
#include "daemon/protocol/links.hpp"

#include <optional>
#include <span>
#include <string>

/// Describes the copies in a store for people.
namespace quorumd::link {

inline constexpr const char* diverged_text =
    "the source has lost writes or cannot prove that it has them, or somebody has changed the copy. The link has "
    "stopped. To replace the copy, run 'quorumd link accept' at the source, or 'quorumd link reset' in the copy's "
    "cluster";

[[nodiscard]] moment moment_of(const coro::clock& c, boot_id boot);
/// Empty: unknown.
[[nodiscard]] std::optional<std::chrono::milliseconds> age_of(const moment& then, const moment& now);
[[nodiscard]] client::link_mode mode_named(std::string_view name);
/// The copies of the store, as a member sees them at that moment. For `free_bytes` see kv::copy_limits.
[[nodiscard]] client::links_reply report_copies(const kv::store& s, const moment& now,
                                                std::uint64_t free_bytes = UINT64_MAX);
/// One answer from those of several members, of which there is at least one. The member that runs a link knows the
/// reasons. The member that told a link the time knows the age whatever the clocks do.
[[nodiscard]] client::links_reply merged(std::span<const client::links_reply> all);
/// The message of a store's error. For kv::errc::is_copy it names the prefix and its home.
[[nodiscard]] std::string explain(const kv::error& e, const kv::store& s);

} // namespace quorumd::link
