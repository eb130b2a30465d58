# One folder for each job, from the bottom to the top. Only the node and `groups` know both the group and its ordering.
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
add_subdirectory(ordering)
add_subdirectory(keyspace)
add_subdirectory(tenants)
add_subdirectory(raft)
add_subdirectory(hotstuff)
add_subdirectory(group)
add_subdirectory(groups)

quorumd_library(node
  SOURCES node.cpp
  USES quorumd_types quorumd_raft quorumd_storage quorumd_coro quorumd_wire quorumd_node_members quorumd_node_requests
       quorumd_node_recovery quorumd_node_keyspace quorumd_node_raft quorumd_node_hotstuff quorumd_node_group
       quorumd_node_groups)
