#include "daemon/node/keyspace/reads/later_pages.hpp"

#include <cstddef>
#include <variant>

namespace quorumd::node {

void leave_to_pages(kv::range_reply& made, const kv::range_request& asked, const kv::paging& how) {
  made.asked = &asked;
  made.rest.keys += made.kvs.size();
  for (const kv::key_value_view& v : made.kvs) made.rest.bytes += how.measure(v);
  made.kvs.clear();
}

void leave_to_pages(kv::txn_reply& made, const kv::txn& asked, const kv::paging& how) {
  const auto& operations = made.succeeded ? asked.success : asked.failure;
  for (std::size_t i = 0; i < made.responses.size(); ++i) {
    if (auto* const range = std::get_if<kv::range_reply>(&made.responses[i].what))
      leave_to_pages(*range, std::get<kv::range_request>(operations[i].what), how);
    if (auto* const nested = std::get_if<kv::txn_reply>(&made.responses[i].what))
      leave_to_pages(*nested, std::get<kv::txn>(operations[i].what), how);
  }
}

} // namespace quorumd::node
