# The status of all members, and the comparison of their states.
quorumd_library(node_status
  SOURCES consistency.cpp member_memory.cpp status_collector.cpp
  USES quorumd_types quorumd_raft quorumd_storage quorumd_coro quorumd_client quorumd_wire
       quorumd_node_members quorumd_node_state)
