# Reads, from their arrival to their answer.
quorumd_library(node_reads
  SOURCES later_pages.cpp read_path.cpp read_queue.cpp read_server.cpp
  USES quorumd_kv quorumd_types quorumd_coro quorumd_node_requests quorumd_node_measuring quorumd_node_state
       quorumd_node_accounts quorumd_node_leases)
