#include "wire/greeting.hpp"

#include "wire/stray_http.hpp"

#include <boost/asio/error.hpp>
#include <boost/system/system_error.hpp>

#include <map>
#include <set>
#include <string_view>
#include <utility>

namespace quorumd::wire {
namespace {

using boost::system::error_code;

std::string describe_io(const error_code& error) {
  return error == boost::asio::error::eof ? "the other end closed the stream before it sent a greeting"
                                          : error.message();
}

std::string host_of(const std::string& address) {
  return address.substr(0, address.rfind(':'));
}

const char* const late = "no greeting within the time limit";

} // namespace

greeting::greeting(list& all, coro::time_point deadline, std::unique_ptr<coro::stream> s, std::size_t read_bytes)
    : all_(all)
    , place_(all.insert(all.end(), this))
    , deadline_(deadline)
    , stream_(std::move(s))
    , host_(host_of(stream_->remote()))
    , reader_(control_frame_max, read_bytes) {}

greeting::~greeting() {
  all_.erase(place_);
  if (stream_) stream_->close();
}

bool greeting::expire(coro::time_point now) {
  if (expired_ || !stream_ || now < deadline_) return false;
  expired_ = true;
  stream_->close();
  return true;
}

void greeting::make_room(const list& all, const std::vector<member>& members) {
  std::set<std::string> of_members;
  for (const member& m : members) of_members.insert(host_of(m.address));
  std::map<std::string_view, std::size_t> streams_of;
  for (const greeting* g : all)
    if (!g->expired_) ++streams_of[g->host_];
  greeting* chosen = nullptr;
  std::pair<std::size_t, bool> highest;
  for (greeting* g : all) {
    if (g->expired_ || !g->stream_) continue;
    const std::pair rank(streams_of[g->host_], !of_members.contains(g->host_));
    if (rank <= highest) continue;
    highest = rank;
    chosen = g;
  }
  if (chosen != nullptr) chosen->expire(coro::time_point::max());
}

coro::task<greeting::heard> greeting::listen() {
  heard h;
  try {
    coro::task<heard> words = listen_unguarded();
    h = co_await std::move(words);
  } catch (const boost::system::system_error&) {
    if (!expired_) throw; // cancelled
  }
  if (expired_) h = {std::monostate(), late};
  co_return h;
}

coro::task<greeting::heard> greeting::listen_unguarded() {
  for (;;) {
    const auto frame = reader_.next();
    if (!frame) co_return heard{std::monostate(), frame.error().what()};
    if (*frame) {
      auto said = decode_greeting(**frame);
      if (!said) co_return heard{std::monostate(), said.error().what()};
      heard h;
      if (auto* hi = std::get_if<hello>(&*said))
        h.first = std::move(*hi);
      else
        h.first = std::move(std::get<goodbye>(*said));
      co_return h;
    }
    const std::span<std::byte> room = reader_.prepare();
    const boost::system::result<std::size_t> got = stream_->read_some(room);
    if (got) {
      if (reader_.pending_bytes() == 0 && speaks_http(room.first(*got))) {
        const std::string answer = http_refusal("this port is for members. Clients use listen.client\r\n");
        (void)stream_->write_some(std::as_bytes(std::span(answer)));
      }
      reader_.commit(*got);
    } else if (coro::would_block(got.error())) {
      coro::task<void> ready = stream_->readable();
      co_await std::move(ready);
    } else {
      co_return heard{std::monostate(), describe_io(got.error())};
    }
  }
}

coro::task<std::string> greeting::say(byte_buffer words) {
  std::string error;
  try {
    coro::task<std::string> said = say_unguarded(std::move(words));
    error = co_await std::move(said);
  } catch (const boost::system::system_error&) {
    if (!expired_) throw; // cancelled
  }
  if (expired_) error = late;
  co_return error;
}

coro::task<std::string> greeting::say_unguarded(byte_buffer words) {
  while (!words.empty()) {
    const boost::system::result<std::size_t> put = stream_->write_some(words.bytes());
    if (put) {
      words.consume(*put);
    } else if (coro::would_block(put.error())) {
      coro::task<void> ready = stream_->writable();
      co_await std::move(ready);
    } else {
      co_return describe_io(put.error());
    }
  }
  co_return std::string();
}

} // namespace quorumd::wire
