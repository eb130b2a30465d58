# cmake -S . -B build && cmake --build build
# With -DQUORUMD_GIT=URL, it builds the library from that repository instead of using an installed one.
cmake_minimum_required(VERSION 4.4)
project(quorumd_examples CXX)
set(CMAKE_CXX_STANDARD 23)

if(QUORUMD_GIT)
  include(FetchContent)
  set(QUORUMD_TAG main CACHE STRING "a branch, a tag or a commit")
  FetchContent_Declare(quorumd GIT_REPOSITORY ${QUORUMD_GIT} GIT_TAG ${QUORUMD_TAG})
  FetchContent_MakeAvailable(quorumd)
else()
  find_package(quorumd 0.2 REQUIRED)
endif()

foreach(name settings lock election discovery unknown)
  add_executable(${name} ${name}.cpp)
  target_link_libraries(${name} PRIVATE quorumd::client)
endforeach()
