#include "daemon/cli/cluster/archive_place.hpp"

#include "config/exit_codes.hpp"
#include "daemon/archive/stores/directory_store.hpp"
#include "daemon/archive/stores/s3_store.hpp"
#include "daemon/cli/framework/access/encryption.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/terminal.hpp"

#include <algorithm>
#include <format>

namespace quorumd::cli {

result<std::unique_ptr<archive_place>> archive_place::open(coro::loop& loop, const invocation& in,
                                                           const std::string& where) {
  auto place = std::make_unique<archive_place>();
  place->where_ = where;
  const archive::s3_options given{in.text("s3-endpoint"), in.text("s3-region"), in.text("s3-style"),
                                  in.text("s3-cacert")};
  if (!where.starts_with("s3://")) {
    if (where.empty() || where == "-" || where.contains(":/") ||
        !(given.endpoint + given.region + given.style + given.authorities).empty())
      return usage(
          std::format("{}: expected s3://BUCKET/PREFIX, or a directory without the options for S3", shown(where)));
    place->store_ = std::make_unique<archive::directory_store>(place->files_, place->entropy_, where);
    return place;
  }
  const archive::http_context with{loop, place->network_, in.duration("timeout", std::chrono::seconds(15))};
  auto client = archive::s3_client::open(with, place->entropy_, where, given);
  if (!client) return error_of(client.error());
  place->store_ = std::make_unique<archive::s3_store>(std::move(*client));
  return place;
}

coro::task<result<std::vector<archive_place::history>>> archive_place::histories(std::string only) {
  const auto folders = co_await archive::history_folder::all_in(store_.get());
  if (!folders) co_return error_of(folders.error());
  std::vector<history> all;
  for (const archive::history_folder& folder : *folders) {
    if (!only.empty() && folder.name() != only) continue;
    auto found = co_await folder.read_chains();
    if (!found) co_return error_of(found.error());
    const bool is_ahead = found->end_ms() > coro::steady_clock().calendar_ms() + 60'000;
    if (found->end_ms() == 0) continue;
    auto policy = co_await folder.read_policy();
    if (!policy && policy.error().is != archive::failure::kind::damaged) co_return error_of(policy.error());
    if (!policy) remark(std::format("{}. No restore needs it, but no archiver starts beside it", policy.error().text));
    all.push_back({folder, std::move(*found), policy ? std::move(*policy) : std::nullopt, is_ahead, !policy});
  }
  if (all.empty())
    co_return error(config::exit_code::unavailable,
                    where_ + (only.empty() ? " holds no archive" : std::format(" has no history {}", shown(only))));
  std::ranges::sort(all, {}, [](const history& h) { return std::pair(!h.is_ahead, h.chains.end_ms()); });
  co_return all;
}

} // namespace quorumd::cli
