#pragma once

#include "coro/net.hpp"
#include "coro/task.hpp"
#include "wire/byte_buffer.hpp"
#include "wire/frame.hpp"
#include "wire/peer_codec.hpp"

#include <list>
#include <memory>
#include <string>
#include <variant>
#include <vector>

namespace quorumd::wire {

/// A stream that waits for its greeting until a deadline. The owner of the list closes late ones.
class greeting {
 public:
  using list = std::list<greeting*>;

  greeting(list& all, coro::time_point deadline, std::unique_ptr<coro::stream> s, std::size_t read_bytes);
  greeting(const greeting&) = delete;
  greeting& operator=(const greeting&) = delete;
  ~greeting();

  /// The first message of the other end, or the error.
  struct heard {
    std::variant<std::monostate, hello, goodbye> first;
    std::string error;
  };
  [[nodiscard]] coro::task<heard> listen();
  /// Writes the whole buffer. Returns an error text, or an empty one.
  [[nodiscard]] coro::task<std::string> say(byte_buffer words);

  /// Closes the stream if it is late. Its coroutine then gets an error.
  /// Returns whether it did so now.
  bool expire(coro::time_point now);

  /// Closes one stream of a full list, so that a new one has room. The oldest stream of the host with the most streams
  /// gives way, so a flood from one host displaces only itself. Among equals, the hosts of `members` stay longest.
  static void make_room(const list& all, const std::vector<member>& members);

  [[nodiscard]] const std::string& remote() const { return stream_->remote(); }
  [[nodiscard]] coro::stream& stream() { return *stream_; }
  /// Hands over the stream, and the reader with bytes after the greeting.
  [[nodiscard]] std::unique_ptr<coro::stream> take_stream() { return std::move(stream_); }
  [[nodiscard]] frame_reader take_reader() { return std::move(reader_); }

 private:
  [[nodiscard]] coro::task<heard> listen_unguarded();
  [[nodiscard]] coro::task<std::string> say_unguarded(byte_buffer words);

  list& all_;
  list::iterator place_;
  coro::time_point deadline_;
  bool expired_ = false;
  std::unique_ptr<coro::stream> stream_;
  std::string host_; ///< the other end's address, without its port
  frame_reader reader_;
};

} // namespace quorumd::wire
