quorumd_test(daemon/archive SOURCES chains_test.cpp group_replay_test.cpp USES quorumd_archive)
