quorumd_test(hotstuff SOURCES catch_up_test.cpp evidence_test.cpp USES quorumd_bare_cores)
