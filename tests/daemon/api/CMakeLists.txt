quorumd_test(daemon/api SOURCES budget_test.cpp client_memory_test.cpp client_port_test.cpp forward_test.cpp http_heads_test.cpp http_test.cpp leases_test.cpp members_test.cpp metrics_test.cpp sessions_test.cpp snapshot_test.cpp snapshot_transfer_test.cpp admins_test.cpp tenants_test.cpp traffic_sketch_test.cpp watch_waits_test.cpp websocket_test.cpp
  USES quorumd_types quorumd_coro quorumd_raft quorumd_kv quorumd_kv_codec quorumd_client quorumd_wire quorumd_api quorumd_node_rig quorumd_packed_frame
       quorumd_raw_client quorumd_named_network
  LABELS pool)

find_package(PkgConfig REQUIRED)
find_package(Protobuf REQUIRED)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
quorumd_library(grpc_client SOURCES etcd/grpc_client.cpp USES quorumd_api quorumd_client quorumd_wire quorumd_raw_client)
quorumd_links(grpc_client quorumd_etcd_messages PkgConfig::NGHTTP2)
quorumd_test(daemon/api/etcd SOURCES etcd/bounds_test.cpp etcd/downgrade_test.cpp etcd/fields_test.cpp etcd/grpc_test.cpp etcd/guests_test.cpp etcd/json_paths_test.cpp etcd/json_test.cpp etcd/lease_test.cpp etcd/many_streams_test.cpp etcd/messages_test.cpp etcd/open_calls_test.cpp etcd/multi_step_test.cpp
  etcd/requests_oracle.cpp etcd/requests_test.cpp etcd/rights_test.cpp native_rights_test.cpp
  etcd/transport_test.cpp etcd/txn_test.cpp etcd/watch_memory_test.cpp etcd/watch_parts_test.cpp etcd/watch_test.cpp etcd/lists_test.cpp etcd/paged_answer_test.cpp
  USES quorumd_types quorumd_kv quorumd_kv_codec quorumd_client quorumd_wire quorumd_api quorumd_node_rig quorumd_raw_client quorumd_grpc_client
       quorumd_etcd_messages quorumd_every_call
  LABELS pool TIMEOUT 300)
