# Upkeep by the leader: settings, session time, and the limits of the history.
quorumd_library(node_upkeep
  SOURCES cluster_settings.cpp history_limits.cpp session_time.cpp
  USES quorumd_coro quorumd_kv quorumd_node_members quorumd_node_requests quorumd_node_state
      )
