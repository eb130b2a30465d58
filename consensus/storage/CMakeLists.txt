find_package(PkgConfig REQUIRED)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)

quorumd_library(storage
  SOURCES storage_error.cpp file.cpp file_reaper.cpp posix_files.cpp wal_format.cpp log_extent.cpp log_seal.cpp end_damage.cpp group_log.cpp segment_reader.cpp
          batch_damage.cpp wal_replay.cpp wal_recovery.cpp wal_repair.cpp segment_pool.cpp log_engine.cpp wal.cpp wal_impl.cpp older_log.cpp snapshot_format.cpp
          snapshot_file.cpp snapshot_blocks.cpp block_compression.cpp snapshot_directory.cpp backup_file.cpp data_directory.cpp inspect.cpp log_reader.cpp reserve.cpp
          space_budget.cpp new_file.cpp
  USES quorumd_types quorumd_metrics quorumd_raft quorumd_coro)
quorumd_links(storage PkgConfig::ZSTD)
