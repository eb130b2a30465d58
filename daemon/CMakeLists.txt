# The targets of this folder.
add_subdirectory(kv)
add_subdirectory(kv/codec)
add_subdirectory(protocol)
add_subdirectory(node/hotstuff/ledger)
add_subdirectory(receipt)
add_subdirectory(client)
if(NOT PROJECT_IS_TOP_LEVEL)
  return()
endif()
add_subdirectory(health)
add_subdirectory(etcd_files)
add_subdirectory(replication)
add_subdirectory(node)
add_subdirectory(archive)
add_subdirectory(api)
add_subdirectory(telemetry)
add_subdirectory(server)
add_subdirectory(cli)

# The one binary. In a release it needs nothing but glibc.
add_executable(quorumd main.cpp)
if(QUORUMD_COLD)
  # The linker keeps the first copy of each inline function, which must be an optimized one.
  get_property(objects GLOBAL PROPERTY optimized_objects)
  list(FILTER objects EXCLUDE REGEX quorumd_library) # the program does not use it
  target_link_libraries(quorumd PRIVATE ${objects})
endif()
target_link_libraries(quorumd PRIVATE quorumd_cli)
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT QUORUMD_SANITIZE)
  set_target_properties(quorumd PROPERTIES RULE_LAUNCH_LINK ${PROJECT_SOURCE_DIR}/cmake/link_archives)
  target_link_libraries(quorumd PRIVATE -l:libz.a) # protobuf's archive needs it
  # The linker's list of files says whose licenses the packages need (packaging/licenses).
  target_link_options(quorumd PRIVATE -static-libstdc++ -static-libgcc -Wl,--gc-sections
    -Wl,--dependency-file=${CMAKE_CURRENT_BINARY_DIR}/linked_files
    -Wl,--export-dynamic-symbol=MallocHook_AddNewHook) # tests/bench/count_shim.cpp counts allocations with it
endif()
