#include "tests/sim/ready_handlers.hpp"

namespace quorumd::sim {
namespace {

// Asio keeps its queue private. An explicit instantiation may name a private member.
using asio_scheduler = boost::asio::detail::scheduler;
using asio_queue = boost::asio::detail::op_queue<boost::asio::detail::scheduler_operation>;

const asio_queue& queue_of(const asio_scheduler& s);

template <asio_queue asio_scheduler::*Queue>
struct queue_access {
  friend const asio_queue& queue_of(const asio_scheduler& s) { return s.*Queue; }
};
template struct queue_access<&asio_scheduler::op_queue_>;

} // namespace

ready_handlers::ready_handlers(boost::asio::io_context& context)
    : queue_(&queue_of(boost::asio::use_service<asio_scheduler>(context))) {}

} // namespace quorumd::sim
