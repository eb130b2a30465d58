#include "daemon/cli/keyspaces/keyspace_load.hpp"

#include "consensus/storage/posix_files.hpp"
#include "daemon/cli/framework/access/streams.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/progress_bar.hpp"
#include "daemon/cli/framework/terminal/terminal.hpp"
#include "daemon/node/state/recovery/saved_keyspace.hpp"
#include "daemon/node/state/snapshots/state_writer.hpp"
#include "daemon/server/options.hpp"

#include <algorithm>
#include <format>
#include <utility>
#include <vector>

namespace quorumd::cli {
namespace {

constexpr std::size_t usual_part_bytes = std::size_t{256} * 1024;
constexpr std::size_t small_part_bytes = std::size_t{16} * 1024;
constexpr std::chrono::milliseconds building_interval{50};

/// A part ends with the value that fills it. Small parts leave room in the request for the largest value.
std::size_t part_bytes_for(kv::store& from) {
  node::state_blocks blocks(from, node::membership());
  for (wire::byte_buffer block; !blocks.done();) {
    blocks.next(block, usual_part_bytes);
    if (block.size() > kv::request_bytes_max) return small_part_bytes;
  }
  return usual_part_bytes;
}

client::call_error part_too_large(std::size_t bytes) {
  return {wire::request_errc::too_large, "",
          std::format("the backup has a value that takes a request of {} bytes, which is more than the member accepts. "
                      "Raise the members' limit for requests, or make a backup without that value and its history",
                      grouped(bytes))};
}

coro::task<keyspace_result> send_parts(command_context* s, client::keyspace_request about, kv::store* from,
                                       std::size_t part_bytes) {
  node::state_blocks blocks(*from, node::membership());
  progress_bar bar("bytes", s->loop.now());
  wire::byte_buffer block;
  for (std::uint64_t sent = 0; !blocks.done();) {
    blocks.next(block, part_bytes);
    if (block.empty()) continue;
    if (block.size() > client::keyspace_part_bytes_max) co_return part_too_large(block.size());
    client::keyspace_request part = about;
    part.action = client::keyspace_action::load;
    part.bytes.assign(reinterpret_cast<const char*>(block.bytes().data()), block.size());
    const keyspaces_result taken = co_await ask_keyspaces(s, std::move(part));
    if (taken.has_error())
      co_return taken.error().code() == wire::request_errc::too_large ? part_too_large(block.size()) : taken.error();
    ++about.part;
    sent += block.size();
    bar.update(static_cast<double>(sent) / static_cast<double>(std::max(sent, from->stored_bytes())), sent,
               s->loop.now());
  }
  about.action = client::keyspace_action::finish;
  for (;;) {
    keyspace_result row = co_await ask_keyspace(s, about);
    if (row.has_error() || row->record.state == client::keyspace_state::ready) co_return row;
    co_await s->loop.timers().sleep_for(building_interval);
  }
}

void warn_of_remains(const std::string& name) {
  remark(std::format("the keyspace {} may remain incomplete. Check it with 'quorumd keyspace show {}'. Unless it is "
                     "ready, remove it with 'quorumd keyspace delete {}'",
                     shown(name), name, name));
}

std::string some_keyspaces(const std::vector<std::string>& names) {
  constexpr std::size_t shown_max = 20;
  std::string out;
  for (std::size_t i = 0; i != std::min(names.size(), shown_max); ++i) out += (i == 0 ? "" : ", ") + shown(names[i]);
  return names.size() > shown_max ? std::format("{} and {} more", out, grouped(names.size() - shown_max)) : out;
}

} // namespace

result<std::unique_ptr<kv::store>> store_to_load(const invocation& in) {
  storage::posix_files files;
  const auto input = open_snapshot_input(files, in.text("from"), in);
  if (!input) return input.error();
  const node::keyspace_choice choice{.name = in.text("from-keyspace", std::string(client::default_keyspace)),
                                     .raise = in.count("bump-revision"),
                                     .compact = in.has("mark-compacted")};
  auto read = node::read_keyspace(**input, (*input)->path(), choice);
  if (!read) return error(daemon::exit_code_of(read.error()), read.error().message());
  const std::string has = std::format("keyspace create: {} has ", (*input)->path());
  if (read->names.size() > 1 && !in.has("from-keyspace"))
    return usage(
        std::format("{}the keyspaces {}. Choose one with --from-keyspace NAME", has, some_keyspaces(read->names)));
  if (read->store && read->store->standby().is_copying())
    return usage(has + "a standby that was still copying its source");
  if (read->store && read->store->standby().is_active())
    return usage(has + "a standby, whose source may have later revisions. Add --bump-revision 1000000000 "
                       "--mark-compacted to load it as a keyspace that takes writes");
  if (read->store) return std::move(read->store);
  if (read->names.size() == 1)
    return usage(std::format(
        "{}only one complete keyspace, and does not call it {}. To load that one, leave out --from-keyspace", has,
        shown(choice.name)));
  return usage(std::format("{}no complete keyspace {}, only {}", has, shown(choice.name), some_keyspaces(read->names)));
}

coro::task<keyspace_result> load_keyspace(command_context* s, std::string name, client::keyspace_settings settings,
                                          kv::store* from) {
  const std::size_t part_bytes = part_bytes_for(*from);
  client::keyspace_request reserve{
      .action = client::keyspace_action::reserve, .name = name, .settings = std::move(settings)};
  keyspace_result reserved = co_await ask_keyspace(s, std::move(reserve));
  if (reserved.has_error()) {
    if (reserved.error().code() == wire::request_errc::unknown) warn_of_remains(name);
    co_return reserved;
  }
  client::keyspace_request about{.name = name, .id = reserved->id};
  keyspace_result loaded = co_await send_parts(s, about, from, part_bytes);
  if (loaded.has_value()) co_return loaded;
  about.action = client::keyspace_action::remove;
  const keyspaces_result removed = co_await ask_keyspaces(s, std::move(about));
  if (removed.has_error()) warn_of_remains(name);
  co_return loaded;
}

} // namespace quorumd::cli
