# bench_rpc measures each problem of RPC beside its solution. Sanitizers would distort every figure.
if(QUORUMD_SANITIZE)
  return()
endif()

find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(absl REQUIRED)
pkg_check_modules(TCMALLOC REQUIRED IMPORTED_TARGET libtcmalloc) # all ways use the daemon's allocator
find_program(FLATC_EXECUTABLE flatc REQUIRED)

set(schemas ${CMAKE_CURRENT_SOURCE_DIR}/schema)
set(generated ${CMAKE_CURRENT_BINARY_DIR}/schema)
file(MAKE_DIRECTORY ${generated})
add_custom_command(OUTPUT ${generated}/append.pb.cc ${generated}/append.pb.h
  COMMAND protobuf::protoc -I ${schemas} --cpp_out=${generated} append.proto DEPENDS schema/append.proto VERBATIM)
add_custom_command(OUTPUT ${generated}/append_generated.h
  COMMAND ${FLATC_EXECUTABLE} --cpp -o ${generated} ${schemas}/append.fbs DEPENDS schema/append.fbs VERBATIM)
set_source_files_properties(${generated}/append.pb.cc PROPERTIES COMPILE_OPTIONS -w SKIP_PRECOMPILE_HEADERS ON)
quorumd_schema(bench_rpc append)

add_executable(bench_rpc
  main.cpp table.cpp processes.cpp usage.cpp messages.cpp blocking.cpp streams.cpp call_load.cpp codecs.cpp appends.cpp
  calls.cpp encodings.cpp round_trip.cpp coalescing.cpp heartbeats.cpp locks.cpp
  ${generated}/append.pb.cc ${generated}/append_generated.h)
target_link_libraries(bench_rpc PRIVATE quorumd_flags quorumd_wire quorumd_bench_rpc_schema Boost::json absl::strings
  protobuf::libprotobuf PkgConfig::TCMALLOC)
quorumd_optimize(bench_rpc hot)
# usage.cpp counts these system calls.
foreach(call send sendmsg recv recvmsg epoll_wait epoll_ctl timerfd_settime)
  target_link_options(bench_rpc PRIVATE -Wl,--wrap=${call})
endforeach()
add_dependencies(long_tests bench_rpc)

if(CMAKE_BUILD_TYPE STREQUAL "Release")
  add_test(NAME bench/rpc COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check $<TARGET_FILE:bench_rpc>)
  set_tests_properties(bench/rpc PROPERTIES LABELS "cluster;long" TIMEOUT 120)
endif()
