#include "tests/sim/etcd/line.hpp"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <charconv>
#include <cstring>
#include <map>
#include <utility>
#include <vector>

namespace quorumd::sim::etcd {
namespace {

constexpr std::size_t grpc_prefix = 5;

void add_framed(std::string& to, std::string_view message) {
  to += '\0';
  for (int shift = 24; shift >= 0; shift -= 8) to += static_cast<char>(message.size() >> shift);
  to += message;
}

/// The size of the first message, once its header is complete.
std::size_t framed_bytes(std::string_view text) {
  std::size_t n = 0;
  for (const char c : text.substr(1, grpc_prefix - 1)) n = n << 8 | static_cast<unsigned char>(c);
  return grpc_prefix + n;
}

class grpc_line final : public line {
 public:
  grpc_line(coro::loop& l, coro::network& n, coro::endpoint to, user& u, std::uint32_t window)
      : line(l, n, std::move(to), u) {
    nghttp2_session_callbacks* c = nullptr;
    nghttp2_session_callbacks_new(&c);
    nghttp2_session_callbacks_set_on_header_callback(c, header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(c, data);
    nghttp2_session_callbacks_set_on_stream_close_callback(c, closed);
    nghttp2_option* options = nullptr;
    nghttp2_option_new(&options);
    nghttp2_option_set_no_auto_window_update(options, 1);
    nghttp2_session_client_new2(&session_, c, this, options);
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(c);
    const nghttp2_settings_entry mine{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, window};
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, &mine, 1);
  }
  ~grpc_line() override { nghttp2_session_del(session_); }

  std::uint64_t begin(const request& r) override {
    const std::vector<std::pair<std::string_view, std::string_view>> headers{{":method", "POST"},
                                                                             {":scheme", "http"},
                                                                             {":path", r.of->path},
                                                                             {":authority", "quorumd"},
                                                                             {"content-type", "application/grpc"},
                                                                             {"te", "trailers"}};
    std::vector<nghttp2_nv> pairs;
    for (const auto& [name, value] : headers) pairs.push_back(pair_of(name, value));
    if (!token_for(r).empty()) pairs.push_back(pair_of("token", token_for(r)));
    nghttp2_data_provider from{};
    from.read_callback = read;
    const std::int32_t id = nghttp2_submit_request(session_, nullptr, pairs.data(), pairs.size(), &from, nullptr);
    call& c = calls_[id];
    c.is_unread = r.is_unread;
    c.ends = !r.of->goes_on;
    add_framed(c.out, r.message);
    wake();
    return static_cast<std::uint64_t>(id);
  }

  bool say(std::uint64_t id, std::string_view message) override {
    const auto found = calls_.find(static_cast<std::int32_t>(id));
    if (found == calls_.end()) return true; // the call is over
    add_framed(found->second.out, message);
    nghttp2_session_resume_data(session_, found->first);
    wake();
    return true;
  }

  bool give_up(std::uint64_t id) override {
    const auto stream = static_cast<std::int32_t>(id);
    if (calls_.erase(stream) != 0) nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, stream, NGHTTP2_CANCEL);
    wake();
    return true;
  }

 private:
  struct call {
    std::string out;
    std::size_t sent = 0;
    bool ends = true; ///< the request ends after `out`
    bool is_unread = false;
    std::string in;
    ending how{.code = ending::unavailable, .text = "the stream was reset"};
  };

  static grpc_line& of(void* user) { return *static_cast<grpc_line*>(user); }
  static nghttp2_nv pair_of(std::string_view name, std::string_view value) {
    const auto bytes = [](std::string_view s) { return reinterpret_cast<std::uint8_t*>(const_cast<char*>(s.data())); };
    return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
  }

  static int header(nghttp2_session*, const nghttp2_frame* f, const std::uint8_t* name, std::size_t name_bytes,
                    const std::uint8_t* value, std::size_t value_bytes, std::uint8_t, void* user) {
    const auto found = of(user).calls_.find(f->hd.stream_id);
    if (found == of(user).calls_.end()) return 0;
    const std::string_view n(reinterpret_cast<const char*>(name), name_bytes);
    const std::string_view v(reinterpret_cast<const char*>(value), value_bytes);
    if (n == "grpc-status") std::from_chars(v.data(), v.data() + v.size(), found->second.how.code);
    if (n == "grpc-message") found->second.how.text = v;
    return 0;
  }

  /// Delivers each message once it is complete.
  static int data(nghttp2_session*, std::uint8_t, std::int32_t id, const std::uint8_t* bytes, std::size_t n,
                  void* user) {
    grpc_line& l = of(user);
    auto found = l.calls_.find(id);
    nghttp2_session_consume_connection(l.session_, n);
    if (found == l.calls_.end() || found->second.is_unread) return 0;
    nghttp2_session_consume_stream(l.session_, id, n);
    found->second.in.append(reinterpret_cast<const char*>(bytes), n);
    for (;;) {
      std::string& in = found->second.in;
      if (in.size() < grpc_prefix || in.size() < framed_bytes(in)) return 0;
      const std::string message = in.substr(grpc_prefix, framed_bytes(in) - grpc_prefix);
      in.erase(0, framed_bytes(in));
      if (l.who() == nullptr) return 0;
      l.who()->answered(static_cast<std::uint64_t>(id), message);
      found = l.calls_.find(id); // the call may have been cancelled
      if (found == l.calls_.end()) return 0;
    }
  }

  static int closed(nghttp2_session*, std::int32_t id, std::uint32_t, void* user) {
    grpc_line& l = of(user);
    const auto found = l.calls_.find(id);
    if (found == l.calls_.end()) return 0;
    const ending how = found->second.how;
    const bool rest = !found->second.in.empty();
    l.calls_.erase(found);
    if (rest && how.code == 0) l.wrong("a successful call ended inside a message");
    if (l.who() != nullptr) l.who()->ended(static_cast<std::uint64_t>(id), how);
    return 0;
  }

  static ssize_t read(nghttp2_session*, std::int32_t id, std::uint8_t* into, std::size_t most, std::uint32_t* flags,
                      nghttp2_data_source*, void* user) {
    const auto found = of(user).calls_.find(id);
    if (found == of(user).calls_.end()) return NGHTTP2_ERR_DEFERRED;
    call& c = found->second;
    const std::size_t n = std::min(most, c.out.size() - c.sent);
    std::memcpy(into, c.out.data() + c.sent, n);
    c.sent += n;
    if (c.sent != c.out.size()) return static_cast<ssize_t>(n);
    c.out.clear();
    c.sent = 0;
    if (c.ends)
      *flags |= NGHTTP2_DATA_FLAG_EOF;
    else if (n == 0)
      return NGHTTP2_ERR_DEFERRED;
    return static_cast<ssize_t>(n);
  }

  bool take(std::string_view bytes) override {
    return nghttp2_session_mem_recv(session_, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size()) >= 0;
  }

  void fill(std::string& out) override {
    for (const std::uint8_t* bytes = nullptr;;) {
      const ssize_t n = nghttp2_session_mem_send(session_, &bytes);
      if (n <= 0) return;
      out.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(n));
    }
  }

  nghttp2_session* session_ = nullptr;
  std::map<std::int32_t, call> calls_;
};

} // namespace

std::shared_ptr<line> make_grpc_line(coro::loop& l, coro::network& n, coro::endpoint to, line::user& u,
                                     std::uint32_t window) {
  return std::make_shared<grpc_line>(l, n, std::move(to), u, window);
}

} // namespace quorumd::sim::etcd
