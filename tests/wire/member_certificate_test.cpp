#include "coro/certificate.hpp"
#include "wire/member_certificate.hpp"

#include <doctest/doctest.h>

#include <optional>
#include <string>

namespace member_certificate_test {

using namespace quorumd;

namespace {

/// A stream that only has a certificate, or none.
class known_stream final : public coro::stream, public coro::secured {
 public:
  explicit known_stream(bool encrypted, std::optional<coro::certificate> c = {})
      : encrypted_(encrypted)
      , certificate_(std::move(c)) {}

  boost::system::result<std::size_t> read_some(std::span<std::byte>) override { return 0; }
  boost::system::result<std::size_t> write_some(std::span<const std::byte>) override { return 0; }
  coro::task<void> readable() override { co_return; }
  coro::task<void> writable() override { co_return; }
  void close() override {}
  void abort() override {}
  void heed_abort() override {}
  void limit_unsent(std::size_t) override {}
  const std::string& remote() const override { return remote_; }
  std::optional<coro::credentials> peer_credentials() const override { return {}; }
  const coro::certificate* peer_certificate() const override { return certificate_ ? &*certificate_ : nullptr; }
  bool revoked() const override { return false; }
  bool encrypted() const override { return encrypted_; }

 private:
  const std::string remote_;
  const bool encrypted_;
  const std::optional<coro::certificate> certificate_;
};

wire::local_identity cluster() {
  wire::local_identity self;
  self.members = {{node_id(1), "n1", "10.0.0.1:2380"},
                  {node_id(2), "n2", "10.0.0.2:2380"},
                  {node_id(4), "10.0.0.4:2380", "10.0.0.4:2380"}};
  return self;
}

} // namespace

// The name counts that the cluster knows for the number which the other end gives, not the one that it gives itself.
TEST_CASE("a member's certificate has the member's name") {
  const known_stream n2(true, coro::certificate{.common_name = "n1", .names = {"n2", "10.0.0.2"}, .user = {}});
  CHECK_FALSE(wire::check_certificate(n2, cluster(), node_id(2), "n2").has_value());
  const known_stream capital(true, coro::certificate{.common_name = {}, .names = {"N2"}, .user = {}});
  CHECK(wire::check_certificate(capital, cluster(), node_id(2), "n2").has_value());
  const auto as_n1 = wire::check_certificate(n2, cluster(), node_id(1), "n2");
  REQUIRE(as_n1.has_value());
  CHECK(as_n1->starts_with("its certificate is for n2, 10.0.0.2, and not for n1: "));
  // One that is not known here yet is known by its own name.
  CHECK_FALSE(wire::check_certificate(n2, cluster(), node_id(9), "n2").has_value());
  CHECK(wire::check_certificate(n2, cluster(), node_id(9), "n9").has_value());
  // One that was added by its address alone is known by that.
  CHECK(wire::check_certificate(n2, cluster(), node_id(4), "n2").has_value());
  const known_stream n4(true, coro::certificate{.common_name = {}, .names = {"n4", "10.0.0.4"}, .user = {}});
  CHECK_FALSE(wire::check_certificate(n4, cluster(), node_id(4), "n4").has_value());
}

TEST_CASE("without TLS there is no certificate to compare, with TLS there must be one") {
  CHECK_FALSE(wire::check_certificate(known_stream(false), cluster(), node_id(2), "n2").has_value());
  CHECK(wire::check_certificate(known_stream(true), cluster(), node_id(2), "n2").has_value());
}

TEST_CASE("a certificate for a member's host counts only if that is configured") {
  wire::local_identity self = cluster();
  self.members[0].address = "n1.db.example:2380";
  const auto accepts = [&](const char* name) {
    return !wire::check_certificate(known_stream(true, coro::certificate{{}, {name}, {}}), self, node_id(1), "n1");
  };
  CHECK_FALSE(accepts("n1.db.example"));
  self.proof_by_host = true;
  CHECK(accepts("n1.db.example"));
  CHECK(accepts("*.db.example"));
  CHECK_FALSE(accepts("*.example"));
  CHECK_FALSE(accepts("10.0.0.2"));
  CHECK(accepts("N1.DB.example"));
  self.members[0].address = "10.0.0.1:2380";
  CHECK_FALSE(accepts("*.0.0.1"));
}

} // namespace member_certificate_test
