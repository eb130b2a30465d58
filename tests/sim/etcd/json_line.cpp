#include "tests/sim/etcd/line.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver.h>
#include <google/protobuf/util/type_resolver_util.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <set>
#include <utility>
#include <vector>

namespace quorumd::sim::etcd {
namespace {

namespace pbu = google::protobuf::util;

constexpr const char* type_prefix = "type.googleapis.com";

pbu::TypeResolver& messages() {
  static const std::unique_ptr<pbu::TypeResolver> all(
      pbu::NewTypeResolverForDescriptorPool(type_prefix, google::protobuf::DescriptorPool::generated_pool()));
  return *all;
}

std::string url_of(std::string_view type) {
  return std::string(type_prefix) + "/" + std::string(type);
}

/// The number after the name; 0 if there is none.
std::uint32_t number_behind(std::string_view text, std::string_view name) {
  std::uint32_t n = 0;
  if (const std::size_t at = text.find(name); at != std::string_view::npos)
    std::from_chars(text.data() + at + name.size(), text.data() + text.size(), n);
  return n;
}

/// The part of HTTP/1.1 that this API needs.
class json_line final : public line {
 public:
  using line::line;

  std::uint64_t begin(const request& r) override {
    of_ = r.of;
    std::string json;
    static_cast<void>(pbu::BinaryToJsonString(&messages(), url_of(r.of->request), r.message, &json));
    out_ += "POST " + std::string(r.of->json) + " HTTP/1.1\r\nHost: quorumd\r\nContent-Type: application/json\r\n" +
            (token_for(r).empty() ? "" : "Authorization: " + token_for(r) + "\r\n") +
            "Content-Length: " + std::to_string(json.size()) + "\r\n\r\n" + json;
    wake();
    return ++number_;
  }
  bool say(std::uint64_t, std::string_view) override { return false; }
  bool give_up(std::uint64_t) override { return false; }

 private:
  bool take(std::string_view bytes) override {
    in_ += bytes;
    while (who() != nullptr) {
      if (!head_) {
        const std::size_t end = in_.find("\r\n\r\n");
        if (end == std::string::npos) return true;
        if (of_ == nullptr) return wrong("an answer without a request");
        read_head(std::string_view(in_).substr(0, end));
        in_.erase(0, end + 4);
        continue;
      }
      if (!chunked_) {
        if (in_.size() < length_) return true;
        const std::string body = in_.substr(0, length_);
        in_.erase(0, length_);
        if (!take_body(body)) return false;
        continue;
      }
      const std::size_t line_end = in_.find("\r\n");
      if (line_end == std::string::npos) return true;
      std::size_t n = 0;
      std::from_chars(in_.data(), in_.data() + line_end, n, 16);
      if (in_.size() < line_end + 2 + n + 2) return true;
      body_.append(in_, line_end + 2, n);
      in_.erase(0, line_end + 2 + n + 2);
      if (n == 0 ? !take_body(std::exchange(body_, {})) : !take_lines()) return false;
    }
    return true;
  }

  void read_head(std::string_view head) {
    std::string lower(head);
    std::transform(lower.begin(), lower.end(), lower.begin(), [](unsigned char c) { return std::tolower(c); });
    status_ = number_behind(lower, "http/1.1 ");
    length_ = number_behind(lower, "content-length: ");
    chunked_ = lower.contains("transfer-encoding: chunked");
    head_ = true;
  }

  /// Reads a call with several messages, one in each line.
  bool take_lines() {
    if (!of_->goes_on) return true;
    constexpr std::string_view front = "{\"result\":";
    for (std::size_t end = body_.find('\n'); end != std::string::npos; end = body_.find('\n')) {
      const std::string text = body_.substr(0, end);
      body_.erase(0, end + 1);
      if (!text.starts_with(front)) {
        last_ = {.code = number_behind(text, "\"grpc_code\":"), .text = text};
        continue;
      }
      if (!take_message(std::string_view(text).substr(front.size(), text.size() - front.size() - 1))) return false;
      if (who() == nullptr) return true;
    }
    return true;
  }

  /// Reads a complete answer.
  bool take_body(const std::string& body) {
    const method& m = *std::exchange(of_, nullptr);
    head_ = false;
    ending how = std::exchange(last_, {});
    if (status_ != 200) {
      how = {.code = number_behind(body, "\"code\":"), .text = body};
      if (how.code == 0) how.code = number_behind(body, "\"grpc_code\":");
      if (how.code == 0) return wrong("status " + std::to_string(status_) + " with " + body);
    } else if (!m.goes_on) {
      of_ = &m;
      if (!take_message(body)) return false;
      of_ = nullptr;
    }
    if (who() != nullptr) who()->ended(number_, how);
    return true;
  }

  bool take_message(std::string_view text) {
    if (const std::string twice = repeated_key(text); !twice.empty())
      return wrong("an answer has \"" + twice + "\" twice, and JSON parsers only keep the last one");
    std::string message;
    const auto read = pbu::JsonToBinaryString(&messages(), url_of(of_->response),
                                              google::protobuf::StringPiece(text.data(), text.size()), &message);
    if (!read.ok()) return wrong("an answer is not valid JSON: " + read.message().as_string());
    if (who() != nullptr) who()->answered(number_, message);
    return true;
  }

  void fill(std::string& out) override { out += std::exchange(out_, {}); }

  const method* of_ = nullptr; ///< the current call
  std::uint64_t number_ = 0;
  std::string out_;
  std::string in_;
  std::string body_; ///< joined chunks
  ending last_;
  bool head_ = false; ///< the headers are complete
  bool chunked_ = false;
  std::uint32_t status_ = 0;
  std::size_t length_ = 0;
};

} // namespace

std::shared_ptr<line> make_json_line(coro::loop& l, coro::network& n, coro::endpoint to, line::user& u) {
  return std::make_shared<json_line>(l, n, std::move(to), u);
}

std::string repeated_key(std::string_view json) {
  std::vector<std::set<std::string_view>> open; // the keys of all open objects and lists
  for (std::size_t i = 0; i < json.size(); ++i) {
    const char c = json[i];
    if (c == '{' || c == '[') open.emplace_back();
    if ((c == '}' || c == ']') && !open.empty()) open.pop_back();
    if (c != '"') continue;
    const std::size_t begin = ++i;
    while (i < json.size() && json[i] != '"') i += json[i] == '\\' ? 2 : 1;
    const std::string_view text = json.substr(begin, i - begin);
    const std::size_t next = json.find_first_not_of(" \t\r\n", i + 1);
    const bool key = next != std::string_view::npos && json[next] == ':' && !open.empty();
    if (key && !open.back().insert(text).second) return std::string(text);
  }
  return {};
}

} // namespace quorumd::sim::etcd
