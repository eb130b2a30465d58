# Measures where the time of requests goes.
quorumd_library(node_measuring
  SOURCES group_metrics.cpp stage_recorder.cpp
  USES quorumd_types quorumd_metrics quorumd_coro quorumd_node_requests)
