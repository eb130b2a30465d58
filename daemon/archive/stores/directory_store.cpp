#include "daemon/archive/stores/directory_store.hpp"

#include "consensus/types/hex.hpp"

#include <algorithm>

namespace quorumd::archive {

namespace {

/// An upload grows in the file NAME.part-ID.
constexpr const char* part_infix = ".part-";

} // namespace

coro::task<result<>> directory_store::list(std::string folder, std::string after, visitor visit) {
  const auto names = files_.list(folder.empty() ? path_ : storage::join(path_, folder));
  if (!names) co_return names.error().code == storage::error_code::not_found ? result<>() : failure::of(names.error());
  for (const std::string& name : *names)
    if (name > after) visit(name);
  co_return result<>();
}

coro::task<result<std::string>> directory_store::read(std::string name, std::uint64_t offset) {
  const auto file = files_.open(storage::join(path_, name), storage::file_system::mode::read);
  const auto size = file ? (*file)->size() : file.error();
  if (!size) co_return failure::of(size.error());
  std::string out(std::min<std::uint64_t>(part_bytes, *size - std::min(*size, offset)), '\0');
  if (auto got = storage::read_exactly(**file, offset, std::as_writable_bytes(std::span(out))); !got)
    co_return damaged(got.error().message());
  co_return out;
}

storage::result<void> directory_store::append(upload& to, std::string_view part, bool is_last) {
  using enum storage::file_system::mode;
  const std::string path = storage::join(path_, to.name);
  if (to.id.empty()) {
    if (auto made = files_.make_directory(storage::parent_of(path)); !made) return made;
    to.id = hex64(entropy_.next());
  }
  const auto file = files_.open(path + part_infix + to.id, to.parts.empty() ? truncate : write);
  if (!file) return file.error();
  if (auto written = (*file)->write(to.parts.size() * part_bytes, bytes_in(part)); !written) return written;
  to.parts.emplace_back();
  if (auto synced = (*file)->sync(); !synced || !is_last) return synced;
  if (auto renamed = files_.rename(path + part_infix + to.id, path); !renamed) return renamed;
  return files_.sync_directory(storage::parent_of(path));
}

coro::task<result<>> directory_store::write(upload* to, std::string_view part, bool is_last) {
  co_return checked(append(*to, part, is_last));
}

coro::task<result<>> directory_store::remove(std::string name) {
  const auto removed = files_.remove(storage::join(path_, name));
  co_return removed || removed.error().code == storage::error_code::not_found ? result<>() : checked(removed);
}

coro::task<result<std::vector<upload>>> directory_store::unfinished(std::string folder) {
  std::vector<upload> all;
  const visitor collect = [&](std::string_view name) {
    if (const std::size_t at = name.find(part_infix); at != std::string_view::npos)
      all.push_back({folder + '/' + std::string(name.substr(0, at)), std::string(name.substr(name.rfind('-') + 1))});
  };
  const auto listed = co_await list(folder, "", collect);
  if (!listed) co_return listed.error();
  co_return all;
}

coro::task<result<>> directory_store::abandon(upload u) {
  return remove(u.name + part_infix + u.id);
}

} // namespace quorumd::archive
