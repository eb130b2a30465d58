#include "daemon/archive/history_folder.hpp"

#include "consensus/types/hex.hpp"

#include <format>
#include <set>

namespace quorumd::archive {

namespace {

template <class T>
coro::task<result<std::optional<T>>> read_record(object_store* store, std::string path, bool may_be_damaged = true) {
  const auto bytes = co_await store->read(path, 0);
  const result<T> found = bytes ? T::decode(*bytes) : bytes.error();
  if (found) co_return std::optional(*found);
  if (found.error().is == failure::kind::missing || (may_be_damaged && found.error().is == failure::kind::damaged))
    co_return std::optional<T>();
  co_return failure{found.error().is, std::format("{}: {}", path, found.error().text)};
}

} // namespace

coro::task<result<std::vector<history_folder>>> history_folder::all_in(object_store* store) {
  std::vector<history_folder> all;
  const object_store::visitor collect = [&](std::string_view name) {
    if (name.size() == 16 && bytes_of_hex(name)) all.emplace_back(*store, std::string(name));
  };
  const auto listed = co_await store->list("", "", collect);
  if (!listed) co_return listed.error();
  co_return all;
}

coro::task<result<std::optional<head>>> history_folder::read_head() const {
  return read_record<head>(store_, name_ + '/' + head_name);
}

coro::task<result<std::optional<policy>>> history_folder::read_policy() const {
  return read_record<policy>(store_, name_ + '/' + policy_name, false); // no other object can stand in for it
}

coro::task<result<std::vector<head>>> history_folder::read_intents(std::uint64_t after_ms) const {
  std::set<object_name> newest;
  const object_store::visitor collect = [&](std::string_view name) {
    const auto o = object_name::named(name);
    if (o && o->is == object_name::kind::intent && o->at_ms > after_ms) newest.insert(*o);
    if (newest.size() > intents_max) newest.erase(newest.begin());
  };
  const auto listed = co_await store_->list(name_, object_name{.at_ms = after_ms}.name(), collect);
  if (!listed) co_return listed.error();
  std::vector<head> all;
  for (const object_name& o : newest) {
    const auto one = co_await read_record<head>(store_, path_of(o));
    if (!one) co_return one.error();
    if (*one) all.push_back(**one);
  }
  co_return all;
}

coro::task<result<chains>> history_folder::read_chains() const {
  auto end = co_await read_head(); // first, so that the listing has its piece
  if (!end) co_return end.error();
  std::vector<object_name> all;
  const object_store::visitor collect = [&](std::string_view name) {
    if (const auto o = object_name::named(name)) all.push_back(*o);
  };
  const auto listed = co_await store_->list(name_, "", collect);
  if (!listed) co_return listed.error();
  co_return chains(std::move(all), std::move(*end));
}

coro::task<result<>> history_folder::read(object_name o, const age_keys* identities, byte_sink to) const {
  unpacker content(o.is_encrypted ? identities : nullptr, std::move(to));
  for (std::uint64_t offset = 0;; offset += part_bytes) {
    const auto part = co_await store_->read(path_of(o), offset);
    if (auto taken = part ? content.add(*part) : part.error(); !taken) co_return taken;
    if (part->size() < part_bytes) co_return content.finish();
  }
}

coro::task<result<std::vector<section>>> history_folder::read_piece(object_name o, const age_keys* identities) const {
  std::string content;
  const byte_sink collect = [&content](std::string_view bytes) {
    content += bytes;
    return content.size() <= piece_bytes_max ? result<>() : damaged("it is too large");
  };
  const auto fetched = co_await read(o, identities, collect);
  co_return fetched ? parse_piece(content, o) : fetched.error();
}

coro::task<result<>> history_folder::write(std::string name, std::string bytes) const {
  upload one{name_ + '/' + name};
  const auto written = co_await drain(&one, &bytes, true);
  if (!written) co_await abandon(one);
  co_return written;
}

coro::task<result<>> history_folder::drain(upload* to, std::string* bytes, bool ends) const {
  for (; bytes->size() > part_bytes; bytes->erase(0, part_bytes)) {
    const auto written = co_await store_->write(to, std::string_view(*bytes).substr(0, part_bytes), false);
    if (!written) co_return written;
  }
  if (!ends) co_return result<>();
  co_return co_await store_->write(to, *bytes, true);
}

coro::task<void> history_folder::abandon(upload u) const {
  if (!u.id.empty()) (void)co_await store_->abandon(std::move(u));
}

coro::task<result<>> history_folder::prune(std::vector<object_name> expired, std::uint64_t uploads_before_ms) const {
  for (const object_name& o : expired) {
    const auto removed = co_await store_->remove(path_of(o));
    if (!removed) co_return removed;
  }
  const auto uploads = co_await store_->unfinished(name_);
  if (!uploads) co_return uploads.error();
  for (const upload& u : *uploads)
    if (const auto o = object_name::named(u.name.substr(name_.size() + 1)); o && o->at_ms < uploads_before_ms)
      co_await abandon(u);
  co_return result<>();
}

} // namespace quorumd::archive
