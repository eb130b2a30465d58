# The control plane: everything that a member does once, for all its groups.
quorumd_library(node_control
  SOURCES further_group.cpp group_observer.cpp group_set.cpp peer_switch.cpp
  USES quorumd_coro quorumd_node_common quorumd_node_group quorumd_node_keyspace quorumd_node_raft quorumd_node_state
       quorumd_raft quorumd_types quorumd_wire)
