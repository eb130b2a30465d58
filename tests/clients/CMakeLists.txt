# Tests of real etcd clients with real clusters. Each is a Python program. If its client is missing on this machine, it
# is skipped (exit code 77). './dev setup clients' installs all clients.
foreach(client advice advisories as_etcd certificates console differential etcd3gw etcd_answers etcd_snapshot etcdctl
               completion conditions dev habits health host
               hotstuff_ledger hotstuff_receipts
               archive archive_rollback archive_s3 archive_s3_mocks auto_join backups busy_clients helm helm_template undo
               go_clientv3 groups grpcpp guards hotstuff http invitation jwks jwt keyspace_selection keyspaces mirror
               large_answers lock long_life memory_limit
               leadership hotstuff_uplinks restarts
               mirror_random mirror_switch mirror_unfinished
               npm_etcd3 patroni patroni_keyspaces prometheus python_etcd3 range_stream recipes routes
               hotstuff_recovery
               packing paused_calls peak_memory runbooks
               keyspace_routes sites_accept sites_returns
               second_year sites sites_fleet sites_history sites_limits sites_line situations slips standby standby_kubernetes
               starts strangers system_calls takeover tls users)
  add_test(NAME clients/${client} COMMAND /usr/bin/python3 -W ignore -B ${CMAKE_CURRENT_SOURCE_DIR}/${client}_test.py)
  set_tests_properties(clients/${client} PROPERTIES
    LABELS "cluster;long" TIMEOUT 1200 SKIP_RETURN_CODE 77
    ENVIRONMENT "QUORUMD_BIN=$<TARGET_FILE:quorumd>;GRPCPP_CLIENT=${CMAKE_CURRENT_BINARY_DIR}/grpcpp_client;RECIPES=${CMAKE_CURRENT_BINARY_DIR}/recipes")
endforeach()
set_tests_properties(clients/helm PROPERTIES TIMEOUT 2400)
if(NOT QUORUMD_SANITIZE)
  set_property(TEST clients/advice clients/archive clients/health clients/hotstuff_ledger clients/sites_accept clients/sites_fleet APPEND PROPERTY ENVIRONMENT "CLOCK_SHIM=$<TARGET_FILE:quorumd_clock_shim>")
endif()
# Its members have several loops, so it also runs under ThreadSanitizer.
if(QUORUMD_SANITIZE STREQUAL "tsan")
  set_tests_properties(clients/groups PROPERTIES LABELS "pool;cluster;long" TIMEOUT 1800)
  add_dependencies(pool_tests quorumd)
endif()

# ./dev test runs single cases of these programs. ./dev gate runs the whole programs instead.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ../quick_tests.txt)
file(STRINGS ../quick_tests.txt parts REGEX "^clients/")
foreach(part ${parts})
  string(REGEX MATCH "^clients/(.*)/(.*)$" matched ${part})
  add_test(NAME ${part}
    COMMAND /usr/bin/python3 -W ignore -B ${CMAKE_CURRENT_SOURCE_DIR}/${CMAKE_MATCH_1}_test.py ${CMAKE_MATCH_2})
  set_tests_properties(${part} PROPERTIES
    LABELS "quick;part" TIMEOUT 300 SKIP_RETURN_CODE 77
    ENVIRONMENT "QUORUMD_BIN=$<TARGET_FILE:quorumd>;RECIPES=${CMAKE_CURRENT_BINARY_DIR}/recipes")
endforeach()

# The programs that these tests need besides quorumd.
add_custom_target(client_tests)
add_dependencies(long_tests client_tests)
foreach(name settings lock election discovery unknown)
  add_executable(recipe_${name} EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/docs/examples/cpp/${name}.cpp)
  set_target_properties(recipe_${name} PROPERTIES OUTPUT_NAME ${name} RUNTIME_OUTPUT_DIRECTORY recipes)
  target_compile_options(recipe_${name} PRIVATE -O0 -Wall -Wextra ${werror})
  target_link_libraries(recipe_${name} PRIVATE quorumd::client)
  add_dependencies(client_tests recipe_${name})
endforeach()
add_executable(library_shell EXCLUDE_FROM_ALL library_shell.cpp)
set_target_properties(library_shell PROPERTIES RUNTIME_OUTPUT_DIRECTORY recipes)
target_link_libraries(library_shell PRIVATE quorumd::client)
add_dependencies(client_tests library_shell)
foreach(way package fetched)
  add_test(NAME clients/library_${way}
    COMMAND ${PROJECT_SOURCE_DIR}/packaging/library/outside_test ${way} ${PROJECT_BINARY_DIR} ${CMAKE_CXX_COMPILER})
  set_tests_properties(clients/library_${way} PROPERTIES LABELS "cluster;long" TIMEOUT 1200 SKIP_RETURN_CODE 77)
endforeach()

find_package(PkgConfig REQUIRED)
pkg_check_modules(GRPCPP IMPORTED_TARGET grpc++)
if(GRPCPP_FOUND)
  add_executable(grpcpp_client EXCLUDE_FROM_ALL grpcpp_client.cpp)
  target_link_libraries(grpcpp_client PRIVATE quorumd_flags quorumd_etcd_messages)
  target_link_libraries(grpcpp_client PRIVATE PkgConfig::GRPCPP)
  add_dependencies(client_tests grpcpp_client)
endif()
