# These tests run on a loop driven by hand, with virtual time. They depend on neither threads nor the wall clock.
quorumd_test(coro
  SOURCES text_file_test.cpp utc_test.cpp event_test.cpp timers_test.cpp task_group_test.cpp manual_loop_test.cpp endpoint_test.cpp run_queue_test.cpp
  USES quorumd_metrics quorumd_coro TIMEOUT 60)
# These tests use real threads and sockets, for ThreadSanitizer.
quorumd_test(coro/pool
  SOURCES loop_test.cpp mailbox_test.cpp worker_test.cpp stream_test.cpp read_watch_test.cpp dial_test.cpp lookups_test.cpp
          pipeline_test.cpp
  USES quorumd_metrics quorumd_coro LABELS pool TIMEOUT 60)
find_package(absl REQUIRED)
# The same streams as with an untested Boost (coro/read_watch.hpp). The program has its own copy of the library.
quorumd_test(coro/public_asio SOURCES stream_test.cpp read_watch_test.cpp USES quorumd_metrics absl::strings TIMEOUT 60)
file(GLOB coro_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/coro/*.cpp)
target_sources(test_coro_public_asio PRIVATE ${coro_sources})
target_include_directories(test_coro_public_asio SYSTEM PRIVATE ${Boost_INCLUDE_DIR})
target_compile_definitions(test_coro_public_asio PRIVATE QUORUMD_PUBLIC_ASIO)
# Counts calls of malloc, which sanitizers replace.
quorumd_test(coro/allocation SOURCES allocation_test.cpp USES quorumd_metrics quorumd_coro LABELS pool TIMEOUT 60 UNSANITIZED)
