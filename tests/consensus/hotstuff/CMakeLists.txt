quorumd_test(hotstuff SOURCES evidence_test.cpp USES quorumd_bare_cores)
