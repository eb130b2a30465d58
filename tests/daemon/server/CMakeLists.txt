quorumd_test(daemon/server SOURCES audit_log_test.cpp open_files_test.cpp reload_test.cpp repeat_filter_test.cpp security_test.cpp service_manager_test.cpp USES quorumd_server quorumd_telemetry)
