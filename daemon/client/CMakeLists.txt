# The client of the native protocol.
quorumd_library(client
  SOURCES calls.cpp client.cpp client_connection.cpp client_session.cpp endpoint_list.cpp large_answer.cpp kept_leases.cpp
          lease_life.cpp lock_waiter.cpp key_versions.cpp queue_place.cpp range_pages.cpp receipt_call.cpp
          restore_detector.cpp
  USES quorumd_coro quorumd_kv quorumd_kv_codec quorumd_protocol quorumd_receipt quorumd_types quorumd_wire)
add_subdirectory(library)
if(PROJECT_IS_TOP_LEVEL) # only the program has it
  add_subdirectory(guard)
endif()
