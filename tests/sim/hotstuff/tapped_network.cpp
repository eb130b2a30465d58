#include "tests/sim/hotstuff/tapped_network.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <variant>
#include <vector>

namespace quorumd::sim {

class tapped_network::tapped_stream final : public coro::stream {
 public:
  tapped_stream(tapped_network& owner, std::unique_ptr<coro::stream> inner)
      : owner_(owner)
      , inner_(std::move(inner)) {}
  ~tapped_stream() override { leave(); }

  void send(std::span<const std::byte> bytes) {
    unsent_.append(bytes);
    flush();
  }

 private:
  struct direction {
    wire::frame_reader frames{wire::peer_frame_max, 4096};
    wire::frame_reader pieces{wire::peer_frame_max, 4096};
    bool has_greeted = false;
  };

  boost::system::result<std::size_t> read_some(std::span<std::byte> into) override {
    flush();
    const auto got = inner_->read_some(into);
    if (got) split(in_, in_.frames, into.first(*got));
    return got;
  }
  /// Takes all bytes. The rest that finds no room leaves with a later read or write.
  boost::system::result<std::size_t> write_some(std::span<const std::byte> from) override {
    split(out_, out_.frames, from);
    flush();
    if (error_) return error_;
    return from.size();
  }
  coro::task<void> readable() override { return inner_->readable(); }
  coro::task<void> writable() override { return inner_->writable(); }
  void close() override {
    leave();
    inner_->close();
  }
  void abort() override {
    leave();
    inner_->abort();
  }
  void heed_abort() override { inner_->heed_abort(); }
  void limit_unsent(std::size_t) override {}
  [[nodiscard]] const std::string& remote() const override { return inner_->remote(); }
  [[nodiscard]] std::optional<coro::credentials> peer_credentials() const override { return std::nullopt; }

  void leave() {
    std::erase_if(owner_.streams_, [this](const auto& each) { return each.second == this; });
  }

  void flush() {
    while (!unsent_.empty() && !error_) {
      const auto written = inner_->write_some(unsent_.bytes());
      if (!written && coro::would_block(written.error())) return;
      if (written)
        unsent_.consume(*written);
      else
        error_ = written.error();
    }
  }

  void split(direction& d, wire::frame_reader& reader, std::span<const std::byte> bytes) {
    while (!bytes.empty()) {
      const std::span<std::byte> room = reader.prepare();
      const std::size_t n = std::min(room.size(), bytes.size());
      std::ranges::copy(bytes.first(n), room.begin());
      reader.commit(n);
      bytes = bytes.subspan(n);
      for (auto frame = reader.next(); frame && *frame; frame = reader.next()) {
        const bool is_taken = std::exchange(d.has_greeted, true) ? take(d, reader, **frame) : take_greeting(d, **frame);
        if (!is_taken && &d == &out_) pass(**frame);
      }
    }
  }

  bool take_greeting(const direction& d, std::span<const std::byte> frame) {
    const auto greeting = wire::decode_greeting(frame);
    const wire::hello* const h = greeting ? std::get_if<wire::hello>(&*greeting) : nullptr;
    if (h == nullptr) return false;
    if (&d == &out_)
      owner_.tap_.greets(*h, unsent_);
    else
      other_ = h->id;
    return true;
  }

  bool take(direction& d, wire::frame_reader& reader, std::span<const std::byte> frame) {
    std::vector<wire::peer_message> messages;
    const auto kind = wire::decode_peer(frame, reader, arena_, messages);
    if (const auto* piece = kind ? std::get_if<wire::frame_piece>(&*kind) : nullptr) {
      split(d, d.pieces, piece->bytes);
      return true;
    }
    for (const wire::peer_message& m : messages) {
      if (out_.has_greeted) owner_.streams_[other_] = this;
      &d == &out_ ? owner_.tap_.says(other_, m) : owner_.tap_.hears(other_, m);
    }
    return !messages.empty();
  }

  void pass(std::span<const std::byte> frame) {
    std::array<std::byte, wire::frame_header_bytes> header{};
    wire::write_frame_header(header.data(), frame.size());
    unsent_.append(header);
    unsent_.append(frame);
  }

  tapped_network& owner_;
  const std::unique_ptr<coro::stream> inner_;
  node_id other_;
  direction in_;
  direction out_;
  chunk_arena arena_;
  wire::byte_buffer unsent_;
  boost::system::error_code error_;
};

class tapped_network::tapped_acceptor final : public coro::acceptor {
 public:
  tapped_acceptor(tapped_network& owner, std::unique_ptr<coro::acceptor> inner)
      : owner_(owner)
      , inner_(std::move(inner)) {}

 private:
  coro::task<stream_result> accept(coro::loop& l) override { return owner_.wrap(inner_->accept(l)); }
  void close() override { inner_->close(); }
  [[nodiscard]] coro::endpoint local() const override { return inner_->local(); }

  tapped_network& owner_;
  const std::unique_ptr<coro::acceptor> inner_;
};

coro::task<tapped_network::stream_result> tapped_network::wrap(coro::task<stream_result> opening) {
  stream_result opened = co_await std::move(opening);
  if (opened) *opened = std::make_unique<tapped_stream>(*this, std::move(*opened));
  co_return opened;
}

coro::task<tapped_network::stream_result> tapped_network::connect(coro::loop& owner, coro::endpoint to,
                                                                  coro::duration timeout) {
  return wrap(inner_->connect(owner, std::move(to), timeout));
}

tapped_network::acceptor_result tapped_network::listen(coro::loop& owner, coro::endpoint at) {
  acceptor_result made = inner_->listen(owner, std::move(at));
  if (made) *made = std::make_unique<tapped_acceptor>(*this, std::move(*made));
  return made;
}

void tapped_network::send(node_id to, const wire::peer_message& m) {
  wire::byte_buffer frame;
  wire::encode_peer(frame, m);
  send_raw(to, frame.bytes());
}

void tapped_network::send_raw(node_id to, std::span<const std::byte> bytes) {
  if (const auto found = streams_.find(to); found != streams_.end()) found->second->send(bytes);
}

} // namespace quorumd::sim
