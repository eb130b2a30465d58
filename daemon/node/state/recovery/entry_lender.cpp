#include "daemon/node/state/recovery/entry_lender.hpp"

#include <utility>
#include <vector>

namespace quorumd::node {
namespace {

wire::entry_answer answer_to(const wire::entry_query& q, storage::result<std::vector<entry>> read) {
  wire::entry_answer a{.group = q.group, .term = q.term, .index = q.index, .found = {}, .text = {}};
  if (!read)
    a.text = read.error().message();
  else if (read->front().term() != q.term)
    a.text = "its entry there is of another term";
  else if (read->front().kind() == entry_kind::withheld)
    a.text = "it is a witness, which has no data";
  else
    a.found = std::move(read->front());
  return a;
}

} // namespace

void entry_lender::take(node_id from, const wire::entry_query& q) {
  if (asked_.insert_or_assign(from, q).second) tasks_.spawn(lend(from));
}

coro::task<void> entry_lender::lend(node_id to) {
  for (;;) {
    const wire::entry_query q = asked_.at(to);
    auto entries = co_await wal_.read(q.group, q.index, q.index, 1);
    if (asked_.at(to) != q) continue; // it has started again meanwhile, and asks for another entry
    asked_.erase(to);
    transport_.send(to, answer_to(q, std::move(entries)));
    co_return;
  }
}

} // namespace quorumd::node
