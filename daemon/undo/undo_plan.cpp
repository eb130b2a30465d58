#include "daemon/undo/undo_plan.hpp"

#include "consensus/types/crc32c.hpp"
#include "consensus/types/invariant.hpp"
#include "consensus/types/little_endian.hpp"

#include <array>

namespace quorumd::client {

// The file begins with three u64: the offset of the first open step or 0, the preview's timeline, and its time. Records
// follow: checksum of the rest u32, has a value u32, bytes of key and value u32 each, revision u64, key, value. The
// first record has the format's name, the source, and the preview's revision. The last one has no key.

namespace {

constexpr const char* plan_format = "quorumd-undo-1";
constexpr std::size_t plan_head_bytes = 24;
constexpr std::size_t step_head_bytes = 24;

std::span<std::byte> plan_bytes(std::string& text) {
  return std::as_writable_bytes(std::span(text));
}

std::string encode_step(const undo_step& step) {
  std::string out = std::string(step_head_bytes, '\0') + step.key + step.value.value_or("");
  std::byte* const at = plan_bytes(out).data();
  store_le<std::uint32_t>(at + 4, step.value ? 1 : 0);
  store_le<std::uint32_t>(at + 8, step.key.size());
  store_le<std::uint32_t>(at + 12, step.value ? step.value->size() : 0);
  store_le(at + 16, step.seen.value());
  store_le(at, crc32c(plan_bytes(out).subspan(4)));
  return out;
}

storage::error damaged_plan(const storage::file& f) {
  return {storage::error_code::corrupt, f.path(),
          "this is no whole plan of an undo. Move it away, or choose another --plan"};
}

} // namespace

undo_draft::undo_draft(std::unique_ptr<storage::new_file> file, const undo_origin& origin)
    : file_(std::move(file))
    , buffer_(plan_head_bytes, '\0') {
  store_le(&plan_bytes(buffer_)[8], origin.preview.timeline.value());
  store_le(&plan_bytes(buffer_)[16], origin.unix_ms);
  buffer_ += encode_step({plan_format, origin.source, origin.preview.at});
}

storage::result<void> undo_draft::add(const undo_step& step) {
  QUORUMD_INVARIANT(!step.key.empty(), "only the last record of a plan has no key");
  constexpr std::size_t buffer_bytes = std::size_t{4} * 1024 * 1024;
  buffer_ += encode_step(step);
  return buffer_.size() < buffer_bytes ? storage::result<void>() : file_->append(std::exchange(buffer_, {}));
}

storage::result<void> undo_draft::publish(const std::string& path) {
  const auto written = file_->append(buffer_ + encode_step({}));
  return written ? file_->publish(path) : written;
}

storage::result<undo_plan> undo_plan::open(storage::file_system& files, const std::string& path) {
  auto file = files.open(path, storage::file_system::mode::write);
  const auto size = file ? (*file)->size() : file.error();
  if (!size) return size.error();
  undo_plan plan;
  plan.file_ = std::move(*file);
  plan.size_ = *size;
  plan.next_ = plan_head_bytes;
  std::array<std::byte, plan_head_bytes> head{};
  const auto first = plan.read_step();
  if (!first || first->key != plan_format || !storage::read_exactly(*plan.file_, 0, head))
    return damaged_plan(*plan.file_);
  plan.origin_ = {first->value.value_or(""),
                  {kv::timeline_id(load_le<std::uint64_t>(&head[8])), first->seen},
                  load_le<std::uint64_t>(&head[16])};
  plan.next_ = std::max(plan.next_, load_le<std::uint64_t>(head.data()));
  plan.has_ended_ = plan.next_ == plan.size_;
  return plan;
}

storage::result<undo_step> undo_plan::read_step() {
  std::array<std::byte, step_head_bytes> head{};
  if (!storage::read_exactly(*file_, next_, head)) return damaged_plan(*file_);
  const std::size_t key_bytes = load_le<std::uint32_t>(&head[8]);
  const std::size_t bytes = key_bytes + load_le<std::uint32_t>(&head[12]);
  std::string both(std::min<std::uint64_t>(bytes, size_ - next_), '\0');
  if (!storage::read_exactly(*file_, next_ + head.size(), plan_bytes(both)) ||
      load_le<std::uint32_t>(head.data()) != crc32c(plan_bytes(both), crc32c(std::span(head).subspan(4))))
    return damaged_plan(*file_);
  next_ += head.size() + bytes;
  return undo_step{both.substr(0, key_bytes),
                   head[4] != std::byte() ? std::optional(both.substr(key_bytes)) : std::nullopt,
                   revision(load_le<std::uint64_t>(&head[16]))};
}

storage::result<std::vector<undo_step>> undo_plan::next() {
  constexpr std::size_t steps_max = 120; // nested transactions share the limit of 128 operations
  constexpr std::size_t batch_bytes = std::size_t{256} * 1024;
  std::vector<undo_step> all;
  for (const std::uint64_t begin = next_; !has_ended_ && all.size() != steps_max && next_ - begin < batch_bytes;) {
    auto step = read_step();
    if (!step) return step.error();
    if (step->key.empty()) has_ended_ = next_ == size_;
    if (step->key.empty() && !all.empty()) break; // a postponed step may repeat one of these
    if (!step->key.empty()) all.push_back(std::move(*step));
  }
  return all;
}

storage::result<void> undo_plan::mark_done(const std::vector<undo_step>& postponed) {
  for (const undo_step& step : postponed) {
    std::string again = encode_step(step) + encode_step({});
    if (auto written = file_->write(size_ + postponed_bytes_, plan_bytes(again)); !written) return written;
    if (auto synced = file_->sync(); !synced) return synced;
    postponed_bytes_ += again.size();
  }
  std::array<std::byte, 8> done{};
  store_le(done.data(), next_);
  return file_->write(0, done); // no sync, because a step can be repeated
}

} // namespace quorumd::client
