#include "daemon/replication/standby/fence.hpp"

#include <format>

namespace quorumd::standby {
namespace {

/// Stands for users that the source had before it became a standby.
constexpr std::uint64_t unknown_accounts = 2;

class keyspace_fence final : public fence {
 public:
  keyspace_fence(const native_side& source, standby_client& target)
      : source_(source)
      , target_(target) {
    source_.expect(cluster_id(target.source().id));
  }

  /// It also repeats a fence that stands, so that the step of an earlier abort is outdated.
  revision raise() override {
    try {
      do {
        source_.load();
        if (source_.head().phase != kv::standby_phase::none && !is_own())
          throw refusal(std::format("the source is a standby itself, of {}", source_.report().source));
        // Fails if this attempt is over. Otherwise the fence cannot follow any later step at the source.
        target_.send(kv::steps::note{});
        source_.report() = {.source = target_.name(), .as_of_ms = target_.unix_ms()};
        source_.notes() = {};
        source_.notes().set_accounts(target_.notes().accounts() != 0 ? unknown_accounts : 0);
        source_.notes().set_copied_authentication(target_.notes().copied_authentication());
        source_.notes().set_fence(*target_.notes().fences().rbegin());
      } while (source_.attempt(kv::steps::fence{}) != kv::step_outcome::applied);
    } catch (const failure& why) {
      throw refusal(why.what());
    }
    return source_.current();
  }

  /// Also gives the source all that it needs to follow the target without a copy.
  bool confirm() override {
    source_.notes().set_timeline(target_.timeline().value());
    source_.report().source_revision = target_.current();
    source_.report().verified = target_.report().verified;
    return source_.attempt(kv::steps::note{}) == kv::step_outcome::applied && source_.current() == target_.current();
  }

  finding check() override { return {}; }

  bool find_own() override {
    source_.load();
    is_found_ = source_.head().phase != kv::standby_phase::none && is_own();
    return is_found_;
  }

  void lift() override {
    if (!is_found_) return;
    source_.notes().set_stage(checkpoint::OPENED);
    source_.send(kv::steps::open{.is_forced = true});
  }

 private:
  [[nodiscard]] bool is_own() { return target_.owns_fence(source_.notes().fence()); }

  standby_client source_;
  standby_client& target_;
  bool is_found_ = false;
};

} // namespace

std::unique_ptr<fence> make_keyspace_fence(const native_side& source, standby_client& target) {
  return std::make_unique<keyspace_fence>(source, target);
}

} // namespace quorumd::standby
