#include "daemon/archive/stores/s3_client.hpp"

#include "daemon/archive/stores/aws_error.hpp"
#include "daemon/archive/stores/credentials/open_credentials.hpp"
#include "daemon/archive/stores/xml.hpp"

#include <format>

namespace quorumd::archive {

namespace {

bool is_s3_success(const s3_request& r, const http_response& answer) {
  if (answer.status == 416) return r.headers.contains("range");
  if (answer.status / 100 != 2) return false;
  if (r.method != "POST") return true;
  // The end of a multipart upload may fail after its status was sent.
  const auto root = parse_xml(answer.body);
  return root && root->name != "Error";
}

} // namespace

result<std::unique_ptr<s3_client>> s3_client::open(http_context with, coro::entropy& entropy, const std::string& url,
                                                   const s3_options& given) {
  const auto settings = aws_settings::read();
  if (!settings) return settings.error();
  const auto at = locate_s3(url, given, *settings);
  if (!at) return at.error();
  const auto choice = choose_credentials(*settings, *at);
  if (!choice) return choice.error();
  std::unique_ptr<s3_client> client(new s3_client(with, entropy, *at));
  auto credentials = open_credentials(*choice, with, client->clock_);
  if (!credentials) return credentials.error();
  auto http = http_client::open(with, at->route);
  if (!http) return http.error();
  client->credentials_ = std::move(*credentials);
  client->http_ = std::move(*http);
  return client;
}

coro::task<result<http_response>> s3_client::call(s3_request r) {
  retry_schedule retries(4 * with_.silence_max);
  for (;;) {
    attempt last = co_await try_once(&r);
    if (last.outcome) co_return std::move(last.outcome);
    const auto pause = retries.pause_after(last.fault, last.retry_after, with_.loop.now(), entropy_.next());
    if (!pause) co_return last.outcome.error();
    co_await with_.loop.timers().sleep_for(*pause);
  }
}

s3_client::attempt s3_client::unanswered(const failure& why) const {
  if (why.is != failure::kind::unavailable) return {why, s3_fault::permanent};
  if (why.refusal) {
    const s3_fault fault = fault_of(why.refusal->status, why.refusal->code);
    if (fault == s3_fault::transient || fault == s3_fault::throttled) return {why, fault, why.refusal->retry_after};
  }
  return {why, has_answered_ ? s3_fault::transient : s3_fault::unreachable};
}

coro::task<s3_client::attempt> s3_client::try_once(const s3_request* r) {
  const auto by = co_await credentials_->get();
  if (!by) co_return unanswered(by.error());
  const std::uint64_t signed_ms = clock_.unix_ms();
  http_request request = signed_request(*r, at_, *by, signed_ms);
  auto answer = co_await http_->exchange(std::move(request));
  if (!answer) co_return unanswered(answer.error());
  has_answered_ = true;
  if (is_s3_success(*r, *answer)) co_return attempt{std::move(answer)};

  const aws_error error = aws_error::in(*answer, by->token);
  s3_fault fault = fault_of(answer->status, error.code);
  if (fault == s3_fault::wrong_time && !clock_.correct(answer->date, signed_ms)) fault = s3_fault::permanent;
  if (fault == s3_fault::stale_credentials) credentials_->refused(*by);
  const bool is_missing = error.code == "NoSuchKey" || error.code == "NoSuchUpload";
  const failure why{is_missing ? failure::kind::missing : failure::kind::unavailable,
                    std::format("{} {}{}{}: {}{}", r->method, at_.route.url.host(), at_.root, r->key, error.text,
                                answer->status / 100 == 3 ? " Check --s3-region" : "")};
  co_return attempt{why, fault, answer->retry_after};
}

} // namespace quorumd::archive
