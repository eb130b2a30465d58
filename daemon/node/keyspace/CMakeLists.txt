# Serves the clients of a store. It knows no consensus protocol.
quorumd_library(node_keyspace
  SOURCES accounts/access_guard.cpp accounts/account_service.cpp accounts/password_desk.cpp accounts/read_barrier.cpp
          accounts/rights_gate.cpp keyspace.cpp keyspace_scheduler.cpp keyspace_set.cpp leases/lease_answers.cpp
          leases/lease_keeper.cpp leases/lease_service.cpp reads/later_pages.cpp reads/read_path.cpp
          reads/read_queue.cpp reads/read_server.cpp tenants/catalog_service.cpp tenants/catalog_writer.cpp
          tenants/tenant.cpp tenants/tenant_allowance.cpp tenants/tenant_cluster.cpp tenants/tenant_log.cpp
          tenants/tenant_stores.cpp tenants/tenant_table.cpp upkeep/cluster_settings.cpp upkeep/feature_reports.cpp upkeep/history_limits.cpp
          upkeep/session_time.cpp
  USES quorumd_health quorumd_phrases quorumd_coro quorumd_kv quorumd_kv_codec quorumd_node_common quorumd_node_state quorumd_protocol quorumd_types
       quorumd_wire absl::btree)
