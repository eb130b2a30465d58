# The replicated state: it applies entries, and is saved in snapshots and recovered from them.
quorumd_library(node_state
  SOURCES applier.cpp apply_queues.cpp audit_events.cpp catalog.cpp command_reader.cpp heap_pressure.cpp memory_budget.cpp
          recovery/directory_upgrade.cpp recovery/entry_lender.cpp
          recovery/node_recovery.cpp recovery/offline.cpp recovery/older_state.cpp recovery/repair_sources.cpp
          recovery/saved_keyspace.cpp recovery/peer_fetcher.cpp revision_ages.cpp revision_pins.cpp
          snapshots/backup_origin.cpp snapshots/disposal.cpp snapshots/snapshot_checks.cpp
          snapshots/snapshot_chunks.cpp snapshots/snapshot_copies.cpp snapshots/snapshot_pace.cpp
          snapshots/decoded_blocks.cpp snapshots/snapshot_transfer.cpp snapshots/state_load.cpp
          snapshots/state_builder.cpp snapshots/state_writer.cpp snapshots/witness.cpp store_quota.cpp watches.cpp
  USES quorumd_coro quorumd_etcd_files quorumd_kv quorumd_kv_codec quorumd_node_common quorumd_protocol quorumd_raft
       quorumd_storage quorumd_types quorumd_wire absl::node_hash_map)
