#pragma once

#include "daemon/archive/stores/object_store.hpp"
#include "daemon/archive/stores/s3_client.hpp"
#include "daemon/archive/stores/xml.hpp"

namespace quorumd::archive {

/// Keeps the objects under a prefix of a bucket.
class s3_store final : public object_store {
 public:
  explicit s3_store(std::unique_ptr<s3_client> client)
      : client_(std::move(client))
      , at_(client_->location()) {}

  coro::task<result<>> list(std::string folder, std::string after, visitor visit) override;
  coro::task<result<std::string>> read(std::string name, std::uint64_t offset) override;
  coro::task<result<>> write(upload* to, std::string_view part, bool is_last) override;
  coro::task<result<>> remove(std::string name) override;
  coro::task<result<std::vector<upload>>> unfinished(std::string folder) override;
  coro::task<result<>> abandon(upload u) override;

 private:
  /// Returns the root of the response's document, or an empty element if it has none.
  [[nodiscard]] coro::task<result<xml_element>> ask(s3_request r);
  [[nodiscard]] coro::task<result<>> erase(s3_request r);
  [[nodiscard]] coro::task<result<>> begin_upload(upload* to);
  [[nodiscard]] coro::task<result<>> complete_upload(const upload* to, std::string_view last_part);
  [[nodiscard]] failure bad_answer(const std::string& how) const;

  const std::unique_ptr<s3_client> client_;
  const s3_location& at_;
};

} // namespace quorumd::archive
