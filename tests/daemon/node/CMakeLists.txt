quorumd_test(node
  SOURCES administration/catch_up_rounds_test.cpp administration/hand_over_test.cpp
          administration/incarnation_recorder_test.cpp administration/member_tracker_test.cpp
          accounts/password_desk_test.cpp group/group_test.cpp ordering/turn_clock_test.cpp raft/log_driver_test.cpp
          groups/groups_test.cpp leases/lease_keeper_test.cpp leases/lease_service_test.cpp
          administration/transfer_backoff_test.cpp administration/witness_rule_test.cpp
          measuring/stage_recorder_test.cpp
          members/beginning_test.cpp members/leader_presence_test.cpp members/membership_test.cpp
          reads/read_path_test.cpp reads/read_queue_test.cpp reads/read_server_test.cpp
          recovery/directory_upgrade_test.cpp recovery/entry_fetcher_test.cpp recovery/entry_lender_test.cpp
          recovery/offline_test.cpp recovery/snapshot_fetcher_test.cpp
          requests/admission_test.cpp requests/fair_queue_test.cpp requests/pending_table_test.cpp
          snapshots/snapshot_chunks_test.cpp snapshots/snapshot_pace_test.cpp snapshots/snapshot_service_test.cpp
          snapshots/state_builder_test.cpp snapshots/witness_test.cpp
          state/applier_test.cpp state/revision_ages_test.cpp state/revision_pins_test.cpp state/store_quota_test.cpp state/watches_test.cpp
          status/consistency_test.cpp requests/keyspace_queue_test.cpp tenants/keyspace_set_test.cpp tenants/tenant_allowance_test.cpp
          timing/lateness_history_test.cpp timing/patience_controller_test.cpp timing/timing_estimator_test.cpp
          timing/timing_service_test.cpp administration/member_traits_test.cpp
          administration/feature_levels_test.cpp upkeep/upkeep_test.cpp
          writes/batch_merger_test.cpp writes/forward_table_test.cpp writes/forwarder_test.cpp
          writes/reply_estimate_test.cpp writes/write_path_test.cpp writes/forward_replies_test.cpp
          status/member_memory_test.cpp
  USES quorumd_node quorumd_memory_files
  TIMEOUT 300)
set_source_files_properties(recovery/directory_upgrade_test.cpp PROPERTIES
  COMPILE_DEFINITIONS "QUORUMD_FIXTURES=\"${PROJECT_SOURCE_DIR}/tests/cluster/fixtures\"")
quorumd_test(node/hotstuff SOURCES hotstuff/chain_log_test.cpp hotstuff/member_rules_test.cpp hotstuff/report_board_test.cpp USES quorumd_node_hotstuff quorumd_chartered_store quorumd_memory_files)
