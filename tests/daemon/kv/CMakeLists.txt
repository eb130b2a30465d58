quorumd_test(daemon/kv
  SOURCES accounts_test.cpp bounds_test.cpp change_log_test.cpp compaction_test.cpp copies_test.cpp decision_test.cpp hash_test.cpp key_index_test.cpp key_tree_test.cpp lease_memory_test.cpp leases_test.cpp model.cpp model_test.cpp
          put_delete_test.cpp range_map_test.cpp record_test.cpp range_test.cpp replicated_test.cpp
          sessions_test.cpp snapshot_test.cpp standby_test.cpp text.cpp timelines_test.cpp txn_test.cpp validate_test.cpp
          watch_flow_test.cpp watch_model_test.cpp watch_test.cpp packing_test.cpp page_heap_test.cpp paging_test.cpp revision_times_test.cpp
  USES quorumd_kv
  TIMEOUT 300)

find_package(PkgConfig REQUIRED)
pkg_check_modules(TCMALLOC REQUIRED IMPORTED_TARGET libtcmalloc)
quorumd_test(daemon/kv/footprint SOURCES footprint_test.cpp USES quorumd_kv PkgConfig::TCMALLOC UNSANITIZED)
