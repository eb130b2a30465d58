# Every build asks git for the commit, and writes the file only if it changed. A library of its own, so that a new
# commit relinks little.
set(QUORUMD_COMMIT "" CACHE STRING "The commit that 'quorumd version' names; empty asks git")
set(version_file ${CMAKE_CURRENT_BINARY_DIR}/version.cpp)
add_custom_target(quorumd_commit BYPRODUCTS ${version_file} VERBATIM
  COMMAND ${CMAKE_COMMAND} -D "commit=${QUORUMD_COMMIT}" -D "sources=${PROJECT_SOURCE_DIR}"
          -D "from=${CMAKE_CURRENT_SOURCE_DIR}/version.cpp.in" -D "to=${version_file}"
          -P ${PROJECT_SOURCE_DIR}/cmake/commit.cmake
  COMMENT "")
quorumd_library(version SOURCES ${version_file} USES)
add_dependencies(quorumd_version quorumd_commit)
