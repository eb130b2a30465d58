#pragma once

#include "consensus/types/chunk.hpp"
#include "consensus/types/entry.hpp"
#include "daemon/kv/command.hpp"
#include "daemon/kv/keyspace_id.hpp"
#include "daemon/kv/result.hpp"
#include "wire/codec_error.hpp"
#include "wire/shared_bytes.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace quorumd::kv {

/// The version of the commands' meaning. Raise it with every change of what a command does, because a node that ignored
/// the change would apply the command wrongly. Each command carries the lowest version that covers everything it uses.
/// 2: sessions, and commands that only leaders propose; 3: leases; 4: maximum age of history; 5: users; 6: large
/// requests; 7: marks of copies; 8: the level of keyspaces; 9: standbys.
inline constexpr std::uint16_t command_version = 9;

/// Maximum depth of nested transactions.
inline constexpr std::size_t txn_depth_max = 8;

/// Maximum operations and compares in one command, nested ones included. Limits the memory of a decoded command before
/// it is validated.
inline constexpr std::size_t txn_items_max = std::size_t{16} * 1024;

/// Maximum size of encode_result()'s output: a reply of the store (kv::reply_bytes_max, or one item), and less than 64
/// bytes for each operation of a transaction.
inline constexpr std::size_t encoded_result_max = std::size_t{13} * 1024 * 1024;

/// Whether a validated command can be encoded and decoded. Errors: request_too_large if it has too many operations, is
/// nested too deeply or exceeds an entry of the log; future_revision if a revision is above the possible maximum. Check
/// every command from outside before it enters the log: an entry that cannot be read stops every member.
[[nodiscard]] result<void> check_encodable(const command& c, const session_call& call = {}, const caller& by = {});
/// Writes a command directly into the payload of a new, finished proposal. The command must be encodable.
[[nodiscard]] proposal encode_command(chunk_arena& arena, const command& c, const session_call& call = {},
                                      const caller& by = {});
/// The same command for a keyspace other than `default`: its version has the highest bit set, and the keyspace's id
/// follows its last word. The payload is from encode_command(), and has room for keyspace_mark_bytes more in an entry.
[[nodiscard]] proposal for_keyspace(chunk_arena& arena, std::span<const std::byte> payload, keyspace_id id);
inline constexpr std::size_t keyspace_mark_bytes = 8;
/// The keyspace of an encoded command, without decoding it. The payload may be anything.
[[nodiscard]] keyspace_id keyspace_of(std::span<const std::byte> payload);

/// The stamp of a leader that does not know the time. It is later than any other.
inline constexpr unix_seconds undated = 3'725'320'447;
/// The same command with a time stamp, which takes no further bytes. It gets none outside the years 2020 to 2087.
[[nodiscard]] proposal with_time(chunk_arena& arena, std::span<const std::byte> payload, unix_seconds now);
/// The time stamp of an encoded command; 0: none. The payload may be anything.
[[nodiscard]] unix_seconds time_of(std::span<const std::byte> payload);

/// Decodes the payload of an entry or proposal, which must be 8-byte aligned. The views are valid as long as the
/// payload. Only transactions allocate. Refuses every command that a later version wrote.
[[nodiscard]] wire::decoded<logged_command> decode_command(std::span<const std::byte> payload);

/// The same, but it also refuses a command whose version is not the lowest that covers it. So versions that know its
/// level all judge it alike.
[[nodiscard]] wire::decoded<logged_command> decode_exact_command(std::span<const std::byte> payload);

/// Decodes a command without a version, as entries of version 1 have it. It can only use the members of version 1.
[[nodiscard]] wire::decoded<command> decode_first_command(std::span<const std::byte> payload);

/// The caller as a text between members. Empty: nobody.
[[nodiscard]] std::string principal_of(const caller& by);
/// The view is valid as long as the text. Empty: a later version wrote it.
[[nodiscard]] std::optional<caller> caller_in(std::string_view principal);

/// Encodes a command's result for a reply that is sent later or by another node. Call it before the store's next
/// mutation. Returns at most encoded_result_max bytes.
[[nodiscard]] wire::shared_bytes encode_result(chunk_arena& arena, const result<reply>& r);
/// Decodes such a result. The views are valid as long as the bytes.
[[nodiscard]] wire::decoded<result<reply>> decode_result(std::span<const std::byte> bytes);

} // namespace quorumd::kv
