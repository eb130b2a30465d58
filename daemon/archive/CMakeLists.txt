# The continuous archive: its format, its stores, the archiver and the restore.
find_package(absl REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(PACKING REQUIRED IMPORTED_TARGET libsodium libzstd)
quorumd_library(archive
  SOURCES archiver.cpp chains.cpp format.cpp group_replay.cpp history_folder.cpp log_tail.cpp object_check.cpp
          restoration.cpp core/branch.cpp core/chain_base.cpp core/history_search.cpp core/log_follower.cpp
          core/loss_check.cpp core/policy_guard.cpp core/reporter.cpp core/snapshot_keeper.cpp packing/age.cpp
          packing/age_keys.cpp packing/age_text.cpp packing/masked_files.cpp packing/packing.cpp
          stores/directory_store.cpp stores/http_client.cpp stores/s3_account.cpp
          stores/s3_store.cpp
  USES quorumd_types quorumd_coro quorumd_storage quorumd_kv quorumd_kv_codec quorumd_wire quorumd_uri quorumd_tls quorumd_protocol
       quorumd_client quorumd_config quorumd_node_common quorumd_node_state quorumd_node_keyspace absl::strings absl::time)
quorumd_links(archive PkgConfig::PACKING)

# The client of S3.
find_package(Boost 1.81 REQUIRED COMPONENTS json)
pkg_check_modules(EXPAT REQUIRED IMPORTED_TARGET expat)
target_sources(quorumd_copies_bundle PRIVATE
  stores/aws_error.cpp stores/aws_settings.cpp stores/http_exchange.cpp stores/http_url.cpp stores/proxy_choice.cpp
  stores/proxy_network.cpp stores/retry_schedule.cpp stores/s3_client.cpp stores/s3_signature.cpp stores/store_clock.cpp
  stores/xml.cpp
  stores/credentials/credential_cache.cpp stores/credentials/credential_choice.cpp stores/credentials/credential_files.cpp
  stores/credentials/credential_formats.cpp stores/credentials/credential_process.cpp
  stores/credentials/open_credentials.cpp stores/credentials/role_endpoints.cpp)
quorumd_links(archive Boost::json PkgConfig::EXPAT absl::cleanup)
