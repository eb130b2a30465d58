#include "consensus/storage/data_directory.hpp"

#include "consensus/storage/log_extent.hpp"
#include "consensus/storage/wal_format.hpp"
#include "consensus/types/crc32c.hpp"
#include "consensus/types/hex.hpp"
#include "consensus/types/number.hpp"

#include <algorithm>
#include <array>
#include <format>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::storage {
namespace {

constexpr std::uint32_t directory_format_version = 1;
constexpr const char* identity_name = "identity";
constexpr const char* identity_temporary = "identity.tmp";

constexpr std::size_t corruption_marker_bytes_max = 4096;
constexpr const char* log_directory = "wal";
constexpr std::size_t identity_bytes_max = std::size_t{256} * 1024;

std::string hex32(std::uint32_t value) {
  return hex64(value).substr(8);
}

std::span<const std::byte> bytes_of(std::string_view s) {
  return std::as_bytes(std::span(s.data(), s.size()));
}

/// Lines of the form `key value`. The last one is a checksum of the others.
std::string encode(const identity& i) {
  std::string text = std::format("quorumd-data-directory {}\n", directory_format_version);
  text += std::format("cluster_id {}\n", hex64(i.cluster.value()));
  text += std::format("cluster_name {}\n", i.cluster_name);
  text += std::format("node_id {}\n", hex64(i.node.value()));
  text += std::format("node_name {}\n", i.node_name);
  text += std::format("incarnation {}\n", hex64(i.incarnation.value()));
  if (!i.beginning.empty()) text += std::format("beginning {}\n", hex_of_bytes(i.beginning));
  if (i.beginning_term) text += std::format("beginning_term {}\n", hex64(i.beginning_term.value()));
  if (i.promised_us != 0) text += std::format("promised_us {}\n", hex64(i.promised_us));
  return std::format("{}crc32c {}\n", text, hex32(crc32c(bytes_of(text))));
}

std::optional<std::uint64_t> number(const std::map<std::string, std::string, std::less<>>& values, std::string_view key,
                                    int base) {
  const auto it = values.find(key);
  if (it == values.end()) return std::nullopt;
  return parse_number(it->second, base);
}

result<identity> decode(const std::string& path, std::string_view text) {
  const error damaged(error_code::corrupt, path,
                      "the identity of the data directory is damaged; restore this file from a copy, or treat this "
                      "member as lost (docs/operating/troubleshooting.md says how to go on)");
  const std::size_t sum_at = text.rfind("crc32c ");
  if (sum_at == std::string_view::npos) return damaged;
  std::map<std::string, std::string, std::less<>> values;
  for (std::string_view rest = text; !rest.empty();) {
    const std::size_t end = rest.find('\n');
    const std::string_view line = rest.substr(0, end);
    const std::size_t space = line.find(' ');
    if (end == std::string_view::npos || space == std::string_view::npos) return damaged;
    values.emplace(line.substr(0, space), line.substr(space + 1));
    rest.remove_prefix(end + 1);
  }
  if (number(values, "crc32c", 16) != crc32c(bytes_of(text.substr(0, sum_at)))) return damaged;
  const auto version = number(values, "quorumd-data-directory", 10);
  if (version != directory_format_version)
    return error(
        error_code::version, path,
        std::format(
            "the data directory has format version {}, and this quorumd reads {}: start the version that wrote it",
            version.value_or(0), directory_format_version));
  auto beginning = values.contains("beginning") ? bytes_of_hex<std::vector<std::byte>>(values["beginning"])
                                                : std::vector<std::byte>();
  const auto cluster = number(values, "cluster_id", 16);
  const auto node = number(values, "node_id", 16);
  const auto incarnation = number(values, "incarnation", 16);
  if (!beginning || !cluster || !node || !incarnation || !values.contains("cluster_name") ||
      !values.contains("node_name"))
    return damaged;
  return identity{.cluster = cluster_id(*cluster),
                  .cluster_name = values["cluster_name"],
                  .node = node_id(*node),
                  .node_name = values["node_name"],
                  .incarnation = quorumd::incarnation(*incarnation),
                  .created = false,
                  .beginning = std::move(*beginning),
                  .beginning_term = term(number(values, "beginning_term", 16).value_or(0)),
                  .promised_us = static_cast<std::uint32_t>(number(values, "promised_us", 16).value_or(0))};
}

/// Returns `foreign` with the difference if the directory belongs to another cluster or node.
result<void> compare(const std::string& path, const identity& found, const identity& expected) {
  const auto foreign = [&](const std::string& what) {
    return error(
        error_code::foreign, path,
        std::format("the data directory belongs to {}: set node.data_dir to this node's own directory, or an empty one",
                    what));
  };
  const bool same_cluster =
      expected.cluster ? found.cluster == expected.cluster : found.cluster_name == expected.cluster_name;
  if (!same_cluster)
    return foreign(std::format("cluster '{}' with id {}, and the configuration describes cluster '{}' with id {}",
                               found.cluster_name, hex64(found.cluster.value()), expected.cluster_name,
                               hex64(expected.cluster.value())));
  if (found.node != expected.node || found.node_name != expected.node_name)
    return foreign(std::format("node '{}' ({}), and the configuration describes node '{}' ({})", found.node_name,
                               hex64(found.node.value()), expected.node_name, hex64(expected.node.value())));
  return {};
}

result<void> write_identity(file_system& fs, const std::string& directory, const identity& i) {
  return replace_file(fs, join(directory, identity_name), bytes_of(encode(i)));
}

/// Whether the entry is that socket, its lock, or a directory that holds nothing else.
bool is_only_socket(file_system& fs, const std::string& entry, const std::string& socket) {
  if (entry == socket || entry == socket + ".lock") return true;
  if (!socket.starts_with(entry + '/')) return false;
  const result<std::vector<std::string>> names = fs.list(entry);
  return names &&
         std::ranges::all_of(*names, [&](const auto& n) { return is_only_socket(fs, join(entry, n), socket); });
}

/// A directory without an identity must not contain any data. An interrupted creation may have left the note that the
/// log has not begun.
result<void> check_fresh(file_system& fs, const std::string& directory, const std::string& not_begun,
                         const std::string& socket) {
  const result<std::vector<std::string>> names = fs.list(directory);
  if (!names) return names.error();
  for (const std::string& name : *names) {
    if (name == "LOCK" || name == identity_temporary || name == "lost+found" || name == not_begun) continue;
    if (name.starts_with("etcd-pairing")) continue; // `quorumd etcd` writes it before the node exists
    if (name.starts_with(new_key_name)) continue;   // the charter needs it before the first start
    if (name.starts_with("tls-")) continue;         // an invited member gets its certificate before it joins
    if (name.starts_with('.')) continue;            // it is the home of the service's user, and `mv *` leaves these
    if (!socket.empty() && is_only_socket(fs, join(directory, name), join(directory, socket))) continue;
    return error(error_code::foreign, directory,
                 std::format("the directory is not empty (it holds '{}') and has no identity of a quorumd data "
                             "directory: set node.data_dir to an empty directory",
                             name));
  }
  return {};
}

result<identity> create(file_system& fs, const std::string& path, const identity& expected, log_extent& extent,
                        coro::entropy& random, const std::function<result<void>()>& fill, const std::string& socket) {
  const result<std::optional<std::uint64_t>> reached = extent.read();
  if (!reached) return reached.error();
  const result<void> fresh = check_fresh(fs, path, *reached == 0 ? extent.name() : std::string(), socket);
  if (!fresh) return fresh.error();
  // The identity is written last. So if it exists, the note exists too.
  const result<void> noted = extent.set(0);
  if (!noted) return noted.error();
  if (fill)
    if (const result<void> filled = fill(); !filled) return filled.error();
  identity mine = expected;
  mine.incarnation = incarnation(random.next());
  mine.created = true;
  const result<void> written = write_identity(fs, path, mine);
  if (!written) return written.error();
  return mine;
}

/// A member with an identity has a log, or a note that its log has not begun. Without both, it would start again and
/// forget its votes. Only directories of the first quorumd version may lack both, if their first start did not finish.
result<void> check_log_is_there(file_system& fs, log_extent& extent, const std::string& directory) {
  const result<std::optional<std::uint64_t>> reached = extent.read();
  if (!reached) return reached.error();
  if (*reached) return {};
  const result<std::vector<std::string>> names = fs.list(directory);
  if (!names && names.error().code != error_code::not_found) return names.error();
  if (names &&
      std::any_of(names->begin(), names->end(), [](const auto& n) { return parse_segment_name(n).has_value(); }))
    return {};
  return error(error_code::corrupt, directory,
               "the log is missing, but the identity of the data directory shows that this member has run before: "
               "bring the log back, "
               "or treat this member as lost (docs/operating/troubleshooting.md says how to go on)");
}

// A marker is a file whose existence says something. Each change of it is durable.

result<bool> has_marker(file_system& fs, const std::string& marker) {
  const result<std::unique_ptr<file>> found = fs.open(marker, file_system::mode::read);
  if (!found && found.error().code != error_code::not_found) return found.error();
  return found.has_value();
}

result<void> create_marker(file_system& fs, const std::string& marker) {
  const result<std::unique_ptr<file>> made = fs.open(marker, file_system::mode::truncate);
  if (!made) return made.error();
  return fs.sync_directory(parent_of(marker));
}

result<void> remove_marker(file_system& fs, const std::string& marker) {
  const result<void> removed = fs.remove(marker);
  if (!removed && removed.error().code != error_code::not_found) return removed;
  return fs.sync_directory(parent_of(marker));
}

} // namespace

result<identity> read_identity(file_system& fs, const std::string& path) {
  const std::string file_path = join(path, identity_name);
  const result<std::vector<std::byte>> bytes = read_small_file(fs, file_path, identity_bytes_max);
  if (!bytes) return bytes.error();
  return decode(file_path, {reinterpret_cast<const char*>(bytes->data()), bytes->size()});
}

result<void> data_directory::check_cluster(const storage::identity& expected) const {
  return compare(path_, identity_, expected);
}

result<void> data_directory::move_to(file_system& fs, cluster_id cluster) {
  storage::identity moved = identity_;
  moved.cluster = cluster;
  const result<void> written = write_identity(fs, path_, moved);
  if (written) identity_ = std::move(moved);
  return written;
}

result<void> data_directory::promise(file_system& fs, std::uint32_t us) {
  if (us <= identity_.promised_us) return {};
  storage::identity promising = identity_;
  promising.promised_us = us;
  const result<void> written = write_identity(fs, path_, promising);
  if (written) identity_ = std::move(promising);
  return written;
}

result<void> data_directory::note_beginning(file_system& fs, std::vector<std::byte> beginning) {
  if (beginning == identity_.beginning) return {};
  storage::identity noted = identity_;
  noted.beginning = std::move(beginning);
  const result<void> written = write_identity(fs, path_, noted);
  if (written) identity_ = std::move(noted);
  return written;
}

result<std::unique_ptr<data_directory>> data_directory::open(file_system& fs, std::string path,
                                                             const storage::identity& expected, coro::entropy& random,
                                                             const std::function<result<void>()>& fill,
                                                             const std::string& socket) {
  const result<void> made = fs.make_directory(path);
  if (!made) return made.error();
  result<std::unique_ptr<file_lock>> lock = fs.lock(join(path, "LOCK"));
  if (!lock) {
    error why = lock.error();
    if (why.code == error_code::locked) {
      why.path = path;
      why.detail = std::format(
          "the data directory is used by a running quorumd ({}): stop it, or give this node a directory of its own",
          why.detail);
    }
    return why;
  }
  log_extent extent(fs, join(path, log_directory));
  result<storage::identity> found = read_identity(fs, path);
  if (!found && found.error().code == error_code::not_found) {
    found = create(fs, path, expected, extent, random, fill, socket);
  } else if (found) {
    const result<void> there = check_log_is_there(fs, extent, join(path, log_directory));
    if (!there) return there.error();
  }
  if (!found) return found.error();
  const result<void> same = compare(path, *found, expected);
  if (!same) return same.error();
  const std::string parts[] = {join(path, log_directory), join(path, "snapshots")};
  for (const std::string& part : parts) {
    const result<void> there = fs.make_directory(part);
    if (!there) return there.error();
  }
  const result<void> synced = fs.sync_directory(path);
  if (!synced) return synced.error();
  return std::unique_ptr<data_directory>(new data_directory(std::move(path), std::move(*lock), std::move(*found)));
}

result<void> write_new_key(file_system& fs, const std::string& path, const std::string& text) {
  if (const result<void> made = fs.make_directory(path); !made) return made;
  if (const result<void> fresh = check_fresh(fs, path, {}, {}); !fresh) return fresh;
  return replace_file(fs, join(path, new_key_name), bytes_of(text));
}

bool has_member_key(file_system& fs, const std::string& path) {
  return std::ranges::any_of(std::array{member_key_name, new_key_name}, [&](const char* name) {
    return fs.open(join(path, name), file_system::mode::read).has_value();
  });
}

namespace {

std::string marker_name(const std::string& kind, group_id group) {
  return group == group_id(1) ? kind : std::format("{}-{}", kind, group.value());
}

std::string corruption_marker_name(group_id group) {
  return marker_name("corrupt", group);
}

std::string diverged_path(const std::string& path, group_id group) {
  return join(path, marker_name("diverged", group));
}

} // namespace

result<std::string> read_corruption_marker(file_system& fs, const std::string& path, group_id group) {
  const result<std::unique_ptr<file>> f = fs.open(join(path, corruption_marker_name(group)), file_system::mode::read);
  if (!f && f.error().code == error_code::not_found) return std::string();
  if (!f) return f.error();
  const result<std::uint64_t> bytes = (*f)->size();
  if (!bytes) return bytes.error();
  std::string text(static_cast<std::size_t>(std::min<std::uint64_t>(*bytes, corruption_marker_bytes_max)), ' ');
  const result<std::size_t> read = (*f)->read(0, std::as_writable_bytes(std::span(text)));
  if (!read) return read.error();
  text.resize(*read);
  return text.empty() ? "it was noted earlier that this state is corrupt" : text;
}

result<void> write_corruption_marker(file_system& fs, const std::string& path, const std::string& why, group_id group) {
  if (!why.empty())
    return replace_file(fs, join(path, corruption_marker_name(group)),
                        bytes_of(why.substr(0, corruption_marker_bytes_max)));
  return remove_marker(fs, join(path, corruption_marker_name(group)));
}

result<bool> has_diverged(file_system& fs, const std::string& path, group_id group) {
  return has_marker(fs, diverged_path(path, group));
}

result<void> mark_diverged(file_system& fs, const std::string& path, group_id group) {
  return create_marker(fs, diverged_path(path, group));
}

result<void> clear_diverged(file_system& fs, const std::string& path, group_id group) {
  const result<void> removed = fs.remove(diverged_path(path, group));
  if (!removed) return removed.error().code == error_code::not_found ? result<void>() : removed;
  return write_corruption_marker(fs, path, {}, group);
}

} // namespace quorumd::storage
