#pragma once

#include "daemon/protocol/protocol.hpp"
#include "wire/frame.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quorumd::testing {

/// The address of a node.
struct place {
  std::string ip;
  std::uint16_t port = 0;
};

/// A connection that sends any bytes, valid or not. Blocks up to a time limit, and never redirects or retries.
class raw_connection {
 public:
  /// `segment_bytes`: the largest segment that the other end may send; with small ones its kernel keeps little unsent.
  explicit raw_connection(const place& at, int receive_buffer_bytes = 0, int segment_bytes = 0);
  raw_connection(const raw_connection&) = delete;
  raw_connection& operator=(const raw_connection&) = delete;
  ~raw_connection();

  [[nodiscard]] bool connected() const { return fd_ >= 0; }
  /// Returns whether everything was sent in time.
  bool send(std::string_view bytes, std::chrono::milliseconds at_most = std::chrono::seconds(5));
  bool send(const wire::byte_buffer& frames);
  /// Returns whether the other end closes in time. Earlier data is discarded, or appended to `said`.
  [[nodiscard]] bool closed_within(std::chrono::milliseconds at_most, std::string* said = nullptr);
  /// Appends data to `said` until it contains `part` at or after `from`. Returns false after the time limit, or if the
  /// connection is closed.
  [[nodiscard]] bool says(std::string_view part, std::string& said, std::size_t from = 0,
                          std::chrono::milliseconds at_most = std::chrono::seconds(10));
  /// Adds at most so many bytes of what is there already to `said`; false: the other end has closed.
  [[nodiscard]] bool read_some(std::size_t at_most, std::string& said);
  [[nodiscard]] std::uint16_t local_port() const;
  /// Closes the connection without telling the other end. Returns false if that is not permitted.
  bool vanish();
  /// The next reply, or nothing after the time limit. Its views are valid until the next call.
  [[nodiscard]] std::optional<client::client_reply> receive(std::chrono::milliseconds at_most);

 private:
  int fd_ = -1;
  wire::frame_reader reader_;
};

/// The outcome of one request.
struct outcome {
  wire::request_errc code = wire::request_errc::none;
  bool answered = false;
  std::string text;
  std::chrono::milliseconds took{0};
};

/// Sends one put over a new connection.
[[nodiscard]] outcome put_once(const place& at, std::string_view key, std::string_view value,
                               std::chrono::milliseconds deadline);
/// The node's own row of the status table.
[[nodiscard]] std::optional<client::status_row> own_status(const place& at);

} // namespace quorumd::testing
