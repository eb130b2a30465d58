# The Raft groups besides the first: their start and end, their share of the streams, and the way to their keyspaces.
quorumd_library(node_groups
  SOURCES further_group.cpp group_observer.cpp group_set.cpp peer_switch.cpp
  USES quorumd_types quorumd_raft quorumd_storage quorumd_coro quorumd_wire quorumd_node_members
       quorumd_node_administration quorumd_node_ordering quorumd_node_keyspace quorumd_node_recovery quorumd_node_raft
       quorumd_node_tenants quorumd_node_group)
