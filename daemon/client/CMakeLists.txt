# The client protocol, and the client.
quorumd_schema(client client)
target_link_libraries(quorumd_client_schema PUBLIC quorumd_kv_codec_schema) # which it imports
quorumd_library(client
  SOURCES calls.cpp client.cpp client_connection.cpp endpoint_list.cpp charter_schema.cpp keyspaces.cpp keyspaces_schema.cpp links_schema.cpp members_schema.cpp metrics_schema.cpp queue_place.cpp reply_codec.cpp request_codec.cpp client_session.cpp status_schema.cpp
          cluster_status.cpp timetable.cpp timing_report.cpp verification.cpp watch_schema.cpp
          lease_keeper.cpp lease_life.cpp lock_waiter.cpp restore_detector.cpp
  USES quorumd_types quorumd_metrics quorumd_raft quorumd_coro quorumd_kv quorumd_kv_codec quorumd_wire)
find_package(absl REQUIRED)
target_link_libraries(quorumd_client PRIVATE quorumd_client_schema quorumd_kv_codec_schema absl::strings absl::time)
