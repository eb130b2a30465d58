#include "tests/bench/peers/big_endian.hpp"
#include "tests/bench/peers/posix.hpp"
#include "tests/bench/peers/protocol.hpp"

namespace quorumd::peers {
namespace {

class plain_protocol final : public protocol {
 public:
  void put(std::uint32_t client, std::string_view key, std::string_view value) override {
    append_u32(output_, 8 + key.size() + value.size());
    append_u32(output_, client);
    append_frame(output_, key);
    output_ += value;
  }

  std::string& output() override { return output_; }

  std::size_t parse(std::string_view input, std::vector<std::uint32_t>& done) override {
    constexpr std::size_t reply_bytes = 8;
    std::size_t at = 0;
    for (; input.size() - at >= reply_bytes; at += reply_bytes) {
      if (u32_at(input, at + 4) != 0) fail("a put failed, because the server does not lead");
      done.push_back(u32_at(input, at));
    }
    return at;
  }

 private:
  std::string output_;
};

} // namespace

std::unique_ptr<protocol> make_plain_protocol() {
  return std::make_unique<plain_protocol>();
}

} // namespace quorumd::peers
