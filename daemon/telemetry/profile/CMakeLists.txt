# gperftools includes tcmalloc, which the daemon uses as its allocator. Sanitizers have their own.
if(QUORUMD_SANITIZE)
  quorumd_library(profile SOURCES free_memory.cpp gperf_profiler.cpp stack_trace.cpp
  USES quorumd_coro quorumd_wire quorumd_node_state quorumd_api)
else()
  find_package(PkgConfig REQUIRED)
  pkg_check_modules(TCMALLOC REQUIRED IMPORTED_TARGET libtcmalloc)
  pkg_check_modules(PROFILER REQUIRED IMPORTED_TARGET libprofiler)
  quorumd_library(profile SOURCES free_memory.cpp gperf_profiler.cpp stack_trace.cpp
    USES quorumd_coro quorumd_client quorumd_wire quorumd_node_state quorumd_api PkgConfig::TCMALLOC
         PkgConfig::PROFILER)
  target_compile_definitions(quorumd_server_bundle PRIVATE QUORUMD_GPERFTOOLS=1)
endif()
