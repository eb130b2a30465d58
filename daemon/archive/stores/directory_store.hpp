#pragma once

#include "consensus/storage/file.hpp"
#include "coro/entropy.hpp"
#include "daemon/archive/stores/object_store.hpp"

namespace quorumd::archive {

/// Keeps each object as a file. Its calls block the loop.
class directory_store final : public object_store {
 public:
  directory_store(storage::file_system& files, coro::entropy& entropy, std::string path)
      : files_(files)
      , entropy_(entropy)
      , path_(std::move(path)) {}

  coro::task<result<>> list(std::string folder, std::string after, visitor visit) override;
  coro::task<result<std::string>> read(std::string name, std::uint64_t offset) override;
  coro::task<result<>> write(upload* to, std::string_view part, bool is_last) override;
  coro::task<result<>> remove(std::string name) override;
  coro::task<result<std::vector<upload>>> unfinished(std::string folder) override;
  coro::task<result<>> abandon(upload u) override;

 private:
  [[nodiscard]] storage::result<void> append(upload& to, std::string_view part, bool is_last);

  storage::file_system& files_;
  coro::entropy& entropy_;
  const std::string path_;
};

} // namespace quorumd::archive
