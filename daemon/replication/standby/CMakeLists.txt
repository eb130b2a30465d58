# The replicator of a standby, and its promotion.
find_package(absl REQUIRED)
quorumd_library(standby
  SOURCES account_copy.cpp etcd_fence.cpp etcd_members.cpp keyspace_fence.cpp lease_table.cpp lineage.cpp promotion.cpp
          replicator.cpp source_changes.cpp standby.cpp standby_client.cpp standby_keys.cpp verifier.cpp
  USES quorumd_types quorumd_coro quorumd_kv quorumd_client quorumd_protocol quorumd_replication quorumd_mirror
       quorumd_etcd_files quorumd_storage quorumd_phrases quorumd_health quorumd_wire)
quorumd_links(standby quorumd_etcd_messages absl::flat_hash_map absl::flat_hash_set)
