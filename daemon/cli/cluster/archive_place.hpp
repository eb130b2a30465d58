#pragma once

#include "consensus/storage/posix_files.hpp"
#include "coro/asio_network.hpp"
#include "coro/entropy.hpp"
#include "daemon/archive/history_folder.hpp"
#include "daemon/cli/framework/grammar/args.hpp"

namespace quorumd::cli {

/// Opens the store that a command line names, and owns what that needs. Belongs to the loop.
class archive_place {
 public:
  struct history {
    archive::history_folder folder;
    archive::chains chains;
    std::optional<archive::policy> policy; ///< earlier versions record none
    bool is_ahead = false;                 ///< it ends in the future, so a wrong clock has dated it
    bool has_damaged_policy = false;
  };

  [[nodiscard]] static result<std::unique_ptr<archive_place>> open(coro::loop& loop, const invocation& in,
                                                                   const std::string& where);
  [[nodiscard]] archive::object_store& store() { return *store_; }
  /// At least one, with the newest last. Only that one, if `only` names one.
  [[nodiscard]] coro::task<result<std::vector<history>>> histories(std::string only);

 private:
  std::string where_;
  storage::posix_files files_;
  coro::system_entropy entropy_;
  coro::asio_network network_;
  std::unique_ptr<archive::object_store> store_;
};

} // namespace quorumd::cli
