#pragma once

#include "daemon/archive/chains.hpp"
#include "daemon/archive/packing/packing.hpp"
#include "daemon/archive/stores/object_store.hpp"

namespace quorumd::archive {

/// The objects of one history: of a cluster from its beginning, restore or recovery on. Pointers must stay valid until
/// a call has ended.
class history_folder {
 public:
  history_folder(object_store& store, std::string name)
      : store_(&store)
      , name_(std::move(name)) {}
  [[nodiscard]] static coro::task<result<std::vector<history_folder>>> all_in(object_store* store);

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] std::string path_of(const object_name& o) const { return name_ + '/' + o.name(); }

  /// Both return nothing if the object is missing or damaged.
  [[nodiscard]] coro::task<result<std::optional<head>>> read_head() const;
  [[nodiscard]] coro::task<result<std::optional<policy>>> read_policy() const;
  /// The few newest intents after that time.
  [[nodiscard]] coro::task<result<std::vector<head>>> read_intents(std::uint64_t after_ms) const;
  [[nodiscard]] coro::task<result<chains>> read_chains() const;
  /// Unpacks the object.
  [[nodiscard]] coro::task<result<>> read(object_name o, const age_keys* identities, byte_sink to) const;
  [[nodiscard]] coro::task<result<std::vector<section>>> read_piece(object_name o, const age_keys* identities) const;
  [[nodiscard]] coro::task<result<>> write(std::string name, std::string bytes) const;
  /// Moves the whole parts from the bytes to the upload, or with `ends` all of them.
  [[nodiscard]] coro::task<result<>> drain(upload* to, std::string* bytes, bool ends) const;
  /// Frees the space of an upload that has failed, if the store is reachable.
  [[nodiscard]] coro::task<void> abandon(upload u) const;
  /// Removes the objects, and the uploads that began before that time.
  [[nodiscard]] coro::task<result<>> prune(std::vector<object_name> expired, std::uint64_t uploads_before_ms) const;

 private:
  object_store* store_;
  std::string name_;
};

} // namespace quorumd::archive
