# The interfaces between a group, its keyspace, and whatever orders the commands.
quorumd_library(node_ordering
  SOURCES turn_clock.cpp
  USES quorumd_kv quorumd_types quorumd_coro quorumd_wire quorumd_node_members quorumd_node_requests quorumd_node_measuring
       quorumd_node_state quorumd_node_accounts)
