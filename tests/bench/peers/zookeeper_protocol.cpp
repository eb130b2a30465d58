// The part of ZooKeeper's client protocol that writes need. The Java client would take much CPU from the servers.
#include "tests/bench/peers/big_endian.hpp"
#include "tests/bench/peers/posix.hpp"
#include "tests/bench/peers/protocol.hpp"

#include <array>

namespace quorumd::peers {
namespace {

class zookeeper_protocol final : public protocol {
 public:
  explicit zookeeper_protocol(int socket)
      : socket_(socket) {
    open_session();
    create_keys();
  }
  ~zookeeper_protocol() override {
    // An open session would expire later, during another measurement.
    begin_request(0, close_session);
    end_request();
    exchange(1);
  }

  void put(std::uint32_t client, std::string_view key, std::string_view value) override {
    constexpr std::uint32_t any_version = 0xffff'ffff;
    begin_request(client, set_data);
    append_path(key);
    append_frame(request_, value);
    append_u32(request_, any_version);
    end_request();
  }

  std::string& output() override { return output_; }

  std::size_t parse(std::string_view input, std::vector<std::uint32_t>& done) override {
    std::string_view rest = input;
    while (const auto reply = take_frame(rest)) {
      expect_success(*reply, "setData");
      done.push_back(u32_at(*reply, 0));
    }
    return input.size() - rest.size();
  }

 private:
  enum operation : std::int32_t { create = 1, exists = 3, set_data = 5, close_session = -11 };

  /// A reply begins with the request's number, a transaction id of eight bytes, and an error code.
  static std::int32_t error_of(std::string_view reply) {
    if (reply.size() < 16) fail("a reply of ZooKeeper is too short");
    return static_cast<std::int32_t>(u32_at(reply, 12));
  }

  static void expect_success(std::string_view reply, const char* call) {
    if (const std::int32_t error = error_of(reply); error != 0)
      fail(std::string(call) + " failed with ZooKeeper's error " + std::to_string(error));
  }

  void begin_request(std::uint32_t number, operation code) {
    request_.clear();
    append_u32(request_, number);
    append_u32(request_, static_cast<std::uint32_t>(code));
  }

  void append_path(std::string_view key) {
    append_u32(request_, 1 + key.size());
    request_ += '/';
    request_ += key;
  }

  void end_request() { append_frame(output_, request_); }

  /// Sends the queued requests, and waits for `count` replies.
  std::vector<std::string> exchange(std::size_t count) {
    send_all(socket_, output_);
    output_.clear();
    std::vector<std::string> replies;
    std::array<char, 4096> buffer;
    for (std::string input; replies.size() < count;) {
      pollfd readable{.fd = socket_, .events = POLLIN, .revents = 0};
      if (!wait_for({&readable, 1}, reply_patience)) fail("ZooKeeper does not reply");
      input += receive_some(socket_, buffer);
      std::string_view rest = input;
      while (const auto reply = take_frame(rest)) replies.emplace_back(*reply);
      input.erase(0, input.size() - rest.size());
    }
    return replies;
  }

  void open_session() {
    constexpr std::uint32_t timeout_ms = 30'000;
    request_.assign(12, '\0'); // the protocol's version, and the last transaction seen
    append_u32(request_, timeout_ms);
    request_.append(8, '\0');                      // no earlier session
    append_frame(request_, std::string(16, '\0')); // no password
    request_ += '\0';                              // not read-only
    end_request();
    const std::string reply = exchange(1).front();
    if (reply.size() < 8 || u32_at(reply, 4) == 0) fail("ZooKeeper refused the session");
  }

  void queue_create(std::string_view key) {
    constexpr std::uint32_t all_permissions = 31;
    begin_request(0, create);
    append_path(key);
    append_frame(request_, "");
    append_u32(request_, 1); // the length of the access list
    append_u32(request_, all_permissions);
    append_frame(request_, "world");
    append_frame(request_, "anyone");
    append_u32(request_, 0); // persistent
    end_request();
  }

  void create_keys() {
    begin_request(0, exists);
    append_path(key_name(key_count - 1));
    request_ += '\0'; // no watch
    end_request();
    if (error_of(exchange(1).front()) == 0) return;

    constexpr std::uint32_t batch = 500;
    static_assert(key_count % batch == 0);
    queue_create("bench");
    expect_success(exchange(1).front(), "create");
    for (std::uint32_t first = 0; first < key_count; first += batch) {
      for (std::uint32_t i = 0; i < batch; ++i) queue_create(key_name(first + i));
      for (const std::string& reply : exchange(batch)) expect_success(reply, "create");
    }
  }

  int socket_;
  std::string request_;
  std::string output_;
};

} // namespace

std::unique_ptr<protocol> make_zookeeper_protocol(int socket) {
  return std::make_unique<zookeeper_protocol>(socket);
}

} // namespace quorumd::peers
