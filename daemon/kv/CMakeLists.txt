find_package(absl REQUIRED)
find_package(Boost 1.81 REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4>=1.9.4)

quorumd_library(kv
  SOURCES accounts.cpp base_filter.cpp base_table.cpp change_log.cpp change_sorter.cpp command.cpp compactor.cpp comparison.cpp copies.cpp copy_limits.cpp decision.cpp folders.cpp history.cpp key_index.cpp key_ranges.cpp key_rights.cpp key_tree.cpp leases.cpp page_mover.cpp record.cpp result.cpp sessions.cpp
          revision_times.cpp snapshot.cpp spared_versions.cpp split_answer.cpp standby_state.cpp standby_writer.cpp store.cpp store_range.cpp store_txn.cpp timelines.cpp token_table.cpp
          validate_command.cpp value_delta.cpp value_packer.cpp value_view.cpp version.cpp version_list.cpp watch_advance.cpp watch_catch_up.cpp watch_hub.cpp
  USES quorumd_types quorumd_slabs Boost::headers absl::btree absl::flat_hash_map absl::flat_hash_set absl::function_ref)
quorumd_links(kv PkgConfig::LZ4)
