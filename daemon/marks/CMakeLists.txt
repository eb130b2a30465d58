# The keys that describe a copy, for links and for every cluster that holds one.
find_package(absl REQUIRED)
find_package(Boost 1.81 REQUIRED COMPONENTS json)
quorumd_library(marks SOURCES copy_report.cpp fleet.cpp link_conditions.cpp mark.cpp
  USES quorumd_health quorumd_phrases quorumd_types quorumd_coro quorumd_kv quorumd_protocol)
quorumd_links(marks Boost::json absl::strings absl::time)
