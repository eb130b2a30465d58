# The ordering that uses a HotStuff core.
quorumd_library(node_hotstuff
  SOURCES block_runner.cpp chain_log.cpp cluster_clock.cpp
          common_snapshot.cpp core_driver.cpp hotstuff_cluster.cpp hotstuff_ordering.cpp
          hotstuff_recovery.cpp hotstuff_snapshots.cpp member_key.cpp member_rules.cpp own_annex.cpp
          own_batches.cpp own_writes.cpp pledge_board.cpp receipt_collector.cpp receipt_signer.cpp
          peer_lanes.cpp report_board.cpp side_messages.cpp snapshot_pull.cpp state_saver.cpp health_board.cpp
          content_digest.cpp repair_files.cpp section_values.cpp snapshot_scrub.cpp state_repair.cpp survivor_export.cpp
  USES quorumd_health quorumd_phrases quorumd_coro quorumd_etcd_files quorumd_hotstuff quorumd_kv quorumd_kv_codec quorumd_ledger quorumd_node_common
       quorumd_node_group quorumd_node_keyspace quorumd_node_state quorumd_protocol quorumd_receipt quorumd_storage quorumd_tls
       quorumd_types quorumd_wire)

find_package(PkgConfig REQUIRED)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
quorumd_links(node_hotstuff PkgConfig::SODIUM)
