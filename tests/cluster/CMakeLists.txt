# Tests with real daemons. The harness is a library, because the benchmarks use it too.
find_package(yaml-cpp REQUIRED)

add_library(quorumd_power_shim MODULE shim/preload.cpp)
add_library(quorumd_clock_shim MODULE shim/clock.cpp)
foreach(shim quorumd_power_shim quorumd_clock_shim)
  target_compile_options(${shim} PRIVATE -Wall -Wextra -Wshadow ${werror} -fvisibility=hidden)
  target_include_directories(${shim} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${shim} PRIVATE ${CMAKE_DL_LIBS})
endforeach()

quorumd_library(raw_client SOURCES raw_client.cpp USES quorumd_types quorumd_raft quorumd_kv quorumd_kv_codec quorumd_client quorumd_wire)

quorumd_library(cluster_harness
  SOURCES cluster.cpp loop_disks.cpp moved_clock.cpp networks.cpp process.cpp proxy.cpp words.cpp shim/power_cut.cpp
  USES quorumd_raw_client quorumd_types quorumd_raft quorumd_kv quorumd_kv_codec quorumd_client quorumd_wire quorumd_config)
target_compile_definitions(quorumd_harness_bundle PUBLIC
  QUORUMD_PROGRAM="$<TARGET_FILE:quorumd>" QUORUMD_CLUSTER_FOLDER="${CMAKE_CURRENT_BINARY_DIR}/run")
add_dependencies(quorumd_harness_bundle quorumd)

set(sources answers_test.cpp start_test.cpp kill_test.cpp lease_test.cpp library_test.cpp lock_test.cpp monitoring_test.cpp namespace_test.cpp partition_test.cpp requests_test.cpp sessions_test.cpp stop_test.cpp timing_test.cpp watch_test.cpp
            bad_input_test.cpp corrupt_test.cpp identity_test.cpp members_test.cpp leadership_test.cpp witness_test.cpp snapshot_packing_test.cpp disaster_test.cpp disk_test.cpp log_repair_test.cpp lost_end_test.cpp loop_disk_test.cpp limits_test.cpp edited_config_test.cpp etcdctl_test.cpp admin_test.cpp latency_test.cpp manager_test.cpp top_test.cpp
            cli_test.cpp reload_test.cpp settings_test.cpp version_test.cpp upgrade_test.cpp fixtures_test.cpp)
# A sanitizer's runtime must be the first library of a process. A preloaded library would come before it.
# Such a build has no profiler either.
if(NOT QUORUMD_SANITIZE)
  list(APPEND sources power_test.cpp moment_test.cpp chaos_test.cpp clock_test.cpp timetable_test.cpp profile_test.cpp)
  target_compile_definitions(quorumd_harness_bundle PUBLIC
    QUORUMD_POWER_SHIM="$<TARGET_FILE:quorumd_power_shim>" QUORUMD_CLOCK_SHIM="$<TARGET_FILE:quorumd_clock_shim>")
  add_dependencies(quorumd_harness_bundle quorumd_power_shim quorumd_clock_shim)
endif()
set_source_files_properties(fixtures_test.cpp PROPERTIES
  COMPILE_DEFINITIONS "QUORUMD_FIXTURES=\"${CMAKE_CURRENT_SOURCE_DIR}/fixtures\"")
set_source_files_properties(monitoring_test.cpp PROPERTIES
  COMPILE_DEFINITIONS "QUORUMD_MONITORING=\"${PROJECT_SOURCE_DIR}/docs/monitoring\"")
quorumd_test(cluster SOURCES ${sources} USES quorumd_cluster_harness quorumd_storage quorumd_node quorumd::client yaml-cpp LABELS cluster long TIMEOUT 240)
