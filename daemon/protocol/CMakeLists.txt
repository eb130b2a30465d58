# The messages of the native client protocol, and their codecs. Clients and the node share them.
quorumd_schema(protocol client)
target_link_libraries(quorumd_protocol_schema PUBLIC quorumd_kv_codec_schema) # which it imports
quorumd_library(protocol
  SOURCES cluster_status.cpp field_codec.cpp keyspaces.cpp reply_codec.cpp request_codec.cpp timetable.cpp
          timing_report.cpp verification.cpp
  USES quorumd_kv quorumd_kv_codec quorumd_metrics quorumd_raft quorumd_types quorumd_wire)
find_package(absl REQUIRED)
quorumd_links(protocol quorumd_protocol_schema quorumd_kv_codec_schema absl::strings absl::time)
