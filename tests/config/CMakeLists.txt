# The targets of this folder.
quorumd_test(config
  SOURCES charter_test.cpp documents.cpp documents_test.cpp earlier_keys_test.cpp garbage_test.cpp override_test.cpp parse_test.cpp saved_files_test.cpp validate_test.cpp values_test.cpp
          variables_test.cpp warnings_test.cpp etcd_flags_test.cpp host_test.cpp
  USES quorumd_config)
target_compile_definitions(test_config PRIVATE QUORUMD_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
