#include "consensus/storage/inspect.hpp"

#include "consensus/storage/backup_file.hpp"
#include "consensus/storage/data_directory.hpp"
#include "consensus/storage/member_log.hpp"
#include "consensus/storage/segment_reader.hpp"
#include "consensus/storage/snapshot_file.hpp"
#include "consensus/storage/snapshot_format.hpp"
#include "consensus/storage/wal_format.hpp"
#include "consensus/storage/wal_recovery_impl.hpp"
#include "consensus/types/hex.hpp"
#include "coro/utc.hpp"

#include <algorithm>
#include <format>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::storage {
namespace {

std::string text(std::uint64_t v) {
  return std::to_string(v);
}

template <class Tag>
std::string text(strong_u64<Tag> v) {
  return std::to_string(v.value());
}

std::string list(const std::vector<node_id>& ids) {
  std::string s;
  for (const node_id id : ids) s += (s.empty() ? "" : ",") + hex64(id.value());
  return s.empty() ? "none" : s;
}

std::string describe(const snapshot_mark& m) {
  std::string s = std::format("index {} term {} voters {}", text(m.index), text(m.term), list(m.members.voters));
  if (!m.members.outgoing.empty()) s += std::format(" outgoing {}", list(m.members.outgoing));
  if (!m.members.learners.empty()) s += std::format(" learners {}", list(m.members.learners));
  return s;
}

std::string describe(const hard_state& h) {
  return std::format("term {} vote {}", text(h.term), h.vote ? hex64(h.vote.value()) : "none");
}

struct describe_record {
  std::string operator()(const opening_record& r) const {
    return std::format("opening: {} commit {}, log begins after {}, snapshot at {}", describe(r.hard), text(r.commit),
                       describe(r.start), text(r.snapshot.index));
  }
  std::string operator()(const hard_record& r) const { return describe(r.hard); }
  std::string operator()(const install_record& r) const {
    return std::format("log starts again after {}", describe(r.mark));
  }
  std::string operator()(const commit_record& r) const { return std::format("commit {}", text(r.index)); }
  std::string operator()(const prefix_record& r) const {
    return std::format("log begins after index {} term {}, snapshot at {}", text(r.start), text(r.start_term),
                       describe(r.mark));
  }
  std::string operator()(const moved_record& r) const { return std::format("moved {}", (*this)(r.entries)); }
  std::string operator()(const entries_record& r) const {
    std::string s =
        std::format("entries {} to {}, {} bytes", text(r.first), text(r.first + (r.count - 1)), text(r.bytes.size()));
    const std::optional<entry_header> h = read_entry_header(r.bytes);
    return h ? std::format("{}, term {}", s, text(h->term)) : s;
  }
};

/// Checks every payload against its own checksum.
std::string check_entries(const record& r) {
  const auto* entries = std::get_if<entries_record>(&r.body);
  if (const auto* moved = std::get_if<moved_record>(&r.body)) entries = &moved->entries;
  if (entries == nullptr) return {};
  const chunk_ref chunk = chunk_ref::allocate(entries->bytes.size());
  std::copy(entries->bytes.begin(), entries->bytes.end(), chunk.data());
  std::span<const std::byte> rest(chunk.data(), entries->bytes.size());
  for (std::uint32_t i = 0; i < entries->count; ++i) {
    const entry::parsed p = entry::parse(chunk, rest, r.group);
    const std::string name = std::format("entry {}: ", text(entries->first + i));
    if (!p.value) return name + quorumd::describe(p.error);
    if (p.value->index() != entries->first + i) return name + "it has another index";
    rest = rest.subspan(p.value->encoded().size());
  }
  return {};
}

/// The file alone does not show which case applies.
constexpr const char* what_a_start_does =
    ". If this is the newest snapshot, a start skips it if the log reaches back to an older whole one, or to "
    "the cluster's beginning, and fails otherwise ('inspect wal' shows which); removing the file changes "
    "nothing about that";

/// The log is a directory in the data directory.
std::string data_directory_of(const std::string& log) {
  const std::string_view name = std::string_view(log).substr(log.rfind('/') + 1);
  return name == "." || name == ".." ? join(log, "..") : parent_of(log);
}

class wal_walk {
 public:
  enum class scope : std::uint8_t { segment, directory };

  wal_walk(file_system& fs, const inspection_sink& sink, const std::string& log, scope s)
      : fs_(fs)
      , sink_(sink)
      , is_member_(has_member_key(fs, data_directory_of(log)))
      , file_damage_(is_member_ && s == scope::directory ? inspected_kind::damage : inspected_kind::problem) {}

  result<void> segment(const std::string& path) {
    const result<std::unique_ptr<segment_reader>> opened = segment_reader::open(fs_, path);
    if (!opened) return opened.error();
    segment_reader& reader = **opened;
    const parsed_segment_header& parsed = reader.header();
    if (parsed.state == header_state::other_version) {
      tell(inspected_kind::problem, path, 0, block_bytes,
           std::format("format version {}, not readable here", text(parsed.version)));
      return {};
    }
    if (parsed.state != header_state::good) return without_header(reader);
    const segment_header& h = parsed.header;
    const std::string name = path.substr(path.rfind('/') + 1);
    const std::string life = name == segment_name(h.sequence)
                                 ? ""
                                 : " (from an earlier use of the file, which was recycled and not started yet)";
    tell(inspected_kind::segment, path, 0, block_bytes,
         std::format("segment {} id {}, first batch {}, previous id {} ends at {}, oldest needed segment {}{}",
                     text(h.sequence), hex64(h.id), text(h.first_number), hex64(h.previous_id), text(h.previous_end),
                     text(h.oldest), life));
    return batches(reader, h);
  }

  /// Reports errors of the whole directory that would stop a start, although each segment may be sound.
  result<void> whole(const std::string& directory) {
    const result<std::vector<group_snapshot>> snapshots = snapshots_beside(directory);
    if (!snapshots) return snapshots.error();
    const result<void> checked = is_member_ ? check_member(directory, *snapshots) : check_raft(directory, *snapshots);
    if (checked) return {};
    const error& e = checked.error();
    if (e.code != error_code::corrupt && e.code != error_code::foreign) return e;
    tell(inspected_kind::problem, e.path, e.offset.value_or(0), 0, e.message());
    return {};
  }

 private:
  result<void> check_raft(const std::string& directory, std::span<const group_snapshot> snapshots) {
    const auto checked = read_log(fs_, directory, snapshots);
    if (!checked) return checked.error();
    for (const recovered_group& g : *checked)
      if (g.lost)
        tell(inspected_kind::problem, directory, 0, 0,
             std::format("group {}: the log has lost its end, and may lack acknowledged entries after entry {}. A "
                         "start gets them from the other members",
                         text(g.group), text(g.last)));
    return {};
  }

  /// Takes the steps of a HotStuff member's start, up to its first write.
  result<void> check_member(const std::string& directory, std::span<const group_snapshot> snapshots) {
    const wal_options options{.refetched = member_chain_group};
    coro::system_entropy random;
    const recovery_progress progress;
    recovery r(fs_, directory, options, random, progress);
    if (result<void> scanned = r.scan(); !scanned) return scanned;
    if (result<void> replayed = r.replay(); !replayed) return replayed;
    return r.would_open(snapshots, [&](const lost_end& lost) {
      result<void> allowed = check_member_loss(lost);
      if (allowed)
        tell(inspected_kind::damage, lost.why.path, lost.why.offset.value_or(0), 0,
             std::format("{}. No vote is lost, and a start gets the blocks from the other members", lost.why.detail));
      return allowed;
    });
  }

  /// A segment without a header was never started, unless a batch follows. Then the header existed and was damaged.
  result<void> without_header(segment_reader& reader) {
    const result<std::optional<std::uint64_t>> proof = reader.find_proof_without_header();
    if (!proof) return proof.error();
    if (*proof)
      tell(file_damage_, reader.path(), 0, block_bytes, damaged_header_text);
    else
      tell(inspected_kind::end, reader.path(), 0, 0,
           "no segment header: prepared and never started, as far as this file shows");
    return {};
  }

  result<std::vector<group_snapshot>> snapshots_beside(const std::string& log) {
    const std::string directory = join(log.substr(0, log.rfind('/')), "snapshots");
    const result<std::vector<group_id>> groups = snapshot_groups(fs_, directory);
    if (!groups) return groups.error();
    std::vector<group_snapshot> found;
    for (const group_id group : *groups) {
      const result<newest_snapshot_result> newest = newest_snapshot(fs_, directory, group);
      if (!newest) return newest.error();
      if (newest->newest) found.push_back({.group = group, .mark = newest->newest->info.mark});
    }
    return found;
  }

  result<void> batches(segment_reader& reader, const segment_header& h) {
    std::uint64_t offset = block_bytes;
    for (std::uint64_t number = h.first_number;; ++number) {
      const result<segment_reader::batch> b = reader.read(offset, {h.id, number});
      if (!b) return b.error();
      if (b->state == segment_reader::found::good) {
        batch(reader.path(), offset, *b, b->records);
      } else {
        const auto damaged = readable_despite_damage(reader, offset, {h.id, number});
        if (!damaged) return damaged.error();
        if (damaged->empty()) return end(reader, h, offset, number, b->why);
        batch(reader.path(), offset, *b, std::span(*damaged).subspan(batch_header_bytes, b->header.length));
      }
      offset += b->padded;
    }
  }

  /// The bytes of a HotStuff member's batch in which only payloads or padding are damaged. Otherwise empty.
  result<std::vector<std::byte>> readable_despite_damage(segment_reader& reader, std::uint64_t offset,
                                                         const segment_reader::expected& e) const {
    if (!is_member_) return std::vector<std::byte>();
    result<std::optional<segment_reader::damaged_batch>> d = reader.read_damaged(offset, e);
    if (!d) return d.error();
    std::optional<segment_reader::damaged_batch>& found = *d;
    const auto is_tolerated = [this](const lost_payload& l) {
      return l.header.group == member_chain_group || file_damage_ == inspected_kind::damage;
    };
    if (!found || !std::ranges::all_of(found->lost, is_tolerated)) return std::vector<std::byte>();
    return std::move(found->bytes);
  }

  void batch(const std::string& path, std::uint64_t offset, const segment_reader::batch& b,
             std::span<const std::byte> bytes) {
    tell(inspected_kind::batch, path, offset, b.padded,
         std::format("batch {}, durable up to {}, {} records in {} bytes", text(b.header.number),
                     text(b.header.durable), text(b.header.records), text(b.header.length)));
    const bool is_whole = b.state == segment_reader::found::good;
    if (!is_whole)
      tell(inspected_kind::damage, path, offset, b.padded,
           std::format("{}: payloads or padding are damaged or torn", b.why));
    record_reader records(bytes);
    while (const std::optional<record> r = records.next()) {
      const std::uint64_t at =
          offset + batch_header_bytes + static_cast<std::uint64_t>(r->encoded.data() - bytes.data());
      tell(inspected_kind::record, path, at, r->encoded.size(),
           std::format("group {}: {}", text(r->group), std::visit(describe_record(), r->body)));
      const std::string problem = check_entries(*r);
      if (problem.empty()) continue;
      if (is_member_ && r->group == member_chain_group)
        tell(inspected_kind::damage, path, at, r->encoded.size(),
             std::format("{}. The member fetches this block again if it needs it", problem));
      else
        tell(is_whole ? inspected_kind::problem : file_damage_, path, at, r->encoded.size(), problem);
    }
    if (!records.problem().empty()) tell(inspected_kind::problem, path, offset, b.padded, records.problem());
  }

  result<void> end(segment_reader& reader, const segment_header& h, std::uint64_t offset, std::uint64_t number,
                   const std::string& why) {
    const result<std::optional<std::uint64_t>> proof = reader.find_proof(offset, h.id, number);
    if (!proof) return proof.error();
    if (*proof)
      tell(file_damage_, reader.path(), offset, 0,
           std::format("corrupt: {}, but the batch at offset {} says that batch {} was durable", why, text(**proof),
                       text(number)));
    else
      tell(inspected_kind::end, reader.path(), offset, 0, std::format("ends before batch {}: {}", text(number), why));
    return {};
  }

  void tell(inspected_kind k, const std::string& path, std::uint64_t offset, std::uint64_t bytes, std::string what) {
    sink_({k, path, offset, bytes, std::move(what)});
  }

  file_system& fs_;
  const inspection_sink& sink_;
  const bool is_member_; ///< whether the log belongs to a HotStuff member
  /// A file does not show whether a start needs its damaged part. For a member's directory, whole() decides that.
  const inspected_kind file_damage_;
};

} // namespace

result<void> inspect_wal(file_system& fs, const std::string& given, const inspection_sink& sink) {
  std::string path = given;
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  result<std::vector<std::string>> names = fs.list(path);
  // A file, or nothing: opening it shows which.
  if (!names) return wal_walk(fs, sink, parent_of(path), wal_walk::scope::segment).segment(path);
  const auto has = [&](std::string_view name) { return std::find(names->begin(), names->end(), name) != names->end(); };
  if (has("wal") || has("identity")) { // a data directory
    path = join(path, "wal");
    names = fs.list(path);
    if (!names && names.error().code == error_code::not_found)
      return error(error_code::not_found, path, "the data directory has no log");
    if (!names) return names.error();
  }
  wal_walk walk(fs, sink, path, wal_walk::scope::directory);
  std::size_t segments = 0;
  for (const std::string& name : *names) {
    if (!parse_segment_name(name)) continue;
    ++segments;
    const result<void> walked = walk.segment(join(path, name));
    if (!walked) return walked;
  }
  const result<void> whole = walk.whole(!path.contains('/') ? "./" + path : path);
  if (!whole) return whole;
  if (segments == 0) return error(error_code::not_found, path, "there are no log segments here");
  return {};
}

namespace {

result<void> inspect_blocks(snapshot_reader& reader, const std::string& path, const inspection_sink& sink) {
  const snapshot_info& info = reader.info();
  sink({inspected_kind::snapshot, path, 0, reader.bytes(),
        std::format("snapshot of cluster {} group {}, {}{}{}", hex64(info.cluster.value()), text(info.group),
                    describe(info.mark), info.is_packed ? ", packed" : "",
                    info.created_unix_ms == 0 ? ""
                                              : std::format(", created at {}", coro::utc_text(info.created_unix_ms)))});
  std::vector<std::byte> block;
  for (std::uint64_t n = 1;; ++n) {
    const std::uint64_t at = reader.position();
    const result<bool> more = reader.next(block);
    if (!more) {
      if (more.error().code != error_code::corrupt) return more.error();
      sink({inspected_kind::problem, path, more.error().offset.value_or(at), 0,
            more.error().detail + what_a_start_does});
      return {};
    }
    if (!*more) {
      sink({inspected_kind::end, path, at, reader.bytes() - at, std::format("whole: {} blocks", text(n - 1))});
      return {};
    }
    const std::uint64_t stored = reader.position() - at - snapshot_block_head_bytes;
    sink({inspected_kind::block, path, at, stored,
          std::format("block {}, {} bytes{}", text(n), text(stored),
                      stored == block.size() ? "" : std::format(", compressed from {}", text(block.size())))});
  }
}

/// Inspects each snapshot in a directory of snapshots or in a data directory.
result<void> inspect_snapshots_in(file_system& fs, const std::string& path, const std::vector<std::string>& names,
                                  const inspection_sink& sink) {
  if (std::binary_search(names.begin(), names.end(), "snapshots"))
    return inspect_snapshot(fs, join(path, "snapshots"), sink);
  bool found = false;
  for (const std::string& name : names) {
    if (!parse_snapshot_name(name, snapshot_published)) continue;
    found = true;
    if (auto read = inspect_snapshot(fs, join(path, name), sink); !read) return read;
  }
  if (!found) return error(error_code::not_found, path, "there is no snapshot here");
  return {};
}

} // namespace

result<void> inspect_snapshot(file_system& fs, const std::string& path, const inspection_sink& sink) {
  if (const auto names = fs.list(path)) return inspect_snapshots_in(fs, path, *names, sink);
  const auto parts = open_backup(fs, path);
  if (!parts) {
    const error& e = parts.error();
    if (e.code != error_code::corrupt && e.code != error_code::version) return e;
    if (!parse_snapshot_name(std::string_view(path).substr(path.rfind('/') + 1), snapshot_published))
      return error(error_code::not_found, path, std::format("this is not a snapshot: {}", e.detail));
    sink({inspected_kind::problem, path, e.offset.value_or(0), 0, e.detail + what_a_start_does});
    return {};
  }
  for (const auto& part : *parts)
    if (auto read = inspect_blocks(*part, path, sink); !read) return read;
  return {};
}

} // namespace quorumd::storage
