# Every build asks git for the commit, and writes the file only if it changed. A library of its own, so that a new
# commit relinks little.
set(QUORUMD_COMMIT "" CACHE STRING "The commit that 'quorumd version' names; empty asks git")
set(version_file ${CMAKE_CURRENT_BINARY_DIR}/version.cpp)
add_custom_target(quorumd_commit BYPRODUCTS ${version_file} VERBATIM
  COMMAND ${CMAKE_COMMAND} -D "commit=${QUORUMD_COMMIT}" -D "sources=${PROJECT_SOURCE_DIR}"
          -D "from=${CMAKE_CURRENT_SOURCE_DIR}/version.cpp.in" -D "to=${version_file}"
          -P ${PROJECT_SOURCE_DIR}/cmake/commit.cmake
  COMMENT "")

# Every build also asks for the versions of the libraries, because an upgraded file can look older than the build.
find_package(Boost 1.81 REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto)
set(libraries_file ${CMAKE_CURRENT_BINARY_DIR}/built_with.cpp)
add_custom_target(quorumd_built_with BYPRODUCTS ${libraries_file} VERBATIM
  COMMAND ${CMAKE_COMMAND} -D "pkg_config=${PKG_CONFIG_EXECUTABLE}" -D "boost=${Boost_VERSION}" -D "to=${libraries_file}"
          -P ${CMAKE_CURRENT_SOURCE_DIR}/built_with.cmake
  COMMENT "")

quorumd_library(version SOURCES ${version_file} ${libraries_file} libraries.cpp USES)
quorumd_links(version PkgConfig::CRYPTO)
add_dependencies(quorumd_version_bundle quorumd_commit quorumd_built_with)
