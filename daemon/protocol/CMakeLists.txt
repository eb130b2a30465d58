# The messages of the native client protocol, and their codecs. Clients and the node share them.
quorumd_schema(protocol client)
target_link_libraries(quorumd_protocol_schema PUBLIC quorumd_kv_codec_schema) # which it imports
quorumd_library(protocol
  SOURCES charter_schema.cpp cluster_status.cpp condition_schema.cpp keyspaces.cpp keyspaces_schema.cpp links_schema.cpp members_schema.cpp
          metrics_schema.cpp reply_codec.cpp request_codec.cpp status_schema.cpp timetable.cpp timing_report.cpp
          usage_schema.cpp verification.cpp watch_schema.cpp
  USES quorumd_kv quorumd_kv_codec quorumd_metrics quorumd_raft quorumd_types quorumd_wire)
find_package(absl REQUIRED)
target_link_libraries(quorumd_protocol PRIVATE quorumd_protocol_schema quorumd_kv_codec_schema absl::strings absl::time)
