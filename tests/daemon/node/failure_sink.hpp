#pragma once

#include "daemon/node/common/requests/sink_set.hpp"

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::node::test {

/// A client that keeps only the ids and reasons of its failed requests.
struct failure_sink : reply_sink {
  using list = std::vector<std::pair<std::uint64_t, request_errc>>;
  list* failures = nullptr;

  explicit failure_sink(list* to = nullptr)
      : failures(to) {}
  void wrote(const reply_to&, const kv::result<kv::reply>&) override {}
  void ranged(const reply_to&, const kv::result<kv::range_reply>&) override {}
  void failed(const reply_to& to, request_errc why, std::string_view) override { failures->emplace_back(to.id, why); }
  void flush() override {}
};

} // namespace quorumd::node::test
