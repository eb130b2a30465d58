find_package(absl REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)

quorumd_schema(wire peer)
quorumd_library(wire
  SOURCES byte_buffer.cpp chunk_packing.cpp frame.cpp greeting.cpp handshake.cpp host_names.cpp inbound_window.cpp outbound_queue.cpp peer_decode.cpp
          peer_encode.cpp peer_stream.cpp error_text.cpp transport.cpp transport_streams.cpp member_certificate.cpp
          absences.cpp greeting_decode.cpp send_window.cpp split.cpp
  USES quorumd_types quorumd_metrics quorumd_raft quorumd_coro)
quorumd_links(wire quorumd_wire_schema PkgConfig::ZSTD absl::strings)

if(PROJECT_IS_TOP_LEVEL)
  add_subdirectory(http1)
  add_subdirectory(http2)
  add_subdirectory(uri)
endif()
add_subdirectory(tls)
