quorumd_test(daemon/server SOURCES audit_log_test.cpp charter_file_test.cpp logging_test.cpp memory_reserve_test.cpp open_files_test.cpp reload_test.cpp repeat_filter_test.cpp routes_file_test.cpp security_test.cpp service_manager_test.cpp USES quorumd_memory_files quorumd_server quorumd_telemetry quorumd_profile)
find_package(fmt REQUIRED)
quorumd_test(daemon/server/takeover SOURCES takeover_test.cpp USES quorumd_takeover)
