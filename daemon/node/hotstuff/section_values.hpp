#pragma once

#include "consensus/hotstuff/byte_cursor.hpp"
#include "daemon/kv/codec/snapshot_codec.hpp"

namespace quorumd::node {

/// Appends every value of a section with the state, members, settings, accounts or a session, in the one encoding that
/// charter level 9 hashes. False if the section is malformed, or has content that no HotStuff member can have.
[[nodiscard]] bool put_values(hotstuff::byte_writer& to, const kv::snapshot_section_view& section);

} // namespace quorumd::node
