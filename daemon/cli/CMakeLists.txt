find_package(Boost 1.81 REQUIRED COMPONENTS json program_options)
find_package(absl REQUIRED)
# The page of `quorumd console` is embedded into the program.
set(page_source ${CMAKE_CURRENT_BINARY_DIR}/console/page_files.cpp)
set(page ${CMAKE_CURRENT_SOURCE_DIR}/console/page)
set(page_files index.html icon.svg console.css main.js dom.js cluster.js charts.js keys.js tree.js details.js values.js editor.js
  route.js difference.js lists.js links.js keyspaces.js busiest.js)
list(TRANSFORM page_files PREPEND ${page}/ OUTPUT_VARIABLE page_paths)
add_custom_command(OUTPUT ${page_source} VERBATIM
  COMMAND ${CMAKE_COMMAND} -D "files=${page_files}" -D folder=${page} -D to=${page_source} -P ${CMAKE_CURRENT_SOURCE_DIR}/console/embed.cmake
  DEPENDS ${page_paths} console/embed.cmake)
# A change of the page recompiles only this file.
set_source_files_properties(${page_source} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# These sources work on each key, byte or request.
set(hot "/(bench|import|export|csv_records|pair_doubts|pair_lines|json_dump|held_text|sorted_keys|kv_output|escapes|json_output|streams).cpp")
file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cpp)
quorumd_library(cli
  SOURCES ${sources} ${page_source}
  HOT ${hot}
  USES quorumd_health quorumd_phrases quorumd_types quorumd_metrics quorumd_storage quorumd_coro quorumd_kv quorumd_kv_codec quorumd_client
       quorumd_wire quorumd_http1 quorumd_uri quorumd_tls quorumd_config quorumd_etcd_files quorumd_node_hotstuff quorumd_mirror
       quorumd_marks quorumd_telemetry quorumd_server quorumd_version Boost::json Boost::program_options
       absl::strings absl::time quorumd_node_state quorumd_protocol quorumd_ledger quorumd_archive
       quorumd_guard quorumd_receipt quorumd_standby quorumd_takeover quorumd_undo)
quorumd_links(cli resolv quorumd_etcd_messages)
