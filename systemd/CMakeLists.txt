# Installs the units for `cmake --install build/release --prefix /usr`. They run /usr/bin/quorumd.
include(GNUInstallDirs)
if(TARGET quorumd)
  set_target_properties(quorumd PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
  install(TARGETS quorumd RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
endif()
install(FILES quorumd.service quorumd-archive.service quorumd-backup.service quorumd-backup.timer quorumd-standby.service
        DESTINATION lib/systemd/system)
install(FILES quorumd.sysusers DESTINATION lib/sysusers.d RENAME quorumd.conf)
install(FILES ${PROJECT_SOURCE_DIR}/config/quorumd.example.yaml DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples
        RENAME quorumd.yaml)
