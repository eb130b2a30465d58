cmake_minimum_required(VERSION 3.25)
project(quorumd VERSION 0.7.0 LANGUAGES CXX)

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 13)
  message(FATAL_ERROR
    "GCC ${CMAKE_CXX_COMPILER_VERSION} destroys a temporary inside a co_await expression twice, so what it "
    "builds from coroutines corrupts memory. Use clang 16 (./dev build does) or GCC 13 and later.")
endif()

option(QUORUMD_WERROR "Make warnings errors, as the presets do" OFF)
option(QUORUMD_FUZZ "Build the libFuzzer targets (clang only)" OFF)
option(QUORUMD_COUNT "Count the branches that a run of the simulator takes (clang only)" OFF)
option(QUORUMD_TESTS "Build the tests and the simulator" OFF)
option(QUORUMD_MUTANTS "The sources are the copy with deliberate bugs that ./dev test --mutants makes" OFF)
option(QUORUMD_QUICK "Optimize less, which nearly halves the time of a build" OFF)
option(QUORUMD_COLD "Do not optimize cold code such as the command line, and omit line tables" OFF)
set(QUORUMD_PROFILE "" CACHE STRING "record, or the file of a profile to optimize for, or empty (clang only)")
set(QUORUMD_SANITIZE "" CACHE STRING "asan (AddressSanitizer with UndefinedBehaviorSanitizer), tsan, or empty")

if(NOT CMAKE_BUILD_TYPE AND PROJECT_IS_TOP_LEVEL)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "" FORCE)
endif()
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(POLICY CMP0167) # finds Boost in the same way with every CMake, and without a warning in each folder
  cmake_policy(SET CMP0167 OLD)
endif()

include(cmake/quorumd.cmake)

add_subdirectory(metrics)
add_subdirectory(coro)
add_subdirectory(consensus)
add_subdirectory(wire)
if(NOT PROJECT_IS_TOP_LEVEL) # another project gets only the client library
  add_subdirectory(daemon)
  return()
endif()
add_subdirectory(config)
add_subdirectory(daemon)
add_subdirectory(systemd)
if(QUORUMD_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
add_subdirectory(packaging)
