# The compiler options of all targets, and the functions that declare targets.
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_LINK_DEPENDS_USE_LINKER OFF) # the linker writes one list of its files, and packaging/licenses needs that
set(CMAKE_ADD_CUSTOM_COMMAND_DEPENDS_EXPLICIT_ONLY ON) # generated sources wait for no library

find_package(Threads REQUIRED)

add_library(quorumd_flags INTERFACE)
target_compile_options(quorumd_flags INTERFACE
  -Wall -Wextra -Wshadow -Wnon-virtual-dtor -Wimplicit-fallthrough -fno-omit-frame-pointer)
# Debian's Abseil includes <ciso646>, which has a #warning.
target_compile_options(quorumd_flags INTERFACE -Wno-cpp)
set(werror $<$<BOOL:${QUORUMD_WERROR}>:-Werror>)
target_compile_options(quorumd_flags INTERFACE ${werror})
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  # Designated initializers name the fields that differ from their defaults.
  target_compile_options(quorumd_flags INTERFACE -Wno-missing-designated-field-initializers)
elseif(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC has no separate option for designated initializers. It also objects to a constructor's parameter with the name
  # of a member, and takes the sources of a unity build for headers. Boost's error_category has friends, so GCC
  # wants a virtual destructor for it.
  target_compile_options(quorumd_flags INTERFACE
    -Wno-missing-field-initializers -Wno-shadow -Wno-subobject-linkage -Wno-non-virtual-dtor)
  # The optimizer reports these in correct code of libraries: Asio's recycled frames, std::optional and std::variant,
  # and the copy of a Boost small_vector.
  target_compile_options(quorumd_flags INTERFACE -Wno-mismatched-new-delete -Wno-maybe-uninitialized -Wno-stringop-overread)
  # The compiler collects its garbage less often. It then needs up to 2 GiB for a bundle (jobs_max in cmake/dev/build.sh).
  target_compile_options(quorumd_flags INTERFACE --param=ggc-min-heapsize=1000000 -pipe)
  # Boost::json defines these, and GCC refuses a precompiled header that was made without them.
  target_compile_definitions(quorumd_flags INTERFACE BOOST_CONTAINER_DYN_LINK BOOST_CONTAINER_NO_LIB)
endif()
# Sanitizer builds and debug builds need short compile times, and release builds need fast programs.
target_compile_definitions(quorumd_flags INTERFACE
  BOOST_ASIO_RECYCLING_ALLOCATOR_CACHE_SIZE=16 BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_DISABLE_BOOST_REGEX
  QUORUMD_VERSION="${PROJECT_VERSION}")
target_include_directories(quorumd_flags INTERFACE ${PROJECT_SOURCE_DIR})
target_link_libraries(quorumd_flags INTERFACE Threads::Threads)
if(QUORUMD_QUICK AND NOT QUORUMD_SANITIZE)
  target_compile_options(quorumd_flags INTERFACE -O1 -UNDEBUG)
elseif(CMAKE_BUILD_TYPE STREQUAL "Release")
  target_compile_options(quorumd_flags INTERFACE -O2 $<$<NOT:$<BOOL:${QUORUMD_COLD}>>:-g1> -UNDEBUG)
endif()
if(QUORUMD_MUTANTS)
  target_compile_definitions(quorumd_flags INTERFACE QUORUMD_MUTANTS)
endif()
# Objects name their sources from the root, so that clones in other folders can share them (cmake/compile).
add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}/=)
# The client library is a shared one, made of the same objects as the program.
add_compile_options(-fPIC -fno-semantic-interposition)
if(QUORUMD_FUZZ)
  target_compile_options(quorumd_flags INTERFACE -fsanitize=fuzzer-no-link)
endif()
if(QUORUMD_PROFILE AND NOT CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  message(FATAL_ERROR "QUORUMD_PROFILE needs clang")
endif()
if(QUORUMD_PROFILE STREQUAL "record")
  add_compile_options(-fprofile-generate)
  add_link_options(-fprofile-generate)
elseif(QUORUMD_PROFILE)
  # The linker keeps one copy of each inline function, so other copies may not match their profile.
  add_compile_options(-fprofile-use=${QUORUMD_PROFILE} -flto=thin -Wno-backend-plugin)
  add_link_options(-flto=thin -Wl,-z,keep-text-section-prefix) # busy code stays together
endif()
if(PROJECT_IS_TOP_LEVEL)
  # GCC knows lld only as ld.lld, which Debian keeps in a folder with the version in its name.
  find_program(LLD NAMES ld.lld-22 ld.lld REQUIRED)
  file(REAL_PATH ${LLD} lld)
  cmake_path(GET lld PARENT_PATH lld_folder)
  target_link_options(quorumd_flags INTERFACE -B${lld_folder} -fuse-ld=lld)
  # Keeps file offsets equal to memory addresses, because go's pprof treats an address as an offset in the file.
  target_link_options(quorumd_flags INTERFACE -Wl,-z,separate-loadable-segments)
endif()
if(QUORUMD_SANITIZE STREQUAL "asan")
  target_compile_options(quorumd_flags INTERFACE -fsanitize=address,undefined -fno-sanitize-recover=all -O1 -g1)
  target_link_options(quorumd_flags INTERFACE -fsanitize=address,undefined)
elseif(QUORUMD_SANITIZE STREQUAL "tsan")
  # GCC warns that the sanitizer ignores fences. Only Asio has some, and it orders its handlers by locks too.
  target_compile_options(quorumd_flags INTERFACE -fsanitize=thread -O1 -g1 $<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>)
  target_link_options(quorumd_flags INTERFACE -fsanitize=thread)
elseif(QUORUMD_SANITIZE)
  message(FATAL_ERROR "QUORUMD_SANITIZE is '${QUORUMD_SANITIZE}': expected asan, tsan or nothing")
endif()
if(QUORUMD_QUICK AND QUORUMD_SANITIZE)
  target_compile_options(quorumd_flags INTERFACE -O0) # less inlining saves little in sanitized code
endif()

# Compilers spend most of their time on the templates that nearly every source instantiates, and GCC repeats that work
# for each translation unit, even with a precompiled header. So the libraries of a bundle are one translation unit, and
# the names in anonymous namespaces must be unique within a bundle. ./dev's debug build compiles each source alone
# (-DCMAKE_UNITY_BUILD=OFF -DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON), which finds missing includes.
if(NOT DEFINED CMAKE_UNITY_BUILD)
  set(CMAKE_UNITY_BUILD ON)
endif()
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)

# quorumd_bundle(NAME LEVEL LIBRARY ...). The level is `hot` for the path of requests and for work on each key, and
# otherwise `warm`.
macro(quorumd_bundle name level)
  set(level_of_${name} ${level})
  foreach(library ${ARGN})
    set(bundle_of_${library} ${name})
  endforeach()
endmacro()
include(${CMAKE_CURRENT_LIST_DIR}/bundles.cmake)

# The levels of optimization. Their options follow quorumd_flags, and so override them. GCC generates code three times as
# fast with -Og as with -O2, and no faster with -O0. The exception is the code of test cases, which is `cold`.
add_library(quorumd_hot INTERFACE)
add_library(quorumd_warm INTERFACE)
target_compile_options(quorumd_warm INTERFACE $<$<BOOL:${QUORUMD_COLD}>:-Og>)
add_library(quorumd_cold INTERFACE)
target_compile_options(quorumd_cold INTERFACE -O0 $<$<CXX_COMPILER_ID:GNU>:-ffold-simple-inlines>)

# A precompiled header serves one level of optimization.
foreach(level hot warm cold)
  add_library(quorumd_precompiled_${level} OBJECT EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/cmake/precompiled.cpp)
  target_link_libraries(quorumd_precompiled_${level} PRIVATE quorumd_flags quorumd_${level})
  target_precompile_headers(quorumd_precompiled_${level} PRIVATE ${PROJECT_SOURCE_DIR}/cmake/precompiled.hpp)
endforeach()

# quorumd_optimize(TARGET hot|warm|cold): gives the target that level and its precompiled header. Call it after the
# target is linked with quorumd_flags.
function(quorumd_optimize target level)
  if(level STREQUAL "warm" AND NOT QUORUMD_COLD)
    set(level hot)
  endif()
  target_link_libraries(${target} PRIVATE quorumd_${level})
  if(NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)
    target_precompile_headers(${target} REUSE_FROM quorumd_precompiled_${level})
  endif()
endfunction()

# Declares the target of a bundle.
function(add_bundle bundle)
  set(target quorumd_${bundle}_bundle)
  set(level ${level_of_${bundle}})
  add_library(${target} STATIC)
  target_link_libraries(${target} PRIVATE quorumd_flags)
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  if(NOT folder MATCHES "^tests(/|$)")
    if(QUORUMD_SANITIZE AND NOT QUORUMD_FUZZ)
      string(REPLACE warm cold level ${level})
    endif()
    if(QUORUMD_COUNT) # for the guided search (tests/sim/coverage.cpp)
      target_compile_options(${target} PRIVATE -fsanitize-coverage=inline-8bit-counters)
    endif()
    set_property(GLOBAL APPEND PROPERTY ${level}_objects $<TARGET_OBJECTS:${target}>)
  endif()
  quorumd_optimize(${target} ${level})
endfunction()

# quorumd_library(NAME SOURCES a.cpp ... USES lib ...): declares the library quorumd_NAME. A module may include only the
# folders of the libraries in USES (tests/tidy checks this). With HOT REGEX, the matching sources belong to the bundle of
# NAME_hot.
function(quorumd_library name)
  cmake_parse_arguments(arg "" "HOT" "SOURCES;USES" ${ARGN})
  add_library(quorumd_${name} INTERFACE)
  target_link_libraries(quorumd_${name} INTERFACE quorumd_flags ${arg_USES})
  if(arg_HOT)
    set(hot ${arg_SOURCES})
    list(FILTER hot INCLUDE REGEX ${arg_HOT})
    list(REMOVE_ITEM arg_SOURCES ${hot})
    quorumd_library(${name}_hot SOURCES ${hot} USES ${arg_USES})
    target_link_libraries(quorumd_${name} INTERFACE quorumd_${name}_hot)
  endif()
  if(NOT arg_SOURCES)
    return()
  endif()
  set(bundle ${bundle_of_${name}})
  if(NOT bundle)
    message(FATAL_ERROR "The library ${name} is in no bundle. Add it to cmake/bundles.cmake.")
  elseif(NOT TARGET quorumd_${bundle}_bundle)
    add_bundle(${bundle})
  endif()
  target_sources(quorumd_${bundle}_bundle PRIVATE ${arg_SOURCES})
  target_link_libraries(quorumd_${bundle}_bundle PRIVATE ${arg_USES})
  target_link_libraries(quorumd_${name} INTERFACE quorumd_${bundle}_bundle)
endfunction()

# quorumd_links(NAME lib ...): the library's sources need these libraries, and its headers do not.
function(quorumd_links name)
  target_link_libraries(quorumd_${bundle_of_${name}}_bundle PRIVATE ${ARGN})
endfunction()

if(PROJECT_IS_TOP_LEVEL)
  # Builds all tests with the label `pool`, which use several threads, for ThreadSanitizer.
  add_custom_target(pool_tests)
  # Builds the programs that only tests with the label `long` need.
  add_custom_target(long_tests)
endif()

# For cmake/test_targets: each test program, the prefix of its cases, and its sources.
# For tests/touched_programs: the programs with the labels `unit` and `pool`.
file(WRITE ${PROJECT_BINARY_DIR}/test_programs.tsv "")
file(WRITE ${PROJECT_BINARY_DIR}/unit_programs.txt "")
file(WRITE ${PROJECT_BINARY_DIR}/pool_programs.txt "")

# quorumd_test(NAME SOURCES a.cpp ... USES lib ...): declares the doctest executable test_NAME. Each of its cases is a
# CTest test named NAME/case. With UNSANITIZED it is not built under a sanitizer. With the label `cluster` or `heavy` it
# runs under one only on request, and all others get the label `unit`. ./dev test omits the label `long`, but for
# the cases that tests/quick_tests.txt names. The name of the executable is a label too.
function(quorumd_test name)
  cmake_parse_arguments(arg "UNSANITIZED" "TIMEOUT" "SOURCES;USES;LABELS" ${ARGN})
  if(arg_UNSANITIZED AND QUORUMD_SANITIZE)
    return()
  endif()
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 300)
  endif()
  string(REPLACE "/" "_" target ${name})
  add_executable(test_${target} ${arg_SOURCES})
  list(TRANSFORM arg_SOURCES PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ REGEX "^[^/]" OUTPUT_VARIABLE paths)
  list(JOIN paths "\t" paths)
  file(APPEND ${PROJECT_BINARY_DIR}/test_programs.tsv "test_${target}\t${name}/\t${paths}\n")
  set_target_properties(test_${target} PROPERTIES UNITY_BUILD_BATCH_SIZE 24) # a changed test compiles its batch
  target_link_libraries(test_${target} PRIVATE quorumd_test_main quorumd_flags ${arg_USES})
  if(arg_UNSANITIZED)
    quorumd_optimize(test_${target} warm)
  else()
    quorumd_optimize(test_${target} cold) # optimizing a test's own code takes longer than it saves
  endif()
  if("long" IN_LIST arg_LABELS AND NOT "cluster" IN_LIST arg_LABELS)
    set_target_properties(test_${target} PROPERTIES EXCLUDE_FROM_ALL ON)
    add_dependencies(long_tests test_${target})
  endif()
  if("pool" IN_LIST arg_LABELS)
    add_dependencies(pool_tests test_${target})
    file(APPEND ${PROJECT_BINARY_DIR}/pool_programs.txt "test_${target}\n")
  endif()
  if(NOT (arg_UNSANITIZED OR "cluster" IN_LIST arg_LABELS OR "heavy" IN_LIST arg_LABELS))
    list(APPEND arg_LABELS unit)
    file(APPEND ${PROJECT_BINARY_DIR}/unit_programs.txt "test_${target}\n")
  endif()
  list(APPEND arg_LABELS test_${target})
  string(REPLACE ";" "," labels "${arg_LABELS}")
  # CTest reads the cases from the executable. doctest's own script loses cases with commas or brackets in their names.
  set(list ${CMAKE_CURRENT_BINARY_DIR}/test_${target}_tests.cmake)
  add_custom_command(TARGET test_${target} POST_BUILD VERBATIM
    COMMAND sh ${PROJECT_SOURCE_DIR}/cmake/list_tests.sh $<TARGET_FILE:test_${target}> ${name}/ ${arg_TIMEOUT} "${labels}"
            > ${list})
  if("cluster" IN_LIST arg_LABELS)
    set_property(TARGET test_${target} APPEND PROPERTY LINK_DEPENDS ${PROJECT_SOURCE_DIR}/tests/quick_tests.txt)
  endif()
  # A test that was not built fails when it is run.
  file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/test_${target}_include.cmake
    "if(EXISTS \"${list}\")\n  include(\"${list}\")\nelse()\n  add_test(${name}_NOT_BUILT NOT_BUILT)\n"
    "  set_tests_properties(${name}_NOT_BUILT PROPERTIES LABELS \"${arg_LABELS}\")\nendif()\n")
  set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_BINARY_DIR}/test_${target}_include.cmake)
endfunction()

# Not through its CMake package, which requires OpenSSL for an unused part.
find_program(CAPNP_EXECUTABLE capnp REQUIRED)
find_path(CAPNP_INCLUDE_DIRECTORY capnp/c++.capnp REQUIRED)
find_library(CAPNP_LIBRARY capnp REQUIRED)
find_library(KJ_LIBRARY kj REQUIRED)

# quorumd_schema(NAME schema ...): declares the library quorumd_NAME_schema from schema/*.capnp. Include the headers by
# their path from the root. The generated code is compiled once, without this project's warnings.
function(quorumd_schema name)
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  set(sources)
  foreach(schema ${ARGN})
    set(generated ${CMAKE_CURRENT_BINARY_DIR}/schema/${schema}.capnp.c++ ${CMAKE_CURRENT_BINARY_DIR}/schema/${schema}.capnp.h)
    add_custom_command(OUTPUT ${generated}
      COMMAND ${CAPNP_EXECUTABLE} compile -I${PROJECT_SOURCE_DIR} -I${CAPNP_INCLUDE_DIRECTORY} -oc++:${PROJECT_BINARY_DIR}
              ${folder}/schema/${schema}.capnp
      WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
      DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/schema/${schema}.capnp ${PROJECT_SOURCE_DIR}/daemon/kv/codec/schema/command.capnp
      VERBATIM)
    list(APPEND sources ${generated})
  endforeach()
  add_library(quorumd_${name}_schema STATIC ${sources})
  target_compile_options(quorumd_${name}_schema PRIVATE -w "SHELL:-include ${PROJECT_SOURCE_DIR}/wire/capnp.hpp")
  target_link_libraries(quorumd_${name}_schema PUBLIC ${CAPNP_LIBRARY} ${KJ_LIBRARY})
  target_include_directories(quorumd_${name}_schema SYSTEM PUBLIC ${PROJECT_BINARY_DIR})
endfunction()
