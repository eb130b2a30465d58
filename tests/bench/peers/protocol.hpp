#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace quorumd::peers {

/// The keys are those of `quorumd bench put`: bench/000000000000 and the following numbers.
inline constexpr std::uint32_t key_count = 10'000;

inline std::string key_name(std::uint32_t number) {
  const std::string digits = std::to_string(number);
  return std::string("bench/000000000000").replace(18 - digits.size(), digits.size(), digits);
}

/// Encodes the puts of one connection and checks their replies. Any reply but a success ends the program.
class protocol {
 public:
  virtual ~protocol() = default;

  /// Queues a put. A client has one put in flight at most, so its number identifies the reply.
  virtual void put(std::uint32_t client, std::string_view key, std::string_view value) = 0;
  /// The bytes that wait to be sent. The caller erases those that it has sent.
  virtual std::string& output() = 0;
  /// Adds the clients whose puts succeeded to `done`, and returns the number of bytes that it consumed.
  virtual std::size_t parse(std::string_view input, std::vector<std::uint32_t>& done) = 0;
};

/// etcd's KV.Put.
std::unique_ptr<protocol> make_grpc_protocol();

/// ZooKeeper's setData. Opens a session on the blocking `socket`, and creates the keys if they are missing.
std::unique_ptr<protocol> make_zookeeper_protocol(int socket);

/// The protocol of libraft_server.cpp and hashicorp_server.go, in the terms of big_endian.hpp.
/// A request is a frame with a tag and a command. The command is a frame with the key, followed by the value.
/// A reply is the tag and a status: 0 if the put is committed and applied, and 1 if the server does not lead.
std::unique_ptr<protocol> make_plain_protocol();

} // namespace quorumd::peers
