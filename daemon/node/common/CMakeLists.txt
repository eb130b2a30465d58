# The vocabulary of all parts: requests, members, measurements, and the services of a turn.
quorumd_library(node_common
  SOURCES measuring/group_metrics.cpp measuring/stage_recorder.cpp members/beginning.cpp members/membership.cpp
          members/roster.cpp members/route_table.cpp requests/admission.cpp requests/pending_table.cpp
          requests/reply_estimate.cpp requests/request.cpp turn_clock.cpp
  USES quorumd_coro quorumd_kv quorumd_kv_codec quorumd_metrics quorumd_protocol quorumd_raft quorumd_storage
       quorumd_types quorumd_wire absl::flat_hash_map)
