quorumd_test(daemon/archive SOURCES chains_test.cpp group_replay_test.cpp USES quorumd_archive)
quorumd_test(daemon/archive_s3
  SOURCES credential_cache_test.cpp s3_formats_test.cpp s3_retries_test.cpp s3_settings_test.cpp USES quorumd_archive)
