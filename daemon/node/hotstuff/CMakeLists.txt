# HotStuff as the ordering of commands. It knows neither the group nor the keyspace.
quorumd_library(node_hotstuff
  SOURCES block_runner.cpp chain_log.cpp common_snapshot.cpp core_driver.cpp hotstuff_cluster.cpp hotstuff_ordering.cpp hotstuff_recovery.cpp
    hotstuff_snapshots.cpp member_key.cpp member_rules.cpp own_batches.cpp own_writes.cpp peer_lanes.cpp report_board.cpp side_messages.cpp snapshot_pull.cpp state_saver.cpp
  USES quorumd_types quorumd_hotstuff quorumd_storage quorumd_coro quorumd_kv quorumd_kv_codec quorumd_ledger quorumd_client
       quorumd_wire quorumd_tls quorumd_etcd_files quorumd_node_members quorumd_node_requests quorumd_node_state quorumd_node_leases
       quorumd_node_ordering quorumd_node_writes quorumd_node_snapshots quorumd_node_status quorumd_node_recovery)
