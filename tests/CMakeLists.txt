find_package(doctest REQUIRED)

# Optimizing a test's own code takes longer than it saves. These options follow quorumd_flags, and so override them.
add_library(quorumd_test_flags INTERFACE)
target_compile_options(quorumd_test_flags INTERFACE -O0)
target_compile_definitions(quorumd_test_flags INTERFACE DOCTEST_CONFIG_SUPER_FAST_ASSERTS)

# Doctest and the tests' main, compiled once.
add_library(quorumd_test_main OBJECT main.cpp)
target_link_libraries(quorumd_test_main PRIVATE quorumd_flags quorumd_test_flags)
target_precompile_headers(quorumd_test_main PRIVATE ${PROJECT_SOURCE_DIR}/cmake/precompiled.hpp <doctest/doctest.h>)

add_subdirectory(support)
add_subdirectory(metrics)
add_subdirectory(coro)
add_subdirectory(consensus)
add_subdirectory(model)
add_subdirectory(wire)
add_subdirectory(config)
add_subdirectory(daemon)
add_subdirectory(sim)
add_subdirectory(fuzz)
# Whole clusters and measurements are built under a sanitizer only where they are asked for, as ./dev test --type does.
set(where_asked)
if(QUORUMD_SANITIZE)
  set(where_asked EXCLUDE_FROM_ALL)
endif()
add_subdirectory(cluster ${where_asked})
add_subdirectory(bench ${where_asked})
if(NOT QUORUMD_SANITIZE)
  add_subdirectory(clients)
  add_subdirectory(tidy)
endif()
