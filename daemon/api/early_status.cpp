#include "daemon/api/early_status.hpp"

#include "consensus/types/invariant.hpp"
#include "coro/whole_io.hpp"
#include "daemon/health/assessment.hpp"
#include "daemon/protocol/protocol.hpp"
#include "wire/frame.hpp"

#include <utility>
#include <variant>

namespace quorumd::api {
namespace {

constexpr std::size_t early_request_bytes_max = std::size_t{16} * 1024;

void append_early_reply(wire::byte_buffer& out, const client::client_request& r, const client::status_row& row,
                        std::string_view cluster_name) {
  const std::string why = health::line_of(row.assessed.value().front());
  if (std::holds_alternative<client::client_hello>(r.body))
    client::encode_reply(out, r.id,
                         client::hello_reply{client::client_version_max, row.version, row.name, cluster_name});
  else if (std::holds_alternative<client::status_request>(r.body))
    client::encode_reply(out, r.id, client::status_reply{{row}});
  else if (std::holds_alternative<client::health_request>(r.body))
    client::encode_reply(out, r.id, client::health_reply{.serving = false, .reason = why});
  else
    client::encode_reply(
        out, r.id, client::client_error{.code = wire::request_errc::no_quorum, .text = why, .leader = {}, .store = {}});
}

} // namespace

coro::task<void> answer_early_status(coro::stream* s, client::status_row row, std::string cluster_name) {
  QUORUMD_INVARIANT(row.assessed && !row.assessed->empty(), "the row says why the node waits");
  wire::frame_reader reader(early_request_bytes_max, early_request_bytes_max);
  for (auto frame = reader.next(); frame; frame = reader.next()) {
    if (*frame) {
      const auto request = client::decode_request(**frame);
      if (!request) co_return;
      wire::byte_buffer out;
      append_early_reply(out, *request, row, cluster_name);
      auto writing = coro::transfer_all<const std::byte>(s, out.bytes());
      const coro::transferred written = co_await std::move(writing);
      if (written.error) co_return;
    } else if (const auto n = s->read_some(reader.prepare())) {
      reader.commit(*n);
    } else if (coro::would_block(n.error())) {
      co_await s->readable();
    } else {
      co_return;
    }
  }
}

} // namespace quorumd::api
