# The encoding of commands, results and the state, for the log, snapshots, peers and clients.
quorumd_schema(kv_codec command snapshot)
quorumd_library(kv_codec SOURCES auth_schema.cpp command_codec.cpp command_schema.cpp reply_schema.cpp snapshot_codec.cpp
          standby_schema.cpp
  USES quorumd_types quorumd_kv quorumd_wire)
quorumd_links(kv_codec quorumd_kv_codec_schema)
