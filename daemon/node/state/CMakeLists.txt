# The state machine. It applies committed entries, and knows no consensus core.
find_package(absl REQUIRED)
quorumd_library(node_state
  SOURCES applier.cpp apply_queues.cpp audit_events.cpp catalog.cpp command_reader.cpp revision_ages.cpp
          revision_pins.cpp store_quota.cpp memory_budget.cpp watches.cpp
  USES quorumd_types quorumd_coro quorumd_kv quorumd_kv_codec quorumd_client quorumd_wire quorumd_node_members
       quorumd_node_requests absl::flat_hash_map absl::node_hash_map)
