// The headers that nearly every source above the store reads. They take as long to compile as an average library.
// None is from the node, so that a change there compiles only the sources that use it.
#pragma once

#include "cmake/precompiled.hpp"
#include "coro/mailbox.hpp"
#include "coro/task_group.hpp"
#include "daemon/kv/store.hpp"
#include "daemon/protocol/protocol.hpp"
#include "wire/peer_message.hpp"
#include <absl/container/btree_map.h>
#include <absl/container/flat_hash_map.h>
#include <utility>

namespace quorumd::precompiled {

template <class T>
void copy_and_move(T& value) {
  T other(value);
  value = T(std::move(other));
}

/// Never called. It instantiates the large variants here once, instead of in each source.
inline void instantiate(kv::command& c, kv::result<kv::reply>& r, wire::peer_message& m,
                        client::client_request& request, client::client_reply& reply) {
  copy_and_move(c);
  copy_and_move(r);
  copy_and_move(m);
  copy_and_move(request);
  copy_and_move(reply);
}

} // namespace quorumd::precompiled
