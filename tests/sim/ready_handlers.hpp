#pragma once

#include <boost/asio/io_context.hpp>

namespace quorumd::sim {

/// Tells whether a loop has a handler to run. Most loops are idle in most steps, and polling them all takes a fifth of
/// a run. Only for loops that no other thread uses.
class ready_handlers {
 public:
  explicit ready_handlers(boost::asio::io_context& context);
  [[nodiscard]] bool any() const { return !queue_->empty(); }

 private:
  const boost::asio::detail::op_queue<boost::asio::detail::scheduler_operation>* queue_;
};

} // namespace quorumd::sim
