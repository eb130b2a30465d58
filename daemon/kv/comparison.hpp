#pragma once

#include "daemon/kv/store.hpp"

namespace quorumd::kv {

/// The reads with which a link compares a range with an earlier revision, or with a copy (range_kind). They run in
/// slices of a `reading`, which keeps their revisions readable. Both return true.
class comparison {
 public:
  [[nodiscard]] static sliced<bool> changes(const store& s, const range_request& r, revision when, range_reply& done,
                                            work& w);
  [[nodiscard]] static sliced<bool> digest(const store& s, const range_request& r, revision when, range_reply& done,
                                           work& w);
};

} // namespace quorumd::kv
