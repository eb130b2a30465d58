# The client port: one folder a protocol, and the service that each of them calls.
find_package(absl REQUIRED)
find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(PkgConfig REQUIRED)
find_package(Protobuf REQUIRED)
pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto)
pkg_check_modules(CRYPT REQUIRED IMPORTED_TARGET libcrypt) # compares etcd's bcrypt hashes

# The generated code is compiled once, without this project's warnings.
set(protos)
foreach(proto auth kv rpc lock election health stored)
  set(generated ${CMAKE_CURRENT_BINARY_DIR}/proto/${proto}.pb.cc ${CMAKE_CURRENT_BINARY_DIR}/proto/${proto}.pb.h)
  add_custom_command(OUTPUT ${generated}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${CMAKE_CURRENT_BINARY_DIR}/proto
    COMMAND protobuf::protoc -I ${CMAKE_CURRENT_SOURCE_DIR}/etcd/proto --cpp_out=${CMAKE_CURRENT_BINARY_DIR}/proto ${proto}.proto
    DEPENDS etcd/proto/auth.proto etcd/proto/kv.proto etcd/proto/rpc.proto etcd/proto/lock.proto etcd/proto/election.proto etcd/proto/health.proto
            etcd/proto/stored.proto
    VERBATIM)
  list(APPEND protos ${generated})
endforeach()
add_library(quorumd_etcd_messages STATIC ${protos})
set_target_properties(quorumd_etcd_messages PROPERTIES UNITY_BUILD OFF) # each has the same names
target_compile_options(quorumd_etcd_messages PRIVATE -w)
target_link_libraries(quorumd_etcd_messages PUBLIC quorumd_flags protobuf::libprotobuf)
if(QUORUMD_SANITIZE)
  target_link_libraries(quorumd_etcd_messages PRIVATE quorumd_unoptimized)
else()
  target_link_libraries(quorumd_etcd_messages PRIVATE quorumd_lightly_optimized) # frequent calls have their own codecs
endif()
target_include_directories(quorumd_etcd_messages SYSTEM INTERFACE ${CMAKE_CURRENT_BINARY_DIR}/proto)

quorumd_library(api
  SOURCES client_port.cpp connection.cpp service.cpp access_control.cpp admission_control.cpp memory_budget.cpp
          reply_account.cpp reply_outbox.cpp auth/jwt.cpp auth/passwords.cpp auth/tokens.cpp
          cluster_admin.cpp keyspace_route.cpp opening.cpp
          auth/early_writes.cpp auth/keyspace_door.cpp auth/keyspace_pass.cpp tenant_shares.cpp
          auth/catalog_check.cpp auth/route_rules.cpp
          native/admin_requests.cpp native/site_reports.cpp native/diagnostic_requests.cpp native/native_session.cpp
          native/watch_requests.cpp
          http/call_transport.cpp http/etcd_metrics.cpp http/health_endpoint.cpp http/http_connection.cpp
          http/http_router.cpp http/metrics_endpoint.cpp http/pprof_endpoint.cpp
          http/prometheus.cpp http/websocket.cpp
          etcd/json_call.cpp etcd/json_enumerators.cpp etcd/json_gateway.cpp etcd/json_pieces.cpp
          etcd/answer_encoder.cpp etcd/call.cpp etcd/call_intake.cpp etcd/call_output.cpp etcd/call_table.cpp
          etcd/grpc_connection.cpp etcd/open_calls.cpp etcd/page_sender.cpp
          etcd/admin_call.cpp etcd/auth_calls.cpp etcd/cluster_calls.cpp etcd/concurrency_calls.cpp etcd/health_calls.cpp
          etcd/kv_calls.cpp etcd/lease_calls.cpp etcd/maintenance_calls.cpp etcd/snapshot_call.cpp etcd/watch_call.cpp
          etcd/call_steps.cpp etcd/call_stream.cpp etcd/contender.cpp etcd/key_watch.cpp etcd/multi_step_call.cpp
          etcd/event_encoder.cpp etcd/large_write.cpp etcd/lease_pages.cpp etcd/grpc_status.cpp etcd/grpc_text.cpp
          etcd/message_reader.cpp etcd/methods.cpp etcd/paged_answer.cpp etcd/requests.cpp etcd/responses.cpp
          etcd/staging.cpp etcd/watch_stream.cpp etcd/plain_streams.cpp http_response.cpp
          early_probe.cpp early_status.cpp client_survey.cpp request_log.cpp traffic_sketch.cpp
  USES quorumd_health quorumd_types quorumd_storage quorumd_metrics quorumd_coro quorumd_kv quorumd_kv_codec quorumd_client
       quorumd_wire quorumd_http1 quorumd_http2 quorumd_node_keyspace quorumd_link_marks quorumd_ledger quorumd_tls quorumd_node_state
       quorumd_node_common quorumd_protocol)
target_link_libraries(quorumd_api PRIVATE quorumd_etcd_messages PkgConfig::CRYPTO PkgConfig::CRYPT Boost::json absl::strings)
