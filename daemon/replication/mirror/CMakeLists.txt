# Copies keys between two clusters through etcd's API.
find_package(absl REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
quorumd_library(mirror
  SOURCES blocking.cpp change_feed.cpp grpc_line.cpp key_span.cpp lease_copy.cpp lease_renewer.cpp mark.cpp mirror.cpp
          remote.cpp replica.cpp source_history.cpp survey.cpp switchover.cpp verification.cpp
  USES quorumd_types quorumd_coro quorumd_kv quorumd_client quorumd_protocol quorumd_replication quorumd_api)
quorumd_links(mirror quorumd_etcd_messages PkgConfig::NGHTTP2 absl::cleanup)
