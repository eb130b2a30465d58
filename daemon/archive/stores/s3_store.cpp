#include "daemon/archive/stores/s3_store.hpp"

#include "consensus/types/base64.hpp"
#include "wire/tls/md5.hpp"
#include "wire/uri/uri.hpp"

#include <algorithm>
#include <format>

namespace quorumd::archive {

namespace {

std::string last_step(std::string key) {
  if (key.ends_with('/')) key.pop_back();
  return key.substr(key.rfind('/') + 1);
}

/// A store that ignores the request's `encoding-type` omits it from the page.
std::string listed_name(const xml_element& page, std::string key) {
  if (page["EncodingType"].text != "url") return last_step(std::move(key));
  std::ranges::replace(key, '+', ' ');
  return last_step(uri::decoded(key).value_or(key));
}

/// A bucket with Object Lock demands a checksum. Every store knows MD5, while some refuse the newer ones.
http_headers checksum_header(std::string_view body) {
  const std::string sum = tls::md5(body);
  if (sum.empty()) return {};
  return {{"content-md5", to_base64(sum)}};
}

} // namespace

failure s3_store::bad_answer(const std::string& how) const {
  return unavailable(at_.route.url.host() + ' ' + how);
}

coro::task<result<xml_element>> s3_store::ask(s3_request r) {
  const auto answer = co_await client_->call(std::move(r));
  if (!answer) co_return answer.error();
  co_return parse_xml(answer->body).value_or(xml_element{});
}

coro::task<result<>> s3_store::erase(s3_request r) {
  const auto answer = co_await client_->call(std::move(r));
  co_return answer || answer.error().is == failure::kind::missing ? result<>() : answer.error();
}

coro::task<result<>> s3_store::list(std::string folder, std::string after, visitor visit) {
  // Without the encoding, a foreign key with a control character makes the page invalid XML.
  s3_request r{.method = "GET", .query = {{"list-type", "2"}, {"delimiter", "/"}, {"encoding-type", "url"}}};
  r.query["prefix"] = at_.prefix + folder + (folder.empty() ? "" : "/");
  if (!after.empty()) r.query["start-after"] = r.query["prefix"] + after;
  for (;;) {
    const auto answer = co_await ask(r);
    if (!answer) co_return answer.error();
    const xml_element& page = *answer;
    if (!page.name.starts_with("ListBucket"))
      co_return bad_answer("sends no listing of a bucket. Check --s3-endpoint and --s3-style");
    for (const xml_element& item : page.children)
      if (item.name == (folder.empty() ? "CommonPrefixes" : "Contents"))
        visit(listed_name(page, item[folder.empty() ? "Prefix" : "Key"].text));
    if (page["IsTruncated"].text != "true") co_return result<>();
    const std::string& next = page["NextContinuationToken"].text;
    if (next.empty() || std::exchange(r.query["continuation-token"], next) == next)
      co_return bad_answer("does not continue its listing");
  }
}

coro::task<result<std::string>> s3_store::read(std::string name, std::uint64_t offset) {
  s3_request r{.method = "GET", .key = at_.prefix + name};
  r.headers["range"] = std::format("bytes={}-{}", offset, offset + part_bytes - 1);
  auto answer = co_await client_->call(std::move(r));
  if (!answer) co_return answer.error();
  if (answer->status == 416) co_return std::string();
  if (answer->status == 200)
    co_return answer->body.substr(std::min<std::uint64_t>(offset, answer->body.size()), part_bytes);
  if (answer->body.size() > part_bytes) co_return bad_answer("sends more than the requested range");
  co_return std::move(answer->body);
}

coro::task<result<>> s3_store::write(upload* to, std::string_view part, bool is_last) {
  s3_request put{.method = "PUT", .key = at_.prefix + to->name, .headers = checksum_header(part), .body = part};
  if (to->id.empty() && is_last) {
    put.headers.insert(at_.encryption.begin(), at_.encryption.end());
    const auto stored = co_await client_->call(std::move(put));
    co_return stored ? result<>() : stored.error();
  }
  if (to->id.empty()) {
    const auto begun = co_await begin_upload(to);
    if (!begun) co_return begun;
  }
  put.query = {{"uploadId", to->id}, {"partNumber", std::to_string(to->parts.size() + 1)}};
  const auto stored = co_await client_->call(std::move(put));
  if (!stored) co_return unavailable(stored.error().text); // a lost upload is no missing object
  to->parts.push_back(stored->etag);
  if (!is_last) co_return result<>();
  co_return co_await complete_upload(to, part);
}

coro::task<result<>> s3_store::begin_upload(upload* to) {
  const s3_request r{
      .method = "POST", .key = at_.prefix + to->name, .query = {{"uploads", ""}}, .headers = at_.encryption};
  const auto begun = co_await ask(r);
  if (!begun) co_return begun.error();
  to->id = (*begun)["UploadId"].text;
  co_return to->id.empty() ? bad_answer("begins no multipart upload") : result<>();
}

coro::task<result<>> s3_store::complete_upload(const upload* to, std::string_view last_part) {
  std::string parts = "<CompleteMultipartUpload>";
  for (std::size_t number = 0; const std::string& etag : to->parts)
    parts += std::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", ++number, xml_escaped(etag));
  parts += "</CompleteMultipartUpload>";
  const s3_request r{.method = "POST", .key = at_.prefix + to->name, .query = {{"uploadId", to->id}}, .body = parts};
  const auto ended = co_await ask(r);
  if (ended) co_return (*ended)["ETag"].text.empty() ? bad_answer("does not confirm the upload") : result<>();
  if (ended.error().is != failure::kind::missing) co_return ended.error();
  // The store also knows no such upload if an earlier attempt has completed it, and its response was lost.
  const auto stored = co_await read(to->name, (to->parts.size() - 1) * part_bytes);
  co_return stored && *stored == last_part ? result<>() : unavailable(ended.error().text);
}

coro::task<result<>> s3_store::remove(std::string name) {
  return erase({.method = "DELETE", .key = at_.prefix + name});
}

coro::task<result<std::vector<upload>>> s3_store::unfinished(std::string folder) {
  const s3_request r{.method = "GET", .query = {{"uploads", ""}, {"prefix", at_.prefix + folder + '/'}}};
  const auto page = co_await ask(r);
  if (!page) co_return page.error();
  if (page->name.empty()) co_return bad_answer("sends no listing of uploads");
  std::vector<upload> all;
  for (const xml_element& item : page->children)
    if (item.name == "Upload") all.push_back({folder + '/' + last_step(item["Key"].text), item["UploadId"].text});
  co_return all;
}

coro::task<result<>> s3_store::abandon(upload u) {
  return erase({.method = "DELETE", .key = at_.prefix + u.name, .query = {{"uploadId", u.id}}});
}

} // namespace quorumd::archive
