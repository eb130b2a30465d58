# Takes over the data directory of an etcd.
quorumd_library(takeover SOURCES etcd_data_dir.cpp etcd_member_folder.cpp inheritance.cpp
  USES quorumd_config quorumd_coro quorumd_etcd_files quorumd_node_state quorumd_phrases quorumd_server quorumd_storage
       quorumd_telemetry quorumd_types)
