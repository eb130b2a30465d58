quorumd_test(wire
  SOURCES chunk_packing_test.cpp frame_test.cpp greeting_test.cpp handshake_test.cpp host_names_test.cpp inbound_window_test.cpp line_pace_test.cpp member_certificate_test.cpp outbound_queue_test.cpp peer_codec_test.cpp
          send_window_test.cpp split_test.cpp
  USES quorumd_wire quorumd_samples)
quorumd_test(wire/transport
  SOURCES transport_members_test.cpp transport_patience_test.cpp transport_rig.cpp transport_test.cpp
  USES quorumd_wire quorumd_samples quorumd_named_network LABELS pool)

quorumd_test(wire/http1 SOURCES http1/server_test.cpp USES quorumd_http1)
quorumd_test(wire/uri SOURCES uri_test.cpp USES quorumd_uri)

find_package(PkgConfig REQUIRED)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
quorumd_test(wire/http2 SOURCES http2/hpack_test.cpp http2/request_rules_test.cpp http2/session_abuse_test.cpp http2/session_test.cpp USES quorumd_http2)
target_link_libraries(test_wire_http2 PRIVATE PkgConfig::NGHTTP2) # the other end

quorumd_test(wire/tls SOURCES tls/context_test.cpp tls/members_test.cpp tls/secure_stream_test.cpp tls/system_authorities_test.cpp transport_rig.cpp
  USES quorumd_coro quorumd_wire quorumd_tls quorumd_samples quorumd_named_network LABELS pool)
