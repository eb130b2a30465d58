#include "tests/daemon/archive/toy_store.hpp"

#include <algorithm>

namespace quorumd::archive::test {

template <class T>
std::optional<T> toy_store::record(const std::string& history, const std::string& name) const {
  const auto found = objects_.find({history, name});
  return found == objects_.end() ? std::nullopt : std::optional(T::decode(found->second).value());
}

std::vector<object_name> toy_store::objects_of(const std::string& history) const {
  std::vector<object_name> all;
  for (const auto& [path, bytes] : objects_)
    if (const auto o = object_name::named(path.second); o && path.first == history) all.push_back(*o);
  return all;
}

chains toy_store::chains_of(const std::string& history) const {
  return {objects_of(history), record<head>(history, head_name)};
}

result<answer> toy_store::perform(const act::list_histories&) const {
  return answer(histories_);
}

result<answer> toy_store::perform(const act::read_head& a) const {
  return answer(record<head>(a.history, head_name));
}

result<answer> toy_store::perform(const act::read_policy& a) const {
  return answer(record<policy>(a.history, policy_name));
}

result<answer> toy_store::perform(const act::read_intents& a) const {
  std::vector<head> all;
  for (const object_name& o : objects_of(a.history))
    if (o.is == object_name::kind::intent && o.at_ms > a.after_ms)
      all.push_back(head::decode(objects_.at({a.history, o.name()})).value());
  return answer(std::move(all));
}

result<answer> toy_store::perform(const act::write_object& a) {
  if (is_full_) return unavailable("the store is full");
  if (std::ranges::count(histories_, a.history) == 0) histories_.push_back(a.history);
  objects_[{a.history, a.name}] = a.bytes;
  return answer();
}

result<answer> toy_store::perform(const act::write_piece& a) {
  return perform(act::write_object{a.history, a.piece.name()});
}

result<answer> toy_store::perform(const act::write_snapshot& a) {
  const result<answer> written = perform(act::write_object{a.history, a.snapshot.name()});
  return written ? answer(std::uint64_t{1000}) : written;
}

result<answer> toy_store::perform(const act::prune& a) {
  for (const object_name& o : a.expired) objects_.erase({a.history, o.name()});
  return answer();
}

void toy_store::lose(const std::string& part) {
  const auto found = std::find_if(objects_.rbegin(), objects_.rend(), [&](const auto& object) {
    return object.first.first == histories_.back() && object.first.second.contains(part);
  });
  if (found == objects_.rend()) throw std::runtime_error("no name has '" + part + "'");
  objects_.erase(std::prev(found.base()));
}

} // namespace quorumd::archive::test
