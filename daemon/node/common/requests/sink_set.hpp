#pragma once

#include "daemon/node/common/requests/request.hpp"

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumd::node {

/// Answers requests, and flushes the sinks that got answers when the turn ends. Belongs to the group's loop.
class sink_set {
 public:
  /// `writes_failed`: see write_failed(); null: nothing is counted.
  explicit sink_set(std::uint64_t* writes_failed = nullptr)
      : writes_failed_(writes_failed) {}

  void wrote(const reply_to& to, const kv::result<kv::reply>& r) {
    if (touch(to)) to.sink->wrote(to, r);
  }
  void ranged(const reply_to& to, const kv::result<kv::range_reply>& r) {
    if (touch(to)) to.sink->ranged(to, r);
  }
  void failed(const reply_to& to, request_errc why, std::string_view detail = {}) {
    if (touch(to)) to.sink->failed(to, why, detail);
  }

  /// The same for a write. It counts as failed, unless its client caused the failure or belongs to another member.
  void write_failed(const reply_to& to, request_errc why, std::string_view detail = {}) {
    const bool refused = why == request_errc::refused || why == request_errc::invalid ||
                         why == request_errc::no_space || why == request_errc::overloaded;
    if (!refused && writes_failed_ != nullptr && to.sink != nullptr && !to.sink->is_for_member()) ++*writes_failed_;
    failed(to, why, detail);
  }
  /// Flushes the sink, too: it has an answer that it made itself.
  void add(reply_sink& s) {
    if (std::exchange(s.touched_, true)) return;
    touched_.push_back(&s);
  }

  void flush() {
    for (reply_sink* s : touched_) {
      s->touched_ = false;
      s->flush();
    }
    touched_.clear();
  }

 private:
  /// Whether a client waits for the answer: the node's own commands have no sink.
  bool touch(const reply_to& to) {
    if (to.sink == nullptr) return false;
    add(*to.sink);
    return true;
  }

  std::uint64_t* writes_failed_;
  std::vector<reply_sink*> touched_;
};

} // namespace quorumd::node
