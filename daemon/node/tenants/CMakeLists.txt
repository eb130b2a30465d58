# The keyspaces besides `default`: their catalog, their turns, and what they may see of the cluster.
quorumd_library(node_tenants
  SOURCES catalog_desk.cpp catalog_office.cpp catalog_writer.cpp certificate_claims.cpp further_copies.cpp
          keyspace_set.cpp tenant.cpp tenant_allowance.cpp tenant_cluster.cpp tenant_log.cpp tenant_stores.cpp
          tenant_table.cpp tenant_turns.cpp
  USES quorumd_types quorumd_coro quorumd_kv quorumd_kv_codec quorumd_client quorumd_wire quorumd_node_members
       quorumd_node_requests quorumd_node_accounts quorumd_node_state quorumd_node_snapshots quorumd_node_ordering quorumd_node_keyspace)
