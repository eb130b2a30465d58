#include "wire/peer_stream.hpp"

#include "coro/certificate.hpp"

#include <boost/asio/error.hpp>

#include <algorithm>
#include <bit>
#include <format>
#include <utility>

namespace quorumd::wire {
namespace {

using boost::system::error_code;
using boost::system::result;

constexpr std::size_t unsent_least = 4096; // in the kernel

outbound_options queue_options(const transport_options& o) {
  outbound_options q;
  q.pause_bytes = o.queue_pause_bytes;
  q.bytes_max = o.queue_bytes_max;
  q.block_bytes = o.block_bytes;
  q.coalesce_bytes = o.coalesce_bytes;
  return q;
}

} // namespace

peer_stream::peer_stream(coro::loop& l, const transport_options& o, std::unique_ptr<coro::stream> s,
                         frame_reader reader, peer_info info, bool dialed_here, peer_stream_events& events,
                         peer_counters& counters)
    : loop_(l)
    , options_(o)
    , stream_(std::move(s))
    , reader_(std::move(reader))
    , info_(std::move(info))
    , dialed_here_(dialed_here)
    , events_(events)
    , counters_(counters)
    , queue_(queue_options(o))
    , pace_(o.heartbeat / 2, o.block_bytes)
    , unsent_max_(o.unsent_bytes_max)
    , window_(std::make_shared<inbound_window>(l, o.inbound_bytes_max))
    , since_(l.now())
    , heard_(l.now())
    , wake_(l)
    , tasks_(l) {}

peer_stream::~peer_stream() {
  window_->close();
}

void peer_stream::start() {
  since_ = heard_ = begun_ = loop_.now();
  if (options_.bounds_delay) in_flight_.emplace();
  heed_pace();
  tasks_.spawn(run_reader());
  tasks_.spawn(run_writer());
}

void peer_stream::end(goodbye::cause why, const std::string& reason) {
  if (ended_) return;
  ended_ = true;
  replaced_ = why == goodbye::cause::duplicate;
  reason_ = reason;
  if (!queue_.mid_frame()) {
    byte_buffer last;
    encode_goodbye(last, why, reason);
    (void)stream_->write_some(last.bytes()); // a stream that accepts no more bytes ends without a goodbye
  }
  stream_->close();
  tasks_.cancel();
  events_.on_ended();
}

coro::task<void> peer_stream::join() {
  return tasks_.join();
}

void peer_stream::fail_io(const char* doing, const error_code& error) {
  end(goodbye::cause::error, error == boost::asio::error::eof ? "the other end closed the stream"
                                                              : std::format("{}: {}", doing, error.message()));
}

// --- reading ---

coro::task<void> peer_stream::run_reader() {
  decode_frames(); // the bytes that followed the greeting
  deliver();
  while (!ended_) {
    if (window_->full()) {
      paused_ = true;
      coro::task<void> room = window_->wait();
      co_await std::move(room);
      paused_ = false;
      continue;
    }
    coro::task<void> ready = stream_->readable();
    co_await std::move(ready);
    read_batch();
    deliver();
  }
}

/// Delivers the decoded messages, including complete ones that came just before the stream ended.
void peer_stream::deliver() {
  if (batch_.empty()) return;
  events_.on_messages(batch_, window_->hold(std::exchange(batch_bytes_, 0)));
  batch_.clear();
}

/// Reads the available bytes of the socket, up to a limit, and decodes them.
void peer_stream::read_batch() {
  std::size_t total = 0;
  while (!ended_ && total < options_.batch_bytes_max) {
    const std::span<std::byte> room = reader_.prepare();
    if (reader_.pending_bytes() == 0) begun_ = loop_.now();
    const result<std::size_t> got = stream_->read_some(room);
    ++counters_.reads;
    if (!got) {
      if (coro::would_block(got.error())) return;
      fail_io("reading", got.error());
      return;
    }
    reader_.commit(*got);
    total += *got;
    batch_bytes_ += *got;
    counters_.bytes_in += *got;
    heard_ = loop_.now();
    probed_ = false;
    decode_frames();
    if (*got < room.size()) return;
  }
}

void peer_stream::decode_frames() {
  while (!ended_) {
    const auto frame = reader_.next();
    if (frame && !*frame) return;
    begun_ = loop_.now();
    const std::string bad = frame ? take_frame(**frame, reader_) : frame.error().what();
    if (bad.empty()) continue;
    events_.on_bad_frame(bad);
    end(goodbye::cause::error, std::format("a bad frame: {}", bad));
  }
}

/// Returns the error in a frame, or an empty text.
std::string peer_stream::take_frame(std::span<const std::byte> frame, frame_reader& source) {
  const std::size_t before = batch_.size();
  const auto is = decode_peer(frame, source, arena_, batch_);
  if (!is) {
    batch_.resize(before); // ignore the whole frame if a part of it is invalid
    return is.error().what();
  }
  if (const auto* piece = std::get_if<frame_piece>(&*is)) {
    if (&source != &reader_) return "a piece of a piece";
    return take_piece(piece->bytes);
  }
  if (const auto* said = std::get_if<goodbye>(&*is)) {
    const bool replaced = said->why == goodbye::cause::duplicate;
    end(replaced ? said->why : goodbye::cause::error, std::format("the other end closed it: {}", said->reason));
  } else if (std::get<peer_signal>(*is) == peer_signal::probe) {
    note_queueing();
    queue_.push(traffic::control, encode_probe_reply);
    queued();
  } else if (std::get<peer_signal>(*is) == peer_signal::probe_reply && in_flight_) {
    in_flight_->replied(loop_.now());
    if (!queue_.empty()) wake_.set();
  }
  return {};
}

std::string peer_stream::take_piece(std::span<const std::byte> bytes) {
  if (!pieces_) pieces_.emplace(peer_frame_max, options_.read_bytes);
  while (!bytes.empty()) {
    const std::span<std::byte> room = pieces_->prepare();
    const std::size_t n = std::min(room.size(), bytes.size());
    std::copy_n(bytes.begin(), n, room.begin());
    pieces_->commit(n);
    bytes = bytes.subspan(n);
    for (auto whole = pieces_->next();; whole = pieces_->next()) {
      if (!whole) return whole.error().what();
      if (!*whole) break;
      if (std::string bad = take_frame(**whole, *pieces_); !bad.empty() || ended_) return bad;
    }
  }
  return {};
}

// --- writing ---

coro::task<void> peer_stream::run_writer() {
  bool full = false;
  while (!ended_) {
    if (in_flight_) heed_window();
    const std::span<const std::byte> block = queue_.next();
    if (block.empty()) {
      pace_.idle();
      coro::task<void> woken = wake_.wait();
      co_await std::move(woken);
      continue;
    }
    const result<std::size_t> put = stream_->write_some(block);
    ++counters_.writes;
    if (put) {
      // New room is a sign of life. On a slow line, the answer to a probe waits for a large frame.
      if (std::exchange(full, false)) {
        heard_ = loop_.now();
        probed_ = false;
        pace_.room(heard_);
      }
      pace_.written(*put);
      heed_pace();
      queue_.written(*put);
      counters_.bytes_out += *put;
      counters_.write_bytes.record(*put);
      const coro::time_point now = loop_.now();
      // Bytes that were queued since then are about as old.
      counters_.queue_waits.record(now - std::exchange(queued_since_, now));
      note_room();
      continue;
    }
    if (!coro::would_block(put.error())) {
      read_batch(); // the last answers of a member that has stopped
      deliver();
      fail_io("writing", put.error());
      break;
    }
    full = true;
    coro::task<void> ready = stream_->writable();
    co_await std::move(ready);
  }
}

/// A control frame waits for the bytes chosen before it, and for those in the kernel.
void peer_stream::heed_pace() {
  queue_.set_ahead(pace_.bytes());
  const std::size_t unsent = std::min(options_.unsent_bytes_max, std::max(unsent_least, std::bit_floor(pace_.bytes())));
  if (unsent == unsent_max_) return;
  unsent_max_ = unsent;
  stream_->limit_unsent(unsent);
}

void peer_stream::heed_window() {
  if (in_flight_->wants_probe(queue_.data_sent(), loop_.now())) queue_probe();
  queue_.set_ahead(std::min(pace_.bytes(), in_flight_->step()));
  queue_.limit_data(in_flight_->is_open(queue_.data_sent()) ? in_flight_->step() : 0);
}

void peer_stream::send(const peer_message& m) {
  if (ended_) return;
  note_queueing();
  queue_.push(m);
  queued();
}

void peer_stream::send(group_id group, const raft::message& m) {
  if (ended_) return;
  note_queueing();
  queue_.push(group, m);
  queued();
}

void peer_stream::note_queueing() {
  if (queue_.empty()) queued_since_ = loop_.now();
}

void peer_stream::queued() {
  wake_.set();
  events_.on_queue(queue_.bytes());
  if (queue_.over_limit()) {
    end(goodbye::cause::error,
        std::format("more than {} bytes wait to be written: the other end does not read", options_.queue_bytes_max));
    return;
  }
  if (writable_ && queue_.full()) {
    writable_ = false;
    events_.on_writable(false);
  }
}

void peer_stream::note_room() {
  events_.on_queue(queue_.bytes());
  if (writable_ || queue_.full()) return;
  writable_ = true;
  events_.on_writable(true);
}

// --- signs of life ---

void peer_stream::probe() {
  if (ended_ || probed_) return;
  probed_ = true;
  probed_at_ = loop_.now();
  queue_probe();
  queued();
}

void peer_stream::queue_probe() {
  note_queueing();
  queue_.push(traffic::control, encode_probe);
  if (in_flight_) in_flight_->probed(queue_.data_sent(), loop_.now());
}

coro::time_point peer_stream::watch(coro::duration probe_after, coro::duration patience) {
  const coro::duration reply_time = std::max(patience / 2, in_flight_ ? in_flight_->reply_time() : coro::duration());
  const coro::time_point now = loop_.now();
  if (paused_) heard_ = begun_ = now; // this node itself has stopped reading
  // A frame with a damaged length would swallow all following ones.
  if (!ended_ && reader_.pending_bytes() != 0 && now - begun_ > options_.frame_time_max) {
    const std::string bad = "it did not arrive completely in time";
    events_.on_bad_frame(bad);
    end(goodbye::cause::error, std::format("a bad frame: {}", bad));
  }
  if (const coro::secured* const tls = coro::as_secured(*stream_); tls != nullptr && tls->revoked())
    end(goodbye::cause::error, "the certificate of the other end was revoked, or a CA above it was");
  const coro::time_point due = probed_ ? std::max(probed_at_ + reply_time, heard_ + patience) : heard_ + probe_after;
  if (ended_ || now < due) return due;
  if (probed_) {
    const auto silent = std::chrono::duration_cast<std::chrono::milliseconds>(now - heard_);
    end(goodbye::cause::error, std::format("silent for {} ms", silent.count()));
  } else {
    probe();
  }
  return now + probe_after;
}

} // namespace quorumd::wire
