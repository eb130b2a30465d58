# libquorumd, the client library for other programs: quorumd::client in CMake. `cmake --install` has it as the
# component `library`.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)
quorumd_library(library SOURCES engine.cpp key_calls.cpp lease_calls.cpp line.cpp watch_positions.cpp way.cpp
  USES quorumd_types quorumd_coro quorumd_kv quorumd_wire quorumd_tls quorumd_client quorumd_receipt)
target_include_directories(quorumd_library INTERFACE include)
quorumd_links(library quorumd_library)

add_library(quorumd_shared SHARED boost_json.cpp client.cpp)
set_source_files_properties(boost_json.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
add_library(quorumd::client ALIAS quorumd_shared)
target_link_libraries(quorumd_shared PRIVATE quorumd_library)
quorumd_optimize(quorumd_shared hot)
target_compile_features(quorumd_shared INTERFACE cxx_std_17)
target_include_directories(quorumd_shared INTERFACE
  $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_link_options(quorumd_shared PRIVATE
  -Wl,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exported.map -Wl,--gc-sections -Wl,--as-needed)
# std::format needs a later C++ runtime than Debian 12 has. So the library has its own, which the version script hides.
# libgcc.a has the arithmetic, and no unwinder: the process must have only one.
target_link_options(quorumd_shared PRIVATE -static-libstdc++)
target_link_libraries(quorumd_shared PRIVATE -l:libstdc++.a gcc)
set_target_properties(quorumd_shared PROPERTIES OUTPUT_NAME quorumd EXPORT_NAME client SOVERSION 1 DEFINE_SYMBOL "")

set(config_folder ${CMAKE_INSTALL_LIBDIR}/cmake/quorumd)
install(TARGETS quorumd_shared EXPORT quorumd LIBRARY COMPONENT library)
install(EXPORT quorumd NAMESPACE quorumd:: FILE quorumd-config.cmake DESTINATION ${config_folder} COMPONENT library)
write_basic_package_version_file(quorumd-config-version.cmake COMPATIBILITY AnyNewerVersion)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/quorumd-config-version.cmake DESTINATION ${config_folder} COMPONENT library)
install(DIRECTORY include/ DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT library)
# The schemas of the protocol, for clients in other languages. One imports the other by this path.
set(schemas ${CMAKE_INSTALL_INCLUDEDIR}/quorumd/schema/daemon)
install(FILES ../../protocol/schema/client.capnp DESTINATION ${schemas}/client/schema COMPONENT library)
install(FILES ../../kv/codec/schema/command.capnp DESTINATION ${schemas}/kv/codec/schema COMPONENT library)
