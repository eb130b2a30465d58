# A store with everything that belongs to it. It knows neither the group nor Raft.
quorumd_library(node_keyspace
  SOURCES keyspace.cpp
  USES quorumd_types quorumd_coro quorumd_kv quorumd_wire quorumd_client quorumd_node_members quorumd_node_requests quorumd_node_state
       quorumd_node_accounts quorumd_node_leases quorumd_node_reads quorumd_node_upkeep quorumd_node_ordering)
