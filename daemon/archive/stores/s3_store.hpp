#pragma once

#include "daemon/archive/stores/http_client.hpp"
#include "daemon/archive/stores/object_store.hpp"
#include "daemon/archive/stores/s3_account.hpp"

namespace quorumd::archive {

/// Keeps the objects under a prefix of a bucket. Each request reads the credentials again, so their files may be
/// renewed.
class s3_store final : public object_store {
 public:
  /// The network adds TLS if the location needs it.
  s3_store(coro::loop& loop, coro::network& network, s3_location at, coro::duration silence_max)
      : loop_(loop)
      , at_(std::move(at))
      , http_(loop, network, at_.server, silence_max) {}

  coro::task<result<>> list(std::string folder, std::string after, visitor visit) override;
  coro::task<result<std::string>> read(std::string name, std::uint64_t offset) override;
  coro::task<result<>> write(upload* to, std::string_view part, bool is_last) override;
  coro::task<result<>> remove(std::string name) override;
  coro::task<result<std::vector<upload>>> unfinished(std::string folder) override;
  coro::task<result<>> abandon(upload u) override;

 private:
  /// Repeats the request a few times after a passing failure.
  [[nodiscard]] coro::task<result<http_response>> call(s3_request r);
  [[nodiscard]] coro::task<result<>> order(s3_request r);

  coro::loop& loop_;
  const s3_location at_;
  http_client http_;
};

} // namespace quorumd::archive
