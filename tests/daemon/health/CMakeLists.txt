quorumd_test(daemon/health SOURCES board_test.cpp catalog_test.cpp verdict_test.cpp
  USES quorumd_health quorumd_marks quorumd_node_control quorumd_node_keyspace)
set_source_files_properties(catalog_test.cpp PROPERTIES COMPILE_DEFINITIONS "QUORUMD_ROOT=\"${PROJECT_SOURCE_DIR}\"")
