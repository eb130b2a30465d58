# The targets of this folder.
add_subdirectory(slabs)
add_subdirectory(kv)
add_subdirectory(kv/codec)
add_subdirectory(protocol)
add_subdirectory(ledger)
add_subdirectory(receipt)
add_subdirectory(client)
if(NOT PROJECT_IS_TOP_LEVEL)
  return()
endif()
add_subdirectory(health)
add_subdirectory(etcd_files)
add_subdirectory(marks)
add_subdirectory(node)
add_subdirectory(archive)
add_subdirectory(api)
add_subdirectory(replication)
add_subdirectory(undo)
add_subdirectory(telemetry)
add_subdirectory(server)
add_subdirectory(cli)

# link_program(TARGET [LIBRARY ...]). A release contains every library but glibc and the named ones.
function(link_program target)
  if(QUORUMD_COLD)
    # The linker keeps the first copy of each inline function, which must be an optimized one.
    get_property(hot GLOBAL PROPERTY hot_objects)
    target_link_libraries(${target} PRIVATE ${hot})
  endif()
  target_link_libraries(${target} PRIVATE quorumd_cli)
  if(NOT CMAKE_BUILD_TYPE STREQUAL "Release" OR QUORUMD_SANITIZE)
    return()
  endif()
  list(JOIN ARGN , shared)
  set_target_properties(${target} PROPERTIES RULE_LAUNCH_LINK "${PROJECT_SOURCE_DIR}/cmake/link_archives --except=${shared}")
  target_link_libraries(${target} PRIVATE -l:libz.a) # protobuf's archive needs it
  # The licenses and the SBOM come from the linker's list of files (packaging/libraries).
  target_link_options(${target} PRIVATE -static-libstdc++ -static-libgcc -Wl,--gc-sections
    -Wl,--dependency-file=${PROJECT_BINARY_DIR}/${target}.linked
    -Wl,--export-dynamic-symbol=MallocHook_AddNewHook) # tests/bench/count_shim.cpp counts allocations with it
  if(QUORUMD_PROFILE AND NOT QUORUMD_PROFILE STREQUAL "record")
    # The tuned build generates its code in the linker. The second link reuses the code of the first.
    target_link_options(${target} PRIVATE -Wl,--thinlto-cache-dir=${PROJECT_BINARY_DIR}/thinlto)
  endif()
endfunction()

add_executable(quorumd main.cpp)
target_link_libraries(quorumd PRIVATE quorumd_flags)
link_program(quorumd)
quorumd_optimize(quorumd warm)

# The program of the Debian package and of the images: the same objects, with the system's OpenSSL, which apt updates.
add_executable(quorumd_system_openssl EXCLUDE_FROM_ALL $<TARGET_OBJECTS:quorumd>)
link_program(quorumd_system_openssl libssl libcrypto)
add_dependencies(quorumd_system_openssl quorumd)
set_target_properties(quorumd_system_openssl PROPERTIES LINKER_LANGUAGE CXX
  LINK_DEPENDS $<TARGET_FILE:quorumd> RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
