#pragma once

#include "daemon/kv/standby_command.hpp"
#include "daemon/kv/store.hpp"

#include <cstdint>

namespace quorumd::kv {

/// Whether a standby refuses the command, because only its source decides about keys, leases and users. Its own
/// administrators may compact it, and change its users until the source's replace them.
[[nodiscard]] bool is_refused_by_standby(const command& c, const caller& by);

/// The store's answer to a standby_question.
[[nodiscard]] reply describe_standby(const store& s, step_outcome outcome = step_outcome::applied);

/// Applies one standby_step to a store. A step changes nothing that a reader, a hash or a snapshot sees before its last
/// slice.
class standby_writer {
 public:
  /// The store has begun the command.
  [[nodiscard]] static sliced<result<reply>> apply(store& s, const standby_step& step);

 private:
  using running = sliced<step_outcome>;
  /// The numbers of a key's newest version.
  struct newest {
    revision create{};
    revision mod{};
    std::uint64_t version = 0;
  };

  explicit standby_writer(store& s)
      : store_(s)
      , state_(s.standby_) {}

  [[nodiscard]] running run(const steps::note&);
  [[nodiscard]] running run(const steps::begin_copy& b);
  [[nodiscard]] running run(const steps::copy_keys& c);
  [[nodiscard]] running run(const steps::replay& r);
  [[nodiscard]] running run(const steps::stage& s);
  [[nodiscard]] running run(const steps::commit&);
  [[nodiscard]] running run(const steps::compact& c);
  [[nodiscard]] running run(const steps::set_leases& s);
  [[nodiscard]] running run(const steps::set_accounts& s);
  [[nodiscard]] running run(const steps::fence&);
  [[nodiscard]] running run(const steps::open& o);
  [[nodiscard]] running run(const steps::request& r);

  [[nodiscard]] step_outcome check(const steps::copy_keys& c) const;
  [[nodiscard]] step_outcome check(const steps::replay& r) const;
  [[nodiscard]] step_outcome check_change(const source_record& r, const newest& before) const;
  [[nodiscard]] newest newest_of(std::string_view key) const;

  void start_revision(revision at);
  void write(const source_record& r);
  void insert(const source_record& r);
  void end_changes(revision through);
  void hide_history();
  [[nodiscard]] sliced<bool> free_history();

  store& store_;
  standby_state& state_;
};

} // namespace quorumd::kv
