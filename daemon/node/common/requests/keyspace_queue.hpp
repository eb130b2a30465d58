#pragma once

#include "daemon/kv/keyspace_id.hpp"
#include "daemon/node/common/requests/fair_queue.hpp"

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <list>
#include <utility>

namespace quorumd::node {

/// A fair_queue for each keyspace that has requests, with the same functions. The keyspaces take turns by cost, so more
/// clients give a keyspace no larger share. Belongs to the group's loop.
template <class Request>
class keyspace_queue {
 public:
  static constexpr std::int64_t quantum = 4096;

  void add(Request r) {
    auto& its = queue_of(r.keyspace);
    its.add(std::move(r));
  }
  void add_again(Request r) {
    auto& its = queue_of(r.keyspace);
    its.add_again(std::move(r));
  }

  [[nodiscard]] Request* next() {
    while (!ready_.empty()) {
      line& l = ready_.front();
      if (l.credit <= 0) {
        l.credit += quantum;
        ready_.splice(ready_.end(), ready_, ready_.begin());
      } else if (Request* const r = l.requests.next()) {
        return r;
      } else {
        l.stalled = true;
        stalled_.splice(stalled_.end(), ready_, ready_.begin());
      }
    }
    return nullptr;
  }
  void spent(std::size_t bytes, bool done) {
    line& l = ready_.front();
    l.requests.spent(bytes, done);
    l.credit -= static_cast<std::int64_t>(bytes);
    size_ -= done ? 1 : 0;
    if (l.requests.empty()) retire(ready_, ready_.begin());
  }

  void block() {
    ready_.front().requests.block();
    has_blocked_ = true;
  }
  void unblock() {
    if (!std::exchange(has_blocked_, false)) return;
    ready_.splice(ready_.end(), stalled_);
    for (line& l : ready_) {
      l.stalled = false;
      l.requests.unblock();
    }
  }
  [[nodiscard]] bool has_blocked() const { return has_blocked_ && size_ != 0; }

  template <class Gone>
  void erase_if(const Gone& gone) {
    for (lines* const all : {&ready_, &stalled_})
      for (auto next = all->begin(); next != all->end();) {
        const auto l = next++;
        const std::size_t before = l->requests.size();
        l->requests.erase_if(gone);
        size_ -= before - l->requests.size();
        if (l->requests.empty()) retire(*all, l);
      }
  }

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }

 private:
  struct line {
    kv::keyspace_id of;
    std::int64_t credit = 0;
    bool stalled = false; ///< all of its lanes are set aside
    fair_queue<Request> requests;
  };
  using lines = std::list<line>;

  /// For one more request.
  fair_queue<Request>& queue_of(kv::keyspace_id id) {
    ++size_;
    if (!ready_.empty() && ready_.back().of == id) return ready_.back().requests;
    const auto [at, is_new] = index_.try_emplace(id);
    if (is_new) {
      if (spare_.empty()) spare_.emplace_back();
      at->second = spare_.begin();
      at->second->of = id;
      at->second->credit = quantum;
    }
    if (is_new || at->second->stalled) ready_.splice(ready_.end(), is_new ? spare_ : stalled_, at->second);
    at->second->stalled = false;
    return at->second->requests;
  }
  void retire(lines& from, typename lines::iterator l) {
    index_.erase(l->of);
    spare_.splice(spare_.begin(), from, l);
  }

  lines ready_; ///< the first one has the turn
  lines stalled_;
  lines spare_;
  absl::flat_hash_map<kv::keyspace_id, typename lines::iterator> index_; ///< never iterated
  std::size_t size_ = 0;
  bool has_blocked_ = false;
};

} // namespace quorumd::node
