quorumd_test(daemon/client/codec SOURCES auth_codec_test.cpp keyspaces_codec_test.cpp largest_test.cpp members_codec_test.cpp mutation_test.cpp protocol_test.cpp standby_codec_test.cpp stored_test.cpp timetable_test.cpp
  USES quorumd_client quorumd_samples)
quorumd_test(daemon/client SOURCES calls_test.cpp keyspace_greeting_test.cpp lease_life_test.cpp members_test.cpp queue_place_test.cpp silence_test.cpp client_test.cpp
  USES quorumd_client quorumd_coro quorumd_kv LABELS pool)
quorumd_test(daemon/client/fields SOURCES fields_test.cpp USES quorumd_protocol quorumd_protocol_schema)
quorumd_test(daemon/client/with_node SOURCES claim_test.cpp undo_test.cpp USES quorumd_guard quorumd_node_rig quorumd_undo
  LABELS pool)
