#include "daemon/api/http/request_reader.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/error.hpp>

#include <cstdint>
#include <utility>

namespace quorumd::api {
namespace {

constexpr std::uint32_t request_head_bytes_max = 16 * 1024;

} // namespace

request_target target_of(const http_request& request) {
  return target_of(std::string_view(request.target().data(), request.target().size()));
}

std::optional<std::string_view> header_of(const http_request& request, std::string_view name) {
  const auto header = request.find(boost::beast::string_view(name.data(), name.size()));
  if (header == request.end()) return std::nullopt;
  return std::string_view(header->value().data(), header->value().size());
}

request_reader::request_reader(coro::loop& loop, std::size_t body_bytes_max)
    : loop_(loop)
    , body_bytes_max_(body_bytes_max) {
  expect_request();
}

void request_reader::expect_request() {
  parser_.emplace();
  parser_->eager(true);
  parser_->header_limit(request_head_bytes_max);
  parser_->body_limit(body_bytes_max_);
  begun_ = false;
  has_head_ = false;
  restart_timeout();
}

request_reader::progress request_reader::parse() {
  using boost::beast::http::error;
  begun_ = true;
  boost::system::error_code failed;
  const std::size_t used = parser_->put(boost::asio::buffer(input_.bytes().data(), input_.size()), failed);
  input_.consume(used);
  if (failed && failed != error::need_more) {
    const bool too_large = failed == error::header_limit || failed == error::body_limit;
    return {.error = malformed{too_large ? 413U : 400U, failed.message()}};
  }
  return {.error = std::nullopt,
          .head_arrived = parser_->is_header_done() && !std::exchange(has_head_, true),
          .needs_input = used == 0 || failed.failed()};
}

http_request request_reader::release() {
  http_request complete = parser_->release();
  expect_request();
  return complete;
}

} // namespace quorumd::api
