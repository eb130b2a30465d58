# Work on data directories before their nodes run.
quorumd_library(node_recovery
  SOURCES directory_upgrade.cpp entry_fetcher.cpp entry_lender.cpp node_recovery.cpp offline.cpp
          older_state.cpp repair_sources.cpp saved_keyspace.cpp snapshot_fetcher.cpp
  USES quorumd_types quorumd_raft quorumd_storage quorumd_coro quorumd_kv quorumd_kv_codec quorumd_wire quorumd_etcd_files
       quorumd_node_members quorumd_node_state quorumd_node_snapshots)
