quorumd_test(node
  SOURCES control/members/catch_up_rounds_test.cpp raft/members/hand_over_test.cpp group/cluster_calendar_test.cpp
          raft/members/incarnation_recorder_test.cpp raft/members/member_tracker_test.cpp
          keyspace/accounts/password_desk_test.cpp group/group_test.cpp common/turn_clock_test.cpp raft/log_driver_test.cpp raft/spare_follower_test.cpp
          control/groups_test.cpp keyspace/leases/lease_keeper_test.cpp keyspace/leases/lease_service_test.cpp
          control/leaders/transfer_backoff_test.cpp control/leaders/witness_rule_test.cpp
          common/measuring/stage_recorder_test.cpp
          common/members/beginning_test.cpp common/members/leader_presence_test.cpp common/members/membership_test.cpp
          keyspace/reads/read_path_test.cpp keyspace/reads/read_queue_test.cpp keyspace/reads/read_server_test.cpp
          state/recovery/directory_upgrade_test.cpp state/recovery/peer_fetcher_test.cpp state/recovery/entry_lender_test.cpp
          state/recovery/offline_test.cpp state/snapshots/snapshot_transfer_test.cpp
          common/requests/admission_test.cpp common/requests/fair_queue_test.cpp common/requests/pending_table_test.cpp
          state/snapshots/snapshot_chunks_test.cpp state/snapshots/snapshot_pace_test.cpp raft/snapshots/snapshot_service_test.cpp
          state/snapshots/state_builder_test.cpp state/snapshots/witness_test.cpp
          state/applier_test.cpp state/revision_ages_test.cpp state/revision_pins_test.cpp state/store_quota_test.cpp state/watches_test.cpp
          state/memory_budget_test.cpp
          raft/consistency_test.cpp common/requests/keyspace_queue_test.cpp keyspace/keyspace_set_test.cpp keyspace/tenants/tenant_allowance_test.cpp
          raft/timing/lateness_history_test.cpp raft/timing/patience_controller_test.cpp raft/timing/timing_estimator_test.cpp
          raft/timing/timing_service_test.cpp control/members/member_traits_test.cpp
          raft/members/apply_lag_test.cpp keyspace/upkeep/upkeep_test.cpp
          group/batch_merger_test.cpp raft/writes/forwarder_test.cpp
          common/requests/reply_estimate_test.cpp raft/writes/write_path_test.cpp raft/writes/forward_replies_test.cpp
          control/members/member_memory_test.cpp control/members/membership_guard_test.cpp
  USES quorumd_node quorumd_memory_files quorumd_packed_frame
  TIMEOUT 300)
set_source_files_properties(state/recovery/directory_upgrade_test.cpp PROPERTIES
  COMPILE_DEFINITIONS "QUORUMD_FIXTURES=\"${PROJECT_SOURCE_DIR}/tests/cluster/fixtures\"")
quorumd_test(node/hotstuff SOURCES hotstuff/chain_log_test.cpp hotstuff/cluster_clock_test.cpp hotstuff/content_digest_test.cpp hotstuff/digest_verifier_test.cpp hotstuff/health_test.cpp hotstuff/levels_test.cpp hotstuff/member_key_test.cpp hotstuff/member_rules_test.cpp hotstuff/report_board_test.cpp USES quorumd_node_hotstuff quorumd_chartered_store quorumd_memory_files)
