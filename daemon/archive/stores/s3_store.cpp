#include "daemon/archive/stores/s3_store.hpp"

#include <absl/strings/str_replace.h>
#include <algorithm>

namespace quorumd::archive {

namespace {

constexpr int attempts_max = 4;
constexpr unsigned range_beyond_end = 416;

/// The contents of all elements with that name. Those that matter here have no attributes, and do not nest.
std::vector<std::string_view> elements(std::string_view xml, const std::string& name) {
  const std::string open = '<' + name + '>';
  std::vector<std::string_view> all;
  for (std::size_t at = 0; (at = xml.find(open)) != std::string_view::npos;) {
    xml.remove_prefix(at + open.size());
    xml.remove_prefix(all.emplace_back(xml.substr(0, xml.find("</" + name + '>'))).size());
  }
  return all;
}

std::string element(std::string_view xml, const std::string& name) {
  const auto all = elements(xml, name);
  if (all.empty()) return {};
  return absl::StrReplaceAll(std::string(all.front()), {{"&lt;", "<"},
                                                        {"&gt;", ">"},
                                                        {"&amp;", "&"},
                                                        {"&quot;", "\""},
                                                        {"&#34;", "\""},
                                                        {"&apos;", "'"},
                                                        {"&#39;", "'"}});
}

std::string last_step(std::string key) {
  if (key.ends_with('/')) key.pop_back();
  return key.substr(key.rfind('/') + 1);
}

failure refusal_of(const s3_request& r, const s3_location& at, const http_response& answer) {
  const std::string code = element(answer.body, "Code");
  std::string why = code + ": " + element(answer.body, "Message");
  if (code.empty()) why = answer.body;
  return {code == "NoSuchKey" ? failure::kind::missing : failure::kind::unavailable,
          r.method + ' ' + at.host + at.root + r.key + ": status " + std::to_string(answer.status) + ' ' +
              why.substr(0, 300) + (answer.status / 100 == 3 ? " Check --s3-region" : "")};
}

} // namespace

coro::task<result<http_response>> s3_store::call(s3_request r) {
  for (int attempt = 1;; ++attempt) {
    const auto by = find_credentials();
    if (!by) co_return by.error();
    auto answer = co_await http_.exchange(signed_head(r, at_, *by, loop_.timers().the_clock().calendar_ms()), r.body);
    // The end of a multipart upload may fail after its status was sent.
    const bool failed_late =
        answer && answer->status == 200 && r.method == "POST" && !element(answer->body, "Code").empty();
    if (answer && !failed_late &&
        (answer->status / 100 == 2 || (answer->status == range_beyond_end && !r.range.empty())))
      co_return answer;
    const bool may_pass = !answer || failed_late || answer->status >= 500 || answer->status == 408 ||
                          answer->status == 429 || element(answer->body, "Code") == "RequestTimeout";
    if (!may_pass || attempt == attempts_max) co_return answer ? refusal_of(r, at_, *answer) : answer.error();
    // An overloaded store needs a growing pause.
    co_await loop_.timers().sleep_for(std::chrono::milliseconds(25 << (2 * attempt)));
  }
}

coro::task<result<>> s3_store::order(s3_request r) {
  const bool removes = r.method == "DELETE";
  const auto answer = co_await call(std::move(r));
  co_return answer || (removes && answer.error().is == failure::kind::missing) ? result<>() : answer.error();
}

coro::task<result<>> s3_store::list(std::string folder, std::string after, visitor visit) {
  s3_request r{
      .method = "GET",
      .query = {{"list-type", "2"}, {"delimiter", "/"}, {"prefix", at_.prefix + folder + (folder.empty() ? "" : "/")}}};
  if (!after.empty()) r.query["start-after"] = r.query["prefix"] + after;
  for (;;) {
    const auto page = co_await call(r);
    if (!page) co_return page.error();
    if (page->body.find("</ListBucket") == std::string::npos)
      co_return unavailable(at_.host + " sends no listing of a bucket. Check --s3-endpoint and --s3-style");
    for (const std::string_view item : elements(page->body, folder.empty() ? "CommonPrefixes" : "Contents"))
      visit(last_step(element(item, folder.empty() ? "Prefix" : "Key")));
    if (element(page->body, "IsTruncated") != "true") co_return result<>();
    const std::string next = element(page->body, "NextContinuationToken");
    if (next.empty() || std::exchange(r.query["continuation-token"], next) == next)
      co_return unavailable(at_.host + " does not continue its listing");
  }
}

coro::task<result<std::string>> s3_store::read(std::string name, std::uint64_t offset) {
  const s3_request r{.method = "GET",
                     .key = at_.prefix + name,
                     .range = "bytes=" + std::to_string(offset) + '-' + std::to_string(offset + part_bytes - 1)};
  auto answer = co_await call(r);
  if (!answer) co_return answer.error();
  if (answer->status == range_beyond_end) co_return std::string();
  if (answer->status == 200)
    co_return answer->body.substr(std::min<std::uint64_t>(offset, answer->body.size()), part_bytes);
  co_return std::move(answer->body);
}

coro::task<result<>> s3_store::write(upload* to, std::string_view part, bool is_last) {
  s3_request put{.method = "PUT", .key = at_.prefix + to->name, .body = part};
  if (to->id.empty() && is_last) co_return co_await order(put);
  s3_request post{.method = "POST", .key = put.key, .query = {{"uploads", ""}}};
  if (to->id.empty()) {
    const auto begun = co_await call(post);
    if (!begun) co_return begun.error();
    to->id = element(begun->body, "UploadId");
    if (to->id.empty()) co_return unavailable(at_.host + " begins no multipart upload");
  }
  put.query = post.query = {{"uploadId", to->id}};
  const std::string number = put.query["partNumber"] = std::to_string(to->parts.size() + 1);
  const auto stored = co_await call(put);
  if (!stored) co_return stored.error();
  to->parts.push_back("<Part><PartNumber>" + number + "</PartNumber><ETag>" + stored->etag + "</ETag></Part>");
  if (!is_last) co_return result<>();
  std::string all = "<CompleteMultipartUpload>";
  for (const std::string& receipt : to->parts) all += receipt;
  post.body = all += "</CompleteMultipartUpload>";
  const auto ended = co_await call(post);
  if (!ended) co_return ended.error();
  co_return element(ended->body, "ETag").empty() ? unavailable(at_.host + " does not confirm the upload") : result<>();
}

coro::task<result<>> s3_store::remove(std::string name) {
  return order({.method = "DELETE", .key = at_.prefix + name});
}

coro::task<result<std::vector<upload>>> s3_store::unfinished(std::string folder) {
  const s3_request r{.method = "GET", .query = {{"uploads", ""}, {"prefix", at_.prefix + folder + '/'}}};
  const auto page = co_await call(r);
  if (!page) co_return page.error();
  std::vector<upload> all;
  for (const std::string_view item : elements(page->body, "Upload"))
    all.push_back({folder + '/' + last_step(element(item, "Key")), element(item, "UploadId")});
  co_return all;
}

coro::task<result<>> s3_store::abandon(upload u) {
  return order({.method = "DELETE", .key = at_.prefix + u.name, .query = {{"uploadId", u.id}}});
}

} // namespace quorumd::archive
