#pragma once

#include "config/config.hpp"
#include "config/etcd_flags.hpp"
#include "consensus/storage/posix_files.hpp"
#include "daemon/server/takeover/etcd_member_folder.hpp"

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace quorumd::daemon {

/// The directory that etcd's --data-dir names. The node's files are in its folder `quorumd`, but etcd's runbooks remove
/// and replace the folder `member`. So each node is paired with one `member`, and serves only beside that one. The node
/// starts with the data and the members that etcd would have had, or not at all. Data is set aside, never deleted.
///
/// plan() reads the directory and chooses one of three starts: the node resumes, begins with etcd's database or with
/// import.db (inheritance.hpp), or begins empty. prepare() then changes the files. The node's own copy of the pairing
/// is written last, so a kill at any step is safe. Blocking.
class etcd_data_dir {
 public:
  /// Gets what the operator should know of a step that is taken.
  using note_receiver = std::function<void(std::string_view)>;

  etcd_data_dir(const config::etcd_flags& flags, note_receiver note);
  etcd_data_dir(const etcd_data_dir&) = delete;
  etcd_data_dir& operator=(const etcd_data_dir&) = delete;
  ~etcd_data_dir();

  /// Decides how the node starts, or says why it must not. If it inherits etcd's data, the flags get etcd's members.
  /// This only takes back an interrupted import, and changes nothing else.
  [[nodiscard]] storage::result<void> plan(config::etcd_flags& flags);
  /// Whether the plan continues with a node that exists.
  [[nodiscard]] bool resumes() const { return resumes_; }
  /// Whether the plan begins a node with import.db.
  [[nodiscard]] bool imports() const { return source_ == import_; }
  /// A node that is the only member keeps its name if the flags have another. In a larger cluster, another name stays
  /// an error, because the directory may be a copy of another member's.
  void keep_name(config::etcd_flags& flags);
  /// Carries out the plan, and notes what it does. The directory stays locked as long as this object lives.
  [[nodiscard]] storage::result<void> prepare(const config::settings& s);

  /// Sets the token in the flags to that of the node, if there is one. Changes no file.
  void name_cluster(config::etcd_flags& flags);
  /// Warns if the node began as a cluster of one and still is one, although the flags listed more members.
  void warn_if_alone();

 private:
  using outcome = storage::result<void>;
  struct former_node {
    std::string folder;
    etcd_pairing pairing;
  };

  [[nodiscard]] std::string file(const std::string& name) const { return storage::join(path_, name); }
  [[nodiscard]] storage::error refusal(const std::string& why) const;
  [[nodiscard]] outcome lock();
  [[nodiscard]] outcome take_back_import(std::optional<etcd_pairing>& own);

  [[nodiscard]] outcome plan_unpaired_node();
  [[nodiscard]] bool was_restored_again();
  [[nodiscard]] outcome plan_paired_node(const etcd_pairing& own);
  [[nodiscard]] outcome plan_import(config::etcd_flags& flags);
  [[nodiscard]] outcome plan_new_node(config::etcd_flags& flags);
  [[nodiscard]] outcome plan_beside_used_member(bool joins);
  [[nodiscard]] std::optional<former_node> find_set_aside();

  [[nodiscard]] outcome clear_node_folder();
  [[nodiscard]] outcome set_aside(const std::string& why);
  [[nodiscard]] outcome move(const std::string& from, const std::string& to);
  [[nodiscard]] outcome restore(const config::settings& s, etcd_pairing next);
  [[nodiscard]] outcome pair(const etcd_pairing& next);

  const note_receiver note_;
  const std::string path_;
  const std::string node_ = file("quorumd");
  const std::string import_ = file("import.db");
  const std::size_t listed_members_;
  storage::posix_files files_{storage::posix_files::owner::directory};
  etcd_member_folder member_;
  int lock_ = -1;

  // The plan.
  bool resumes_ = false;
  bool was_begun_ = false;  ///< the first start of this pairing ended before the node had files
  bool came_alone_ = false; ///< the node was brought here without its `member`
  bool finishes_import_ = false;
  std::string comes_back_; ///< a folder that was set aside
  std::string source_;     ///< the file that a new node begins with; empty: none
};

} // namespace quorumd::daemon
