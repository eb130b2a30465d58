#include "daemon/archive/stores/credentials/open_credentials.hpp"

#include "daemon/archive/stores/credentials/credential_cache.hpp"
#include "daemon/archive/stores/credentials/credential_process.hpp"
#include "daemon/archive/stores/credentials/role_endpoints.hpp"

namespace quorumd::archive {

namespace {

class fixed_keys final : public credential_source {
 public:
  explicit fixed_keys(s3_credentials keys)
      : keys_(std::move(keys)) {}
  coro::task<result<s3_credentials>> get() override { co_return keys_; }

 private:
  const s3_credentials keys_;
};

class profile_keys final : public credential_source {
 public:
  explicit profile_keys(coro::loop& loop)
      : files_(loop) {}
  coro::task<result<s3_credentials>> get() override { return files_.read_keys(); }

 private:
  credential_files files_;
};

struct source_builder {
  using source = std::unique_ptr<credential_source>;

  http_context with;
  const store_clock& clock;

  [[nodiscard]] source cached(source origin) const {
    return std::make_unique<credential_cache>(with.loop, clock, std::move(origin));
  }

  result<source> operator()(const from_variables& c) const { return source(std::make_unique<fixed_keys>(c.keys)); }
  result<source> operator()(const from_profile&) const { return source(std::make_unique<profile_keys>(with.loop)); }
  result<source> operator()(const from_process& c) const {
    return cached(std::make_unique<credential_process>(with.loop, c.command, with.silence_max));
  }
  result<source> operator()(const from_web_identity& c) const {
    auto sts = http_client::open(with, c.sts);
    if (!sts) return sts.error();
    return cached(std::make_unique<web_identity_role>(with.loop, std::move(*sts), c));
  }
  result<source> operator()(const from_container& c) const {
    auto agent = http_client::open(with, c.endpoint);
    if (!agent) return agent.error();
    return cached(std::make_unique<container_role>(with.loop, std::move(*agent), c));
  }
  result<source> operator()(const from_instance& c) const {
    auto metadata = http_client::open(with, c.endpoint);
    if (!metadata) return metadata.error();
    return cached(std::make_unique<instance_role>(std::move(*metadata)));
  }
};

} // namespace

result<std::unique_ptr<credential_source>> open_credentials(const credential_choice& choice, http_context with,
                                                            const store_clock& clock) {
  return std::visit(source_builder{with, clock}, choice);
}

} // namespace quorumd::archive
