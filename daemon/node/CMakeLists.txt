find_package(absl REQUIRED)

# From the bottom to the top.
add_subdirectory(common)
add_subdirectory(state)
add_subdirectory(keyspace)
add_subdirectory(group)
add_subdirectory(raft)
add_subdirectory(hotstuff)
add_subdirectory(control)

quorumd_library(node
  SOURCES node.cpp
  USES quorumd_health quorumd_coro quorumd_node_common quorumd_node_control quorumd_node_group quorumd_node_hotstuff
       quorumd_node_keyspace quorumd_node_raft quorumd_node_state quorumd_storage quorumd_types quorumd_wire)
