# etcd's snapshots and data directories, and the archives in which tools keep snapshots.
find_package(PkgConfig REQUIRED)
pkg_check_modules(MINIZIP REQUIRED IMPORTED_TARGET minizip zlib)
quorumd_library(etcd_files
  SOURCES bolt_reader.cpp bolt_writer.cpp etcd_database.cpp etcd_directory.cpp etcd_export.cpp etcd_import.cpp
          etcd_log.cpp etcd_members.cpp later_writes.cpp pair_sorter.cpp archives.cpp snapshot_input.cpp
  USES quorumd_types quorumd_storage quorumd_kv quorumd_kv_codec quorumd_wire quorumd_tls)
quorumd_links(etcd_files quorumd_etcd_messages PkgConfig::MINIZIP)
