# The types of requests and answers, and the queues in which requests wait.
find_package(absl REQUIRED)
quorumd_library(node_requests
  SOURCES admission.cpp pending_table.cpp request.cpp
  USES quorumd_types quorumd_coro quorumd_kv quorumd_kv_codec quorumd_wire absl::flat_hash_map)
