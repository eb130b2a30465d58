quorumd_test(daemon/archive SOURCES chains_test.cpp group_replay_test.cpp USES quorumd_archive)
quorumd_test(daemon/archive/packing SOURCES age_test.cpp masked_files_test.cpp USES quorumd_archive quorumd_memory_files)
quorumd_test(daemon/archive/core SOURCES policy_guard_test.cpp toy_cluster.cpp toy_store.cpp transcript.cpp transcripts_test.cpp
  USES quorumd_archive)
set_source_files_properties(transcripts_test.cpp PROPERTIES
  COMPILE_DEFINITIONS "QUORUMD_TRANSCRIPTS=\"${CMAKE_CURRENT_SOURCE_DIR}/transcripts\"")
quorumd_test(daemon/archive_s3
  SOURCES credential_cache_test.cpp s3_formats_test.cpp s3_retries_test.cpp s3_settings_test.cpp USES quorumd_archive)
