# The time of leases, which the leader counts, and questions about them.
find_package(absl REQUIRED)
quorumd_library(node_leases
  SOURCES lease_answers.cpp lease_keeper.cpp lease_service.cpp
  USES quorumd_types quorumd_coro quorumd_kv quorumd_kv_codec quorumd_node_requests quorumd_node_measuring
       absl::btree absl::flat_hash_map)
