# One folder for each job; the group calls them, and none of them knows the group.
add_subdirectory(members)
add_subdirectory(requests)
add_subdirectory(measuring)
add_subdirectory(state)
add_subdirectory(accounts)
add_subdirectory(leases)
add_subdirectory(reads)
add_subdirectory(writes)
add_subdirectory(snapshots)
add_subdirectory(administration)
add_subdirectory(upkeep)
add_subdirectory(timing)
add_subdirectory(status)
add_subdirectory(recovery)

quorumd_library(node
  SOURCES admission.cpp group.cpp group_parts.cpp log_driver.cpp node.cpp peer_dispatcher.cpp raft_proposer.cpp raft_view.cpp turn_clock.cpp
  USES quorumd_types quorumd_raft quorumd_storage quorumd_coro quorumd_kv quorumd_kv_codec quorumd_client quorumd_wire
       quorumd_node_members quorumd_node_requests quorumd_node_measuring quorumd_node_state quorumd_node_accounts quorumd_node_leases
       quorumd_node_reads quorumd_node_writes quorumd_node_snapshots quorumd_node_administration quorumd_node_upkeep
       quorumd_node_timing quorumd_node_status quorumd_node_recovery)
