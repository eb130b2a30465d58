#include "daemon/archive/core/loss_check.hpp"

namespace quorumd::archive {

std::optional<action> loss_check::step(answer a) {
  switch (state_) {
  case state::reading_intents:
    unchecked_ = std::get<std::vector<head>>(std::move(a));
    unchecked_.push_back(end_);
    if (own_ != nullptr) std::erase_if(unchecked_, [this](const head& h) { return own_->has_read(h); });
    state_ = state::asking;
    return ask_next();
  case state::asking: {
    const client::log_reply& r = std::get<member_reply>(a).log;
    if (r.is != client::log_reply::verdict::diverged || !unchecked_.front().is_of(r)) return ask_next();
    state_ = state::giving_up;
    end_.directories.clear();
    return act::write_object{history_, head_name, end_.encode()};
  }
  case state::giving_up:
    break;
  }
  return std::nullopt;
}

std::optional<action> loss_check::ask_next() {
  if (!unchecked_.empty() && groups_asked_ == unchecked_.front().positions.size()) {
    unchecked_.erase(unchecked_.begin());
    groups_asked_ = 0;
  }
  if (unchecked_.empty()) return std::nullopt;
  const client::log_position after = unchecked_.front().positions[groups_asked_++];
  return act::ask{{.group = group_id(groups_asked_), .after = after}};
}

} // namespace quorumd::archive
