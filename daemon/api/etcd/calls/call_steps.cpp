#include "daemon/api/etcd/calls/call_steps.hpp"

#include "daemon/api/etcd/encoding/grpc_text.hpp"

#include <google/protobuf/message_lite.h>

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

namespace quorumd::api::etcd {

call_steps::call_steps(const call_request& r)
    : service_(r.the_service())
    , output_(r.context().output)
    , id_(r.id())
    , caller_(r.head().by)
    , changed_(service_.loop()) {}

/// A step's time begins now, and not at the connection's last read.
void call_steps::begin_step() {
  expect_answer();
  service_.read_at(service_.loop().now());
}

void call_steps::write(const kv::command& c, method answered_as) {
  begin_step();
  service_.write(number(), slot_of(answered_as), service_.limits({}), caller_, c);
  service_.submit();
}

void call_steps::read(const kv::range_request& r) {
  begin_step();
  service_.range(number(), slot_of(method::step, r.limit), service_.limits({}), caller_,
                 {.request = r, .serializable = false});
  service_.submit();
}

void call_steps::check_health(std::chrono::milliseconds timeout) {
  begin_step();
  service_.check_health(number(), slot_of(method::step), service_.limits(timeout), caller_);
  service_.submit();
}

coro::task<bool> call_steps::answered() {
  while (!answer_ && !over()) co_await changed_.wait();
  co_return !over();
}

coro::task<bool> call_steps::answered(google::protobuf::MessageLite& into) {
  const bool came = co_await answered();
  if (came && !into.ParseFromArray(answer_->data() + prefix_bytes, static_cast<int>(answer_->size() - prefix_bytes)))
    fail({grpc_code::internal, "grpc: error unmarshalling an answer"});
  co_return !over();
}

coro::task<bool> call_steps::drained(std::size_t unsent_max) {
  while (unsent_ > unsent_max && !over()) co_await changed_.wait();
  co_return !over();
}

coro::task<bool> call_steps::pause(coro::duration so_long) {
  const coro::time_point until = service_.loop().now() + so_long;
  while (!over() && service_.loop().now() < until) co_await changed_.wait();
  co_return !over();
}

void call_steps::send(const google::protobuf::MessageLite& m) {
  std::string bytes(prefix_bytes + m.ByteSizeLong(), '\0');
  write_prefix(reinterpret_cast<std::byte*>(bytes.data()), bytes.size() - prefix_bytes);
  m.SerializeToArray(bytes.data() + prefix_bytes, static_cast<int>(bytes.size() - prefix_bytes));
  unsent_ += bytes.size();
  output_.send(id_, std::as_bytes(std::span(bytes)));
  output_.transport().flush();
}

void call_steps::finish(const google::protobuf::MessageLite& m) {
  send(m);
  finish();
}

void call_steps::add(std::span<const std::byte> piece) {
  if (!std::exchange(has_pieces_, true)) output_.count_sent(id_);
  unsent_ += piece.size();
  output_.send_piece(id_, piece);
  output_.transport().flush();
}

void call_steps::finish() {
  output_.end(id_, {});
  output_.transport().flush();
}

void call_steps::fail(const grpc_status& s) {
  if (!failed_) failed_ = s;
  wake();
}

void call_steps::send_failure() {
  if (!failed_ || cancelled_) return;
  has_pieces_ ? output_.cut_off(id_, *failed_) : output_.end(id_, *failed_);
  output_.transport().flush();
}

void call_steps::take_answer(std::string_view bytes) {
  answer_.emplace(bytes);
  wake();
}

void call_steps::sent(std::size_t bytes) {
  unsent_ -= std::min(bytes, unsent_);
  wake();
}

void call_steps::cancel() {
  cancelled_ = true;
  wake();
}

} // namespace quorumd::api::etcd
