#include "daemon/archive/stores/http_exchange.hpp"

#include "coro/task_group.hpp"
#include "daemon/archive/failure.hpp"

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include <format>

namespace quorumd::archive {

namespace {

namespace http = boost::beast::http;

constexpr std::size_t response_bytes_max = std::size_t{16} * 1024 * 1024;

std::string head_text(const http_request& r) {
  std::string head = std::format("{} {} HTTP/1.1\r\n", r.method, r.target);
  for (const auto& [name, value] : r.headers) head += std::format("{}: {}\r\n", name, value);
  if (r.method == "PUT" || r.method == "POST") head += std::format("content-length: {}\r\n", r.body.size());
  return head + "\r\n";
}

/// One request and its response.
class conversation {
 public:
  conversation(coro::loop& loop, coro::stream& s)
      : loop_(loop)
      , stream_(s)
      , tasks_(loop) {
    parser_.body_limit(response_bytes_max);
    parser_.eager(true);
  }

  coro::task<boost::system::result<http_response>> run(http_request request, coro::duration silence_max) {
    const std::string head = head_text(request);
    parser_.skip(request.method == "CONNECT"); // the tunnel begins after the response's head
    tasks_.spawn(talk(head, request.body));
    tasks_.spawn(watch(silence_max));
    co_await tasks_.join();
    if (!parser_.is_done()) co_return error_;
    auto& got = parser_.get();
    const bool closes = request.headers["connection"] == "close" || !parser_.keep_alive(); // either side may ask for it
    co_return http_response{.status = got.result_int(),
                            .etag = std::string(got[http::field::etag]),
                            .date = std::string(got[http::field::date]),
                            .retry_after = std::string(got[http::field::retry_after]),
                            .body = std::move(got.body()),
                            .keeps_connection = !closes && got.result_int() < 300};
  }

 private:
  coro::task<void> talk(std::string_view head, std::string_view body) {
    co_await send(head);
    co_await send(body);
    co_await receive(); // also after a failed write, because a server may refuse a request early
    tasks_.cancel();
  }

  coro::task<void> send(std::string_view bytes) {
    while (!bytes.empty()) {
      const auto n = stream_.write_some(bytes_in(bytes));
      if (n) {
        bytes.remove_prefix(*n);
        moved_bytes_ += *n;
      } else if (coro::would_block(n.error())) {
        co_await stream_.writable();
      } else {
        break;
      }
    }
  }

  coro::task<void> receive() {
    std::string unparsed;
    std::string piece(std::size_t{64} * 1024, '\0');
    while (!parser_.is_done() && !error_) {
      const auto n = stream_.read_some(std::as_writable_bytes(std::span(piece)));
      if (n) {
        moved_bytes_ += *n;
        unparsed.append(piece, 0, *n);
        unparsed.erase(0, parser_.put(boost::asio::buffer(unparsed), error_));
        if (error_ == http::error::need_more && unparsed.size() < response_bytes_max) error_.clear();
      } else if (coro::would_block(n.error())) {
        co_await stream_.readable();
      } else if (n.error() == boost::asio::error::eof && parser_.got_some()) {
        parser_.put_eof(error_);
      } else {
        error_ = n.error();
      }
    }
  }

  coro::task<void> watch(coro::duration silence_max) {
    const auto progress = [this] { return std::pair(moved_bytes_, stream_.undelivered_bytes()); };
    auto seen = progress();
    for (coro::time_point since = loop_.now(); loop_.now() - since < silence_max;) {
      // No event tells that the kernel has delivered more bytes.
      co_await loop_.timers().sleep_for(silence_max / 8);
      if (const auto now = progress(); std::exchange(seen, now) != now) since = loop_.now();
    }
    error_ = boost::asio::error::timed_out;
    tasks_.cancel();
  }

  coro::loop& loop_;
  coro::stream& stream_;
  coro::task_group tasks_;
  http::response_parser<http::string_body> parser_;
  boost::system::error_code error_;
  std::uint64_t moved_bytes_ = 0;
};

} // namespace

coro::task<boost::system::result<http_response>> exchange_on(coro::loop* loop, coro::stream* stream,
                                                             http_request request, coro::duration silence_max) {
  conversation one(*loop, *stream);
  co_return co_await one.run(std::move(request), silence_max);
}

} // namespace quorumd::archive
