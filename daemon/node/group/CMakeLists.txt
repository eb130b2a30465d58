# Drives keyspaces and an ordering in turns, and judges the replica's health.
quorumd_library(node_group
  SOURCES batch_merger.cpp clock_offsets.cpp cluster_calendar.cpp group.cpp replica_health.cpp status_collector.cpp
  USES quorumd_coro quorumd_node_common quorumd_node_keyspace quorumd_node_state quorumd_protocol quorumd_raft
       quorumd_storage quorumd_types quorumd_wire)
