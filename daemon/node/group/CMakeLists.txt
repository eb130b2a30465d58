# The inboxes, the turn and the end of a group. It does not know what orders the commands.
quorumd_library(node_group
  SOURCES group.cpp
  USES quorumd_types quorumd_coro quorumd_wire quorumd_node_members quorumd_node_requests quorumd_node_measuring
       quorumd_node_ordering quorumd_node_keyspace quorumd_node_snapshots quorumd_node_tenants)
