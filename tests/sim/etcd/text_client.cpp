#include "tests/sim/etcd/text_client.hpp"

#include <utility>

namespace quorumd::sim::etcd {

class text_client::text_line final : private line::user, public line {
 public:
  text_line(coro::loop& l, coro::network& n, node_id to, std::string text)
      : line(l, n, client_endpoint_of(to), *this)
      , unsent_(std::move(text)) {}

  std::string received;

 private:
  bool take(std::string_view bytes) override {
    received += bytes;
    return true;
  }
  void fill(std::string& out) override { out += std::exchange(unsent_, {}); }

  // It knows no calls.
  std::uint64_t begin(const request&) override { return 0; }
  bool say(std::uint64_t, std::string_view) override { return false; }
  bool give_up(std::uint64_t) override { return false; }
  void answered(std::uint64_t, std::string_view) override {}
  void ended(std::uint64_t, const ending&) override {}
  void broke() override {}
  void nonsense(const std::string&) override {}

  std::string unsent_;
};

text_client::text_client(dialer& d, node_id to, std::string text)
    : loop_(d.loop())
    , line_(std::make_shared<text_line>(d.loop(), d.host(0), to, std::move(text))) {
  d.post([&d, l = line_] { d.run(l); });
}

text_client::text_client(client_host& h, node_id to, std::string text)
    : loop_(h.loop())
    , line_(std::make_shared<text_line>(h.loop(), h.network(), to, std::move(text))) {
  h.spawn([&] { return line::run(line_, &h.tasks()); });
}

text_client::~text_client() {
  loop_.post([l = line_] { l->leave(); });
}

const std::string& text_client::answer() const {
  return line_->received;
}

std::string json_post(const std::string& path, const std::string& body, const std::string& headers) {
  return "POST /v3/" + path + " HTTP/1.1\r\nHost: localhost\r\n" + headers +
         "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

} // namespace quorumd::sim::etcd
