# Timeouts that follow the network. Only timing_service knows the core; the other classes are pure.
quorumd_library(node_timing
  SOURCES lateness_history.cpp margin_policy.cpp patience_controller.cpp timing_estimator.cpp timing_service.cpp
  USES quorumd_types quorumd_raft quorumd_coro quorumd_client quorumd_wire quorumd_node_members)
