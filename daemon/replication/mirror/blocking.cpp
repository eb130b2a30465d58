#include "daemon/replication/mirror/blocking.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include <thread>

namespace quorumd::mirror {
namespace {

class calling_thread final : public blocking_thread {
 public:
  void finish(coro::loop& l, coro::task<void> t) override {
    boost::asio::co_spawn(l.get_executor(), std::move(t), boost::asio::use_future).get();
  }
  void sleep(coro::duration length) override {
    std::this_thread::sleep_for(length); // not a loop's thread
  }
  coro::entropy& entropy() override { return entropy_; }

 private:
  coro::system_entropy entropy_;
};

} // namespace

blocking_thread& system_thread() {
  static calling_thread any;
  return any;
}

} // namespace quorumd::mirror
