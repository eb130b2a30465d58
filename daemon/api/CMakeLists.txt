# The client port: one folder a protocol, and the service that each of them calls.
find_package(absl REQUIRED)
find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(PkgConfig REQUIRED)
find_package(Protobuf REQUIRED)
pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto)
pkg_check_modules(CRYPT REQUIRED IMPORTED_TARGET libcrypt) # compares etcd's bcrypt hashes

# The generated code is compiled once, without this project's warnings.
set(protos)
foreach(proto auth kv rpc lock election health stored standby receipt)
  set(generated ${CMAKE_CURRENT_BINARY_DIR}/proto/${proto}.pb.cc ${CMAKE_CURRENT_BINARY_DIR}/proto/${proto}.pb.h)
  add_custom_command(OUTPUT ${generated}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${CMAKE_CURRENT_BINARY_DIR}/proto
    COMMAND protobuf::protoc -I ${CMAKE_CURRENT_SOURCE_DIR}/etcd/proto --cpp_out=${CMAKE_CURRENT_BINARY_DIR}/proto ${proto}.proto
    DEPENDS etcd/proto/auth.proto etcd/proto/kv.proto etcd/proto/rpc.proto etcd/proto/lock.proto etcd/proto/election.proto etcd/proto/health.proto
            etcd/proto/stored.proto etcd/proto/standby.proto etcd/proto/receipt.proto
    VERBATIM)
  list(APPEND protos ${generated})
endforeach()
add_library(quorumd_etcd_messages STATIC ${protos})
set_target_properties(quorumd_etcd_messages PROPERTIES UNITY_BUILD_UNIQUE_ID PROTO_FILE)
target_compile_options(quorumd_etcd_messages PRIVATE -w "SHELL:-include ${PROJECT_SOURCE_DIR}/cmake/unique_proto_names.hpp")
target_link_libraries(quorumd_etcd_messages PUBLIC quorumd_flags protobuf::libprotobuf)
if(QUORUMD_SANITIZE)
  target_link_libraries(quorumd_etcd_messages PRIVATE quorumd_cold)
else()
  target_link_libraries(quorumd_etcd_messages PRIVATE quorumd_warm) # frequent calls have their own codecs
endif()
target_include_directories(quorumd_etcd_messages SYSTEM INTERFACE ${CMAKE_CURRENT_BINARY_DIR}/proto)

file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cpp)
quorumd_library(api
  SOURCES ${sources}
  USES quorumd_health quorumd_types quorumd_storage quorumd_metrics quorumd_coro quorumd_kv quorumd_kv_codec quorumd_client
       quorumd_wire quorumd_http1 quorumd_uri quorumd_http2 quorumd_node_keyspace quorumd_marks quorumd_ledger quorumd_tls quorumd_node_state
       quorumd_node_common quorumd_protocol quorumd_receipt)
quorumd_links(api quorumd_etcd_messages PkgConfig::CRYPTO PkgConfig::CRYPT Boost::json absl::strings)
