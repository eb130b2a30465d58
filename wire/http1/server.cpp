#include "wire/http1/server.hpp"

#include "consensus/types/hex.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/status.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/websocket/rfc6455.hpp>

#include <array>
#include <cstdint>
#include <utility>

namespace quorumd::http1 {
namespace {

namespace beast_http = boost::beast::http;

constexpr std::uint32_t head_bytes_max = 16 * 1024;

std::string_view view_of(boost::beast::string_view text) {
  return {text.data(), text.size()};
}

} // namespace

struct server::parser : beast_http::request_parser<beast_http::string_body> {};

server::server(wire::byte_buffer& output, std::size_t body_bytes_max)
    : output_(output)
    , body_bytes_max_(body_bytes_max)
    , input_(head_bytes_max) {
  next_request();
}

server::~server() = default;

void server::next_request() {
  parser_ = std::make_unique<parser>();
  parser_->eager(true);
  parser_->header_limit(head_bytes_max);
  parser_->body_limit(body_bytes_max_);
  begun_ = false;
  has_head_ = false;
}

server::progress server::parse() {
  if (input_.empty()) return {.needs_input = true};
  begun_ = true;
  boost::system::error_code failed;
  const std::size_t used = parser_->put(boost::asio::buffer(input_.bytes().data(), input_.size()), failed);
  input_.consume(used);
  if (failed && failed != beast_http::error::need_more) {
    keep_alive_ = false;
    if (!has_head_) head_only_ = false; // the previous request has set it
    const bool too_large = failed == beast_http::error::header_limit || failed == beast_http::error::body_limit;
    return {.error = malformed{too_large ? 413U : 400U, failed.message()}};
  }
  const bool head_arrived = parser_->is_header_done() && !std::exchange(has_head_, true);
  if (head_arrived) {
    head_only_ = method() == "HEAD";
    is_1_0_ = parser_->get().version() < 11;
  }
  if (is_complete() && !parser_->keep_alive()) keep_alive_ = false;
  return {.head_arrived = head_arrived, .needs_input = used == 0 || failed.failed()};
}

bool server::is_complete() const {
  return parser_->is_done();
}

std::string_view server::method() const {
  return view_of(parser_->get().method_string());
}

std::string_view server::target() const {
  return view_of(parser_->get().target());
}

std::optional<std::string_view> server::field(std::string_view name) const {
  const auto found = parser_->get().find(boost::beast::string_view(name.data(), name.size()));
  if (found == parser_->get().end()) return std::nullopt;
  return view_of(found->value());
}

bool server::asks_for_websocket() const {
  return boost::beast::websocket::is_upgrade(parser_->get());
}

std::string& server::body() {
  return parser_->get().body();
}

void server::lift_body_limit() {
  parser_->body_limit(boost::none);
}

void server::write_head(unsigned status, std::span<const header> own, std::span<const header> more) {
  std::string head = "HTTP/1.1 " + std::to_string(status) + " ";
  head += view_of(beast_http::obsolete_reason(static_cast<beast_http::status>(status)));
  for (const std::span<const header> headers : {own, more})
    for (const auto& [name, value] : headers) head.append("\r\n").append(name).append(": ").append(value);
  if (status >= 200 && !keep_alive_) head += "\r\nConnection: close";
  write(head.append("\r\n\r\n"));
}

void server::inform(unsigned status, std::span<const header> more) {
  write_head(status, {}, more);
}

void server::respond(unsigned status, std::string_view type, std::string_view content, std::span<const header> more) {
  const std::string length = std::to_string(content.size());
  write_head(status, std::array{header{"Content-Type", type}, header{"Content-Length", length}}, more);
  if (!head_only_) write(content);
}

void server::begin_response(std::string_view type, std::span<const header> more) {
  if (is_1_0_) keep_alive_ = false;
  const std::array own{header{"Content-Type", type}, header{"Transfer-Encoding", "chunked"}};
  write_head(200, std::span(own).first(is_1_0_ ? 1 : 2), more);
}

void server::add(std::string_view part) {
  if (part.empty()) return; // an empty chunk would end the body
  if (is_1_0_) return write(part);
  write(short_hex(part.size()) + "\r\n");
  write(part);
  write("\r\n");
}

void server::end_response() {
  if (!is_1_0_) write("0\r\n\r\n");
}

} // namespace quorumd::http1
