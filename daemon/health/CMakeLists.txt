# The conditions of a cluster, from which status, probes, alarms, metrics and the log derive.
find_package(absl REQUIRED)
quorumd_library(health
  SOURCES alarms.cpp assessment.cpp board.cpp catalog.cpp cluster_notes.cpp group_progress.cpp hotstuff_conditions.cpp
          member_conditions.cpp raft_conditions.cpp route_notes.cpp rows.cpp standby_conditions.cpp
  USES quorumd_config quorumd_coro quorumd_kv quorumd_phrases quorumd_protocol quorumd_types)
quorumd_links(health absl::strings absl::time)
