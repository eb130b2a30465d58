#include "daemon/cli/cluster/snapshot_save.hpp"

#include "config/exit_codes.hpp"
#include "consensus/storage/backup_file.hpp"
#include "consensus/storage/new_file.hpp"
#include "consensus/storage/posix_files.hpp"
#include "consensus/storage/snapshot_file.hpp"
#include "consensus/types/hex.hpp"
#include "coro/entropy.hpp"
#include "daemon/archive/packing/masked_files.hpp"
#include "daemon/cli/cluster/backup_download.hpp"
#include "daemon/cli/cluster/backup_folder.hpp"
#include "daemon/cli/cluster/survivor_backup.hpp"
#include "daemon/cli/framework/access/command_context.hpp"
#include "daemon/cli/framework/access/encryption.hpp"
#include "daemon/cli/framework/access/node_settings.hpp"
#include "daemon/cli/framework/access/streams.hpp"
#include "daemon/cli/framework/terminal/escapes.hpp"
#include "daemon/cli/framework/terminal/json_output.hpp"
#include "daemon/cli/framework/terminal/progress_bar.hpp"
#include "daemon/cli/framework/terminal/terminal.hpp"
#include "daemon/cli/framework/views/snapshot_text.hpp"
#include "daemon/etcd_files/etcd_export.hpp"

#include <algorithm>
#include <format>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace quorumd::cli {
namespace {

/// The place for a backup: a file, a stream, or a directory that keeps the newest few.
struct destination {
  std::string path;
  std::uint64_t keep = 0; ///< 0: `path` is the file
  bool for_etcd = false;
  bool for_quorumd = false;                ///< --format names it
  std::unique_ptr<output_stream> stream{}; ///< gets the backup when it is whole and checked
  archive::age_keys recipients{};
  /// Holds the backup until it is checked. It masks the files of a backup that will be encrypted.
  storage::file_system* drafts = nullptr;

  [[nodiscard]] std::string directory() const {
    if (stream) return temporary_directory();
    return keep == 0 ? storage::parent_of(path) : path;
  }
  /// The destination needs no space for the draft of an encrypted backup.
  [[nodiscard]] std::string draft_directory() const { return recipients.empty() ? directory() : temporary_directory(); }
};

/// Reads the whole file again and compares its checksums.
storage::result<void> verify(storage::file_system& files, const storage::new_file& written, bool wants_all) {
  const auto parts = storage::open_backup(files, written.path());
  if (!parts) return parts.error();
  for (const auto& part : *parts)
    if (auto whole = part->verify(); !whole) return whole;
  return wants_all ? node::check_all_groups(files, written.path()) : storage::result<void>();
}

storage::result<void> verify_keyspace(storage::file_system& files, const storage::new_file& written) {
  const auto found = node::examine_snapshot(files, written.path(), {});
  if (!found) return found.error();
  if (found->etcd) warn_of_locked_out(found->etcd->locked_out);
  return {};
}

/// The file has no name yet, so the error names its source.
storage::error of_copy(storage::error e, const backup_download& one) {
  e.path = std::format("the backup from {}", one.node());
  if (e.code == storage::error_code::corrupt) e.detail += ". Nothing was saved. Ask another member";
  return e;
}

/// Replaces the checked backup by an encrypted copy, if the destination wants one.
result<void> encrypt_backup(storage::file_system& files, const destination& to,
                            std::unique_ptr<storage::new_file>& backup) {
  if (to.recipients.empty()) return {};
  const auto plain = to.drafts->open(backup->path(), storage::file_system::mode::read);
  auto copy = plain ? storage::new_file::create(files, to.directory()) : plain.error();
  if (!copy) return error(config::exit_code::disk, copy.error().message());
  const auto done = encrypt_file(**plain, to.recipients,
                                 [&](std::string_view bytes) { return archive::checked((*copy)->append(bytes)); });
  if (!done) return error(config::exit_code::disk, done.error().text);
  backup = std::move(*copy);
  return {};
}

struct delivery {
  std::string path;
  std::vector<std::string> removed{};
};

storage::result<delivery> add_to_folder(storage::file_system& files, const destination& to, storage::new_file& backup,
                                        const client::members_reply& cluster, const std::string& keyspace) {
  backup_folder folder(files, to.path, cluster.cluster_name + (keyspace.empty() ? "" : "@") + keyspace);
  const auto name = folder.add(backup);
  if (!name) return name.error();
  std::vector<node_id> members(cluster.rows.size());
  std::ranges::transform(cluster.rows, members.begin(), &client::member_row::id);
  auto pruned = folder.prune(*name, to.keep, members);
  if (!pruned) return pruned.error();
  if (!pruned->foreign.empty())
    remark(std::format("--keep leaves {} alone, such as {}, which is damaged, has later data, or is of another store "
                       "or format. A restored cluster is another store",
                       counted(pruned->foreign.size(), "file"), pruned->foreign.front()));
  return delivery{storage::join(to.path, *name), std::move(pruned->removed)};
}

storage::result<delivery> deliver(storage::file_system& files, const destination& to, storage::new_file& backup) {
  const auto whole = files.open(backup.path(), storage::file_system::mode::read);
  if (!whole) return whole.error();
  if (auto done = to.stream ? to.stream->copy(**whole) : backup.publish(to.path); !done) return done.error();
  return delivery{to.path};
}

std::string delivery_text(const delivery& d, std::uint64_t bytes, const backup_download& one, bool json, bool prunes) {
  std::string out;
  if (!json) {
    out = std::format("{}: {} bytes, up to entry {}\n", d.path == "-" ? "standard output" : d.path, grouped(bytes),
                      grouped(one.index()));
    for (const std::string& old : d.removed) out += std::format("removed {}\n", old);
    return out;
  }
  json_writer w(out);
  w.begin_object().text("path", d.path).number("bytes", bytes).number("index", one.index());
  w.text("endpoint", one.node());
  if (prunes) {
    w.texts("removed", d.removed);
  }
  w.end_object();
  return out + "\n";
}

/// Returns the exit code.
coro::task<int> ask_cluster(command_context* s, client::members_reply* into) {
  client::client_body body = client::members_request{};
  const client::call_result answer = co_await s->call(std::move(body));
  const auto* m = body_of<client::members_reply>(answer);
  if (m == nullptr) co_return complain(failure_of(*s, answer));
  *into = *m;
  co_return config::exit_code::ok;
}

coro::task<int> save(command_context* s, storage::file_system* files, const destination* to, bool stale) {
  int code = config::exit_code::ok;
  client::members_reply cluster;
  if (to->keep != 0) code = co_await ask_cluster(s, &cluster);
  if (code != config::exit_code::ok) co_return code;
  storage::file_system& drafts = *to->drafts;
  auto file = storage::new_file::create(drafts, to->draft_directory());
  if (!file) co_return complain(file.error());
  progress_bar bar("bytes", s->loop.now());
  backup_download one(*s, stale, [&](std::string_view bytes, double share) {
    bar.update(share, (*file)->size() + bytes.size(), s->loop.now());
    return (*file)->append(bytes);
  });
  const backup_download::failure failed = co_await one.run(!to->for_etcd);
  bar.clear();
  if (failed) co_return std::visit([](const auto& e) { return complain(e); }, *failed);
  if (one.is_keyspace() && to->for_quorumd)
    co_return complain(usage("snapshot save: a keyspace is saved only in etcd's format. Leave out --format"));
  const auto whole = one.is_keyspace() ? verify_keyspace(drafts, **file) : verify(drafts, **file, !to->for_etcd);
  if (!whole) co_return complain(of_copy(whole.error(), one));
  if (to->for_etcd && !one.is_keyspace() && node::knows_keyspaces(drafts, (*file)->path()))
    remark("etcd's format holds only the keyspace 'default'. Leave out --format for a backup of all keyspaces");
  if (to->for_etcd && !one.is_keyspace()) file = in_etcd_format(drafts, **file, to->draft_directory());
  if (!file) co_return complain(file.error());
  if (const auto sealed = encrypt_backup(*files, *to, *file); !sealed) co_return complain(sealed.error());
  // A port or a certificate selects a keyspace without its name. Each keyspace shows a cluster id of its own.
  const std::string keyspace =
      one.is_keyspace() && s->options.keyspace.empty() ? hex64(cluster.cluster.value()) : s->options.keyspace;
  const auto done =
      to->keep != 0 ? add_to_folder(*files, *to, **file, cluster, keyspace) : deliver(*files, *to, **file);
  if (!done) co_return complain(done.error());
  const std::string text = delivery_text(*done, (*file)->size(), one, s->json, to->keep != 0);
  if (!to->stream || !to->stream->is_standard_output()) co_return print(text);
  write_message(text);
  co_return config::exit_code::ok;
}

int save_survivor(const invocation& in, storage::file_system& files, const destination& to) {
  auto made = back_up_survivor(files, in.text("data-dir"), *to.drafts, to.draft_directory());
  if (!made) return complain(made.error());
  if (const auto whole = verify(*to.drafts, *made->file, true); !whole) return complain(whole.error());
  if (to.for_etcd) {
    auto converted = in_etcd_format(*to.drafts, *made->file, to.draft_directory());
    if (!converted) return complain(converted.error());
    made->file = std::move(*converted);
  }
  if (const auto sealed = encrypt_backup(files, to, made->file); !sealed) return complain(sealed.error());
  if (const auto done = deliver(files, to, *made->file); !done) return complain(done.error());
  for (const std::string& why : made->damage)
    remark(std::format("{}. So this backup may lack acknowledged writes", why));
  remark("save every survivor, and use the file with the highest rank, compared like a version number. It has all "
         "acknowledged writes if undamaged survivors hold more than a third of the weight");
  const std::string text = made->report(to.path, in.json());
  if (!to.stream || !to.stream->is_standard_output()) return print(text);
  write_message(text);
  return config::exit_code::ok;
}

} // namespace

/// Converts here and not in the node, which then needs neither time nor disk space for it.
storage::result<std::unique_ptr<storage::new_file>>
in_etcd_format(storage::file_system& files, const storage::new_file& own, const std::string& directory) {
  auto reader = storage::snapshot_reader::open(files, own.path());
  if (!reader) return reader.error();
  auto from = etcd_files::etcd_export::begin(
      std::move(*reader), files, storage::join(directory, ".sorting-" + hex64(coro::system_entropy().next())));
  if (!from) return from.error();
  auto file = storage::new_file::create(files, directory);
  while (file && !(*from)->done()) {
    const auto piece = (*from)->next();
    if (!piece) return piece.error();
    if (piece->empty()) continue;
    if (auto written = (*file)->append(*piece); !written) return written.error();
  }
  warn_of_locked_out((*from)->locked_out());
  return file;
}

int run_save(const invocation& in) {
  for (const std::string other : {"keep", "stale", "keyspace"})
    if (in.has("data-dir") && in.has(other))
      return complain(
          usage(std::format("snapshot save: --{} needs a running member, so it does not work with --data-dir", other)));
  destination to{.path = in.argument(1),
                 .keep = in.count("keep"),
                 .for_etcd = in.text("format") == "etcd",
                 .for_quorumd = in.text("format") == "quorumd"};
  if (to.keep != 0 && in.has("encrypt-to"))
    return complain(usage("snapshot save: --keep reads the old backups, so they cannot be encrypted. 'quorumd archive "
                          "run' has both encryption and retention"));
  auto recipients = archive::read_recipients(in.all("encrypt-to"));
  if (!recipients) return complain(error_of(recipients.error()));
  to.recipients = std::move(*recipients);
  storage::posix_files files;
  archive::masked_files masked(files);
  to.drafts = to.recipients.empty() ? static_cast<storage::file_system*>(&files) : &masked;
  if (to.keep != 0 && in.has("force"))
    return complain(usage("snapshot save: --force only works without --keep, which gives each backup a new name"));
  if (is_stream(to.path)) {
    if (to.keep != 0)
      return complain(
          usage(std::format("snapshot save: --keep needs a directory, and {} is a stream", shown(to.path))));
    auto stream = output_stream::open(to.path); // at once, so that the reader of a FIFO also ends after a failure
    if (!stream) return complain(stream.error());
    to.stream = std::move(*stream);
  } else if (to.keep != 0) {
    if (auto made = files.make_directory(to.path); !made) return complain(made.error());
  } else if (!in.has("force") && files.open(to.path, storage::file_system::mode::read).has_value()) {
    return complain(usage(std::format("snapshot save: {} exists already. Choose another name, use --force, or use "
                                      "--keep N for a directory of backups",
                                      shown(to.path))));
  }
  if (in.has("data-dir")) return save_survivor(in, files, to);
  return run_client(in, [&](command_context& s) { return save(&s, &files, &to, in.has("stale")); });
}

} // namespace quorumd::cli
