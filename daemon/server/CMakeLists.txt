quorumd_library(server SOURCES audit_log.cpp charter_file.cpp chartered_member.cpp daemon.cpp invited_files.cpp join.cpp join_token.cpp jwt_files.cpp log_observer.cpp process_lifecycle.cpp open_files.cpp options.cpp
          recovery_aid.cpp reload.cpp reloader.cpp routes_file.cpp security.cpp site.cpp
          disk_probe.cpp early_server.cpp health_monitor.cpp memory_limit.cpp waiting_node.cpp chosen_ports.cpp port_reservation.cpp
  USES quorumd_health quorumd_phrases quorumd_types quorumd_raft quorumd_storage quorumd_coro quorumd_kv quorumd_kv_codec quorumd_client quorumd_wire
       quorumd_tls quorumd_config quorumd_node quorumd_node_hotstuff quorumd_api quorumd_link quorumd_marks
       quorumd_profile quorumd_telemetry quorumd_version quorumd_node_common quorumd_node_state
       quorumd_protocol quorumd_ledger)
add_subdirectory(version)
add_subdirectory(takeover)
