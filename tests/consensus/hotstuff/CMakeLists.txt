quorumd_test(hotstuff SOURCES batch_pool_test.cpp catch_up_test.cpp evidence_test.cpp fetch_plan_test.cpp rival_test.cpp USES quorumd_bare_cores)
