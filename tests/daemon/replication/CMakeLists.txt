quorumd_test(daemon/replication SOURCES delta_test.cpp engine_test.cpp fleet_test.cpp mark_test.cpp mode_rule_test.cpp
  USES quorumd_kv quorumd_link quorumd_replication)
