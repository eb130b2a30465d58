# Log-ins, passwords, and requests whose user this member does not know yet.
quorumd_library(node_accounts
  SOURCES access_guard.cpp account_service.cpp read_barrier.cpp password_desk.cpp rights_gate.cpp
  USES quorumd_types quorumd_coro quorumd_kv quorumd_kv_codec quorumd_wire quorumd_node_requests
       quorumd_node_measuring quorumd_node_state quorumd_node_members)
