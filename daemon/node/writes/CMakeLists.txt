# Writes on their way into the log, or to the leader.
quorumd_library(node_writes
  SOURCES batch_merger.cpp forward_replies.cpp forward_table.cpp forwarder.cpp reply_estimate.cpp write_path.cpp
  USES quorumd_types quorumd_raft quorumd_storage quorumd_coro quorumd_kv quorumd_kv_codec quorumd_wire
       quorumd_node_requests quorumd_node_measuring quorumd_node_state)
