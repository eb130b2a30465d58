# The members, by the log and by the streams to them, and the leader.
quorumd_library(node_members
  SOURCES beginning.cpp membership.cpp roster.cpp route_table.cpp
  USES quorumd_types quorumd_raft quorumd_storage quorumd_coro quorumd_kv quorumd_client quorumd_wire quorumd_node_requests)
