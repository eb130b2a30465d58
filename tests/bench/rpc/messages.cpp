#include "tests/bench/rpc/messages.hpp"

#include "consensus/types/little_endian.hpp"
#include "tests/bench/rpc/processes.hpp"

#include <algorithm>

namespace quorumd::bench {

wire::forward_request make_call(chunk_arena& arena, std::uint64_t id, std::size_t bytes) {
  proposal command(arena, bytes);
  std::fill_n(command.payload().data(), bytes, std::byte{'v'});
  store_le(command.payload().data(), id);
  command.finish();
  return {.id = id, .group = group_id(1), .remaining = std::chrono::seconds(5), .command = std::move(command)};
}

wire::forward_reply answer_to(const wire::forward_request& call) {
  wire::forward_reply reply;
  reply.id = call.id;
  reply.result = {call.command.chunk(), call.command.payload().first(8)};
  return reply;
}

void check_answer(const wire::peer_message& m, std::uint64_t id) {
  const auto* reply = std::get_if<wire::forward_reply>(&m);
  require(reply != nullptr && reply->id == id && reply->result.bytes.size() == 8 &&
              load_le<std::uint64_t>(reply->result.bytes.data()) == id,
          "a call got the wrong answer");
}

std::optional<std::span<const std::byte>> next_frame(wire::frame_reader& reader) {
  const auto frame = reader.next();
  if (!frame) fail("a bad frame: " + frame.error().what());
  return *frame;
}

std::span<wire::peer_message> inbox::received(std::size_t n) {
  reader_.commit(n);
  messages_.clear();
  while (const auto frame = next_frame(reader_)) {
    const auto decoded = wire::decode_peer(*frame, reader_, arena_, messages_);
    if (!decoded) fail("a bad frame: " + decoded.error().what());
  }
  return messages_;
}

} // namespace quorumd::bench
