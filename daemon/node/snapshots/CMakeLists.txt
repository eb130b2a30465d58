# Snapshots: taking, sending, installing and copying them.
quorumd_library(node_snapshots
  SOURCES installed_followers.cpp snapshot_chunks.cpp disposal.cpp snapshot_copies.cpp
          snapshot_delegation.cpp snapshot_installer.cpp snapshot_pace.cpp snapshot_sender.cpp
          snapshot_service.cpp snapshot_taker.cpp state_builder.cpp state_writer.cpp witness.cpp
          backup_origin.cpp keyspace_eraser.cpp snapshot_checks.cpp
  USES quorumd_types quorumd_metrics quorumd_storage quorumd_coro quorumd_kv quorumd_kv_codec quorumd_client
       quorumd_wire quorumd_etcd_files quorumd_node_members quorumd_node_requests quorumd_node_measuring quorumd_node_state)
