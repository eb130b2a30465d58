#include "daemon/cli/framework/access/ca_folder.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/local/member_files.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <format>
#include <system_error>

namespace quorumd::cli {
namespace {

error not_written(const std::filesystem::path& path, const std::string& why) {
  return {config::exit_code::disk, std::format("init: cannot write {}: {}", path.string(), why)};
}

result<void> write_new(const member_file& file) {
  const int fd = ::open(file.path.c_str(), O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0644);
  if (fd < 0) return not_written(file.path, std::strerror(errno));
  const ssize_t written = ::write(fd, file.text.data(), file.text.size());
  const std::string why = written < 0 ? std::strerror(errno) : "the disk is full";
  const bool whole = written == static_cast<ssize_t>(file.text.size()) && ::fsync(fd) == 0;
  ::close(fd);
  if (!whole) return not_written(file.path, why);
  return {};
}

/// Uses the CA in the folder, or makes one.
result<void> write_certificates(const cluster_files& all, const ca_folder& ca) {
  if (::access(ca.file("ca.crt").c_str(), F_OK) != 0)
    if (auto made = ca.create("quorumd CA"); made.has_error()) return made;
  for (const member_file& f : all.files) {
    if (f.member != "ca" && ::access(ca.file(f.member + ".crt").c_str(), F_OK) == 0) continue;
    const auto made = ca.issue(f.member, {f.host, "localhost", "127.0.0.1"});
    if (made.has_error()) return made.error();
    if (auto written = ca.write(f.member, *made); written.has_error()) return written;
  }
  return {};
}

/// Writes all files or, if one of them exists, none.
result<void> write_all(const cluster_files& all, const std::filesystem::path& folder,
                       const std::optional<ca_folder>& ca) {
  std::error_code failed;
  std::filesystem::create_directories(folder, failed);
  if (failed) return not_written(folder, failed.message());
  for (const member_file& file : all.files)
    if (std::filesystem::exists(file.path, failed))
      return usage(
          std::format("init: {} exists already. Remove it, or name another folder with --dir", file.path.string()));
  if (ca)
    if (auto written = write_certificates(all, *ca); written.has_error()) return written;
  for (const member_file& file : all.files)
    if (auto written = write_new(file); written.has_error()) return written;
  return {};
}

std::string next_steps(const cluster_files& all, const std::optional<ca_folder>& ca) {
  const std::size_t members = all.files.size();
  const std::string files = members == 1 ? "this file" : "these files";
  std::string out;
  if (all.one_machine) {
    out = std::format("Wrote and checked {}. Start each member in a terminal of its own:\n", files);
    for (const member_file& f : all.files) out += std::format("  quorumd serve --config {}\n", f.path.string());
  } else {
    out = std::format("Wrote and checked {}. Copy each to its machine:\n", files);
    for (const member_file& f : all.files) {
      const bool ipv6 = f.host.contains(':');
      const std::string there = " " + (ipv6 ? "[" + f.host + "]" : f.host) + ":/etc/quorumd/";
      out += std::format("  scp {}{}quorumd.yaml\n", f.path.string(), there);
      if (ca)
        out += std::format("  scp {}{}{}{}\n", ca->file("ca.crt "), ca->file(std::format("{}.crt ", f.member)),
                           ca->file(f.member + ".key"), there);
    }
    out += "Then start quorumd on every machine:\n";
    if (ca) out += "  chown quorumd /etc/quorumd/*.key\n";
    out += "  systemctl enable --now quorumd\n";
  }
  if (members > 1)
    out += std::format("The cluster serves as soon as {} of {} members run.\n", members / 2 + 1, members);
  if (ca)
    out += std::format("Clients need --cacert {}. Keep {} to yourself.\n", ca->file("ca.crt"), ca->file("ca.key"));
  return out;
}

std::string files_json(const std::string& cluster, const cluster_files& all) {
  json_writer w;
  w.begin_object().text("cluster", cluster).key("members").begin_array();
  for (const member_file& f : all.files)
    w.begin_object().text("name", f.member).text("host", f.host).text("file", f.path.string()).end_object();
  return w.end_array().end_object().line();
}

int run_init(const invocation& in) {
  if (!in.has("name")) return complain(usage("init: --name is missing: every cluster needs a name of its own"));
  std::vector<std::string> members;
  for (std::size_t i = 0; i < in.argument_count(); ++i) members.push_back(in.argument(i));
  const std::filesystem::path folder = in.text("dir", ".");
  const auto all = make_member_files(in.text("name"), members, folder, in.has("tls"));
  const auto ca = in.has("tls") ? std::optional(ca_folder(folder)) : std::nullopt;
  if (all.has_error()) return complain(all.error());
  if (const auto written = write_all(*all, folder, ca); written.has_error()) return complain(written.error());
  if (members.size() % 2 == 0)
    remark(std::format("{} survive no more failures than {}. Odd numbers are better", counted(members.size(), "member"),
                       members.size() - 1));
  return print(in.json() ? files_json(in.text("name"), *all) : next_steps(*all, ca));
}

} // namespace

command_spec init_command() {
  return {
      .name = "init",
      .summary = "write the configuration files of a new cluster",
      .arguments = {{.name = "NAME=HOST", .repeated = true}},
      .options = {{"name", "CLUSTER", option_kind::text, "the cluster's name, which no other cluster should have"},
                  {"tls", "", option_kind::flag, "also make a CA and the members' certificates, and require TLS"},
                  {"dir", "D", option_kind::name, "the folder for the files; the current one without it"}},
      .details =
          "Writes D/NAME.yaml for each member, checks it, and prints what to copy where. HOST is the address that\n"
          "the other machines use. Members use port 2380 and clients port 2379. HOST:PORT gives the members another\n"
          "port, and the clients the one below it. To try a cluster on one machine, use localhost for each HOST.\n"
          "Existing files are never replaced.",
      .examples = {"quorumd init --name demo n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3 --dir demo --tls",
                   "quorumd init --name test n1=localhost n2=localhost n3=localhost --dir test"},
      .run = run_init,
      .common = {.endpoints = false, .timeout = false}};
}

} // namespace quorumd::cli
