# Benchmarks for './dev bench'. CTest checks that some of them work, and never their speed.
foreach(what failover_gap members_apart)
  add_executable(bench_${what} ${what}.cpp)
  target_link_libraries(bench_${what} PRIVATE quorumd_test_main quorumd_flags quorumd_cluster_harness)
  quorumd_optimize(bench_${what} hot)
endforeach()

# tests/bench/write_costs preloads this library. It defines the allocator's functions itself, so it is not a
# quorumd_library.
if(NOT QUORUMD_SANITIZE)
  add_library(quorumd_count_shim MODULE count_shim.cpp)
  target_compile_options(quorumd_count_shim PRIVATE -Wall -Wextra -Wshadow ${werror})
  target_link_libraries(quorumd_count_shim PRIVATE ${CMAKE_DL_LIBS})
  add_test(NAME bench/allocations COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/write_costs ${PROJECT_BINARY_DIR} --check)
  set_tests_properties(bench/allocations PROPERTIES LABELS "cluster;long" TIMEOUT 120 SKIP_RETURN_CODE 77)
endif()

add_executable(bench_greedy_client greedy_client.cpp)
target_link_libraries(bench_greedy_client PRIVATE quorumd_flags quorumd_raw_client)

add_executable(bench_log_floor log_floor.cpp)
target_link_libraries(bench_log_floor PRIVATE quorumd_flags)

find_package(PkgConfig REQUIRED)
find_package(Protobuf REQUIRED)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
pkg_check_modules(OPENSSL REQUIRED IMPORTED_TARGET openssl)
add_executable(bench_watch_fan watch_fan.cpp)
target_link_libraries(bench_watch_fan PRIVATE quorumd_flags quorumd_etcd_messages PkgConfig::NGHTTP2 PkgConfig::OPENSSL)

add_executable(bench_keyspaces_load keyspaces_load.cpp)
target_link_libraries(bench_keyspaces_load PRIVATE quorumd_flags quorumd_client quorumd_metrics)

add_executable(bench_http2_share http2_share.cpp)
target_link_libraries(bench_http2_share PRIVATE quorumd_flags quorumd_http2 PkgConfig::NGHTTP2)

add_subdirectory(rpc)

# They must compile.
get_property(targets DIRECTORY PROPERTY BUILDSYSTEM_TARGETS)
add_dependencies(long_tests ${targets})

set(bench_python ${CMAKE_COMMAND} -E env QUORUMD_BIN=${PROJECT_BINARY_DIR}/quorumd
  PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}:${PROJECT_SOURCE_DIR}/tests/clients /usr/bin/python3 -B)
add_subdirectory(peers)
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT QUORUMD_SANITIZE)
  add_test(NAME bench/report COMMAND ${bench_python} ${CMAKE_CURRENT_SOURCE_DIR}/report/report_test.py ${PROJECT_BINARY_DIR})
  set_tests_properties(bench/report PROPERTIES LABELS "cluster;long" TIMEOUT 180 SKIP_RETURN_CODE 77)
endif()
