#include "daemon/cli/local/etcd_data_dir.hpp"

#include "daemon/cli/framework/escapes.hpp"
#include "daemon/etcd_files/bolt_reader.hpp"
#include "daemon/etcd_files/etcd_directory.hpp"
#include "daemon/node/recovery/offline.hpp"
#include "daemon/server/options.hpp"
#include "daemon/telemetry/service_manager.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace quorumd::cli {
namespace {

constexpr const char* import_name = "import.db";
constexpr const char* fingerprint_name = "quorumd.origin";

bool may_exist(const std::string& path) {
  return ::access(path.c_str(), F_OK) == 0 || errno != ENOENT;
}

/// etcd locks its database while it runs.
bool is_locked(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return false;
  const bool locked = ::flock(fd, LOCK_SH | LOCK_NB) != 0;
  ::close(fd);
  return locked;
}

} // namespace

bool etcd_data_dir::has_node() {
  return storage::read_identity(files_, file("quorumd")).error().code != storage::error_code::not_found;
}

bool etcd_data_dir::has_inheritance() const {
  return may_exist(file(import_name)) || may_exist(file("member"));
}

/// Changes whenever etcd writes its database. Empty without one.
storage::result<std::string> etcd_data_dir::fingerprint() {
  const std::string database = etcd_files::database_in(path_);
  if (!may_exist(database)) return std::string();
  if (is_locked(database))
    return storage::error(storage::error_code::locked, path_, "etcd is running there. Stop it first");
  const auto opened = files_.open(database, storage::file_system::mode::read);
  if (!opened) return opened.error();
  const auto reader = etcd_files::bolt_reader::open(**opened);
  if (!reader) return reader.error();
  return "transaction " + std::to_string(reader->transaction()) + ", " + std::to_string(reader->bytes()) + " bytes\n";
}

storage::result<void> etcd_data_dir::note_fingerprint() {
  const auto now = fingerprint();
  if (!now) return now.error();
  const auto note = files_.open(file(fingerprint_name), storage::file_system::mode::truncate);
  if (!note) return note.error();
  if (auto written = (*note)->write(0, std::as_bytes(std::span(*now))); !written) return written;
  return (*note)->sync();
}

storage::result<void> etcd_data_dir::check_etcd_is_unchanged() {
  const auto now = fingerprint();
  if (!now) return now.error();
  const auto then = storage::read_small_file(files_, file(fingerprint_name), 1024);
  const bool imports = may_exist(file(import_name));
  if (!imports && (now->empty() || (then && std::ranges::equal(*then, std::as_bytes(std::span(*now)))))) return {};
  return storage::error(storage::error_code::foreign, path_,
                        std::string("it has data of quorumd in 'quorumd', and other data in '") +
                            (imports ? import_name : "member") + "'. Move away the one that is outdated");
}

storage::result<std::string> etcd_data_dir::inherit(const config::settings& s) {
  if (auto noted = note_fingerprint(); !noted) return noted.error();
  const bool imports = may_exist(file(import_name));
  if (!imports) {
    const auto doubt = etcd_files::doubt_about(files_, path_, s.cluster.members.size() == 1);
    if (!doubt) return doubt.error();
    if (!doubt->empty())
      return storage::error(storage::error_code::foreign, path_,
                            "it has the data of an etcd, but " + *doubt +
                                ". Start etcd again, stop its writers, run 'etcdctl snapshot save', and put that one "
                                "file on every member as " +
                                file(import_name));
  }
  const std::string from = imports ? file(import_name) : etcd_files::database_in(path_);
  node::node_options options = daemon::node_options_of(s);
  const node::restore_plan plan{.data_dir = std::move(options.data_dir), .self = std::move(options.self), .state = {}};
  coro::system_entropy entropy;
  const auto restored = node::restore_snapshot(files_, entropy, from, plan, [](std::uint64_t, std::uint64_t) {
    telemetry::service_manager().extend_start(std::chrono::seconds(90));
  });
  if (!restored) return restored.error();
  // An emptied member must not begin with this old file again.
  if (auto used = imports ? files_.rename(from, from + ".done") : storage::result<void>(); !used) return used.error();
  if (auto synced = files_.sync_directory(path_); !synced) return synced.error();
  return "took " + grouped(restored->keys) + " keys at revision " + grouped(restored->current.value()) + " from " +
         from;
}

} // namespace quorumd::cli
