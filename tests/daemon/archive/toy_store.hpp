#pragma once

#include "daemon/archive/core/actions.hpp"

#include <map>

namespace quorumd::archive::test {

/// Does an archiver's actions on objects in memory, at once. Pieces and snapshots are empty.
class toy_store {
 public:
  [[nodiscard]] result<answer> perform(const act::list_histories& a) const;
  [[nodiscard]] result<answer> perform(const act::read_head& a) const;
  [[nodiscard]] result<answer> perform(const act::read_policy& a) const;
  [[nodiscard]] result<answer> perform(const act::read_intents& a) const;
  [[nodiscard]] result<answer> perform(const act::read_chains& a) const { return answer(chains_of(a.history)); }
  [[nodiscard]] result<answer> perform(const act::write_object& a);
  [[nodiscard]] result<answer> perform(const act::write_piece& a);
  [[nodiscard]] result<answer> perform(const act::write_snapshot& a);
  [[nodiscard]] result<answer> perform(const act::prune& a);

  /// In the order of their creation.
  [[nodiscard]] const std::vector<std::string>& histories() const { return histories_; }
  [[nodiscard]] chains chains_of(const std::string& history) const;
  /// A full store still removes.
  void set_full(bool is) { is_full_ = is; }
  /// Removes the last object in the newest history whose name has that part.
  void lose(const std::string& part);

 private:
  template <class T>
  [[nodiscard]] std::optional<T> record(const std::string& history, const std::string& name) const;
  [[nodiscard]] std::vector<object_name> objects_of(const std::string& history) const;

  std::vector<std::string> histories_;
  std::map<std::pair<std::string, std::string>, std::string> objects_;
  bool is_full_ = false;
};

} // namespace quorumd::archive::test
