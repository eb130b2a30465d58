# The ordering that uses a Raft core.
quorumd_library(node_raft
  SOURCES consistency.cpp log_driver.cpp members/incarnation_recorder.cpp
          members/lagging_members.cpp members/member_tracker.cpp peer_dispatcher.cpp raft_cluster.cpp raft_ordering.cpp
          snapshots/installed_followers.cpp snapshots/keyspace_eraser.cpp snapshots/snapshot_delegation.cpp
          snapshots/snapshot_installer.cpp snapshots/snapshot_sender.cpp snapshots/snapshot_service.cpp
          snapshots/snapshot_schedule.cpp spare_follower.cpp snapshots/log_shipper.cpp snapshots/replaced_log.cpp writes/time_stamps.cpp
          snapshots/tenant_backups.cpp
          snapshots/snapshot_taker.cpp timing/lateness_history.cpp timing/margin_policy.cpp
          timing/patience_controller.cpp timing/timing_estimator.cpp timing/timing_service.cpp
          writes/forward_replies.cpp writes/forwarder.cpp writes/pending_growth.cpp writes/site_admission.cpp
          writes/write_path.cpp
  USES quorumd_coro quorumd_etcd_files quorumd_kv quorumd_kv_codec quorumd_metrics quorumd_node_common quorumd_node_group
       quorumd_node_keyspace quorumd_node_state quorumd_protocol quorumd_raft quorumd_storage quorumd_types
       quorumd_wire)
