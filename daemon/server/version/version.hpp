#pragma once

namespace quorumd::version {

/// `0.2.0`
[[nodiscard]] const char* number();
/// The commit of the sources, followed by `-modified` if they had uncommitted changes. `unknown` without git.
[[nodiscard]] const char* commit();

} // namespace quorumd::version
