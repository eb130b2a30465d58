# Raft as the ordering of commands. It knows neither the group nor the keyspace.
quorumd_library(node_raft
  SOURCES log_driver.cpp peer_dispatcher.cpp raft_cluster.cpp raft_ordering.cpp raft_proposer.cpp raft_view.cpp
          raft_writes.cpp
  USES quorumd_types quorumd_raft quorumd_storage quorumd_coro quorumd_kv quorumd_kv_codec quorumd_client quorumd_wire
       quorumd_node_members quorumd_node_requests quorumd_node_accounts quorumd_node_measuring quorumd_node_state quorumd_node_ordering
       quorumd_node_writes quorumd_node_snapshots quorumd_node_administration quorumd_node_timing quorumd_node_status
       quorumd_node_recovery)
