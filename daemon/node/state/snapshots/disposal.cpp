#include "daemon/node/state/snapshots/disposal.hpp"

namespace quorumd::node {

coro::task<void> disposal::free(coro::loop* l, coro::worker* w, std::shared_ptr<void> what) {
  co_await coro::run_on(*w, *l, [&what] {
    what.reset();
    return true;
  });
}

} // namespace quorumd::node
