find_package(spdlog REQUIRED)
find_package(fmt REQUIRED)
quorumd_library(telemetry SOURCES collector.cpp logging.cpp repeat_filter.cpp report.cpp service_manager.cpp
  USES quorumd_health quorumd_phrases quorumd_types quorumd_metrics quorumd_storage quorumd_coro quorumd_kv quorumd_wire quorumd_config quorumd_node
       quorumd_api quorumd_node_common quorumd_node_keyspace quorumd_protocol)
quorumd_links(telemetry fmt::fmt-header-only) # with spdlog's headers, which need no target
add_subdirectory(profile)
