# The encoding of commands, results and the state, for the log, snapshots, peers and clients.
quorumd_schema(kv_codec command snapshot)
quorumd_library(kv_codec SOURCES auth_schema.cpp command_codec.cpp command_schema.cpp reply_schema.cpp snapshot_codec.cpp
          standby_schema.cpp
  USES quorumd_types quorumd_kv quorumd_wire)
target_link_libraries(quorumd_kv_codec PRIVATE quorumd_kv_codec_schema)
