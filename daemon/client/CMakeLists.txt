# The client of the native protocol.
quorumd_library(client
  SOURCES calls.cpp client.cpp client_connection.cpp client_session.cpp endpoint_list.cpp large_answer.cpp lease_keeper.cpp
          lease_life.cpp lock_waiter.cpp queue_place.cpp restore_detector.cpp
  USES quorumd_coro quorumd_kv quorumd_protocol quorumd_types quorumd_wire)
add_subdirectory(library)
