quorumd_test(daemon/link SOURCES mark_test.cpp mode_rule_test.cpp USES quorumd_link)
